package kith

import (
	"encoding/json"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// welcome gives c the answer to a connect of some time ago, with what the server's clock showed.
func welcome(t *testing.T, c *Client, now time.Time, ago time.Duration) {
	t.Helper()
	s := &socket{client: c, ready: make(chan struct{}), asked: c.now() - ago.Milliseconds()}
	require.NoError(t, s.frame(t.Context(), fmt.Appendf(nil, `{"type":"connected","user":"alice","session":1,"now":%d,"config":{}}`, now.UnixMilli())))
}

// times returns the TS of all that is to be sent.
func times(t *testing.T, c *Client) (all []int64) {
	t.Helper()
	for {
		text, _, _ := c.takeFrame(65536)
		if text == nil {
			return all
		}
		var m struct {
			TS    int64
			Fixes []struct{ TS int64 }
		}
		require.NoError(t, json.Unmarshal(text, &m))
		if m.TS != 0 {
			all = append(all, m.TS)
		}
		for _, f := range m.Fixes {
			all = append(all, f.TS)
		}
	}
}

func fix(t *testing.T, c *Client, f Fix) {
	t.Helper()
	_, err := c.Fix(f)
	require.NoError(t, err)
}

// V4: a device whose clock is wrong is seen, and each fix keeps the time that it was sent with.
func TestV4_AWrongClockIsCorrected(t *testing.T) {
	for _, off := range []time.Duration{-11 * time.Minute, 11 * time.Minute, -20 * 365 * 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now().UnixMilli()
			c := New(Options{Now: func() time.Time { return time.Now().Add(off) }})
			fix(t, c, Fix{})
			time.Sleep(7 * time.Second)
			fix(t, c, Fix{TS: c.now() - 2000})
			welcome(t, c, time.Now(), 0)
			fix(t, c, Fix{})
			want := []int64{began, began + 5000, began + 7000}
			require.Equal(t, want, times(t, c))

			off = 0 // it is put right
			c.hangUp()
			welcome(t, c, time.Now(), 0)
			fix(t, c, Fix{})
			require.Equal(t, append(want, began+7000), times(t, c))
		})
	}
}

func TestV4_ARightClockStaysAsItIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, late := range []time.Duration{0, 9 * time.Second} {
			for _, off := range []time.Duration{0, 3 * time.Second, -3 * time.Second} {
				c := New(Options{})
				welcome(t, c, time.Now().Add(off-late), late)
				fix(t, c, Fix{})
				require.Equal(t, []int64{time.Now().UnixMilli()}, times(t, c), "%v %v", late, off)
			}
		}
	})
}

// V17: no TS is decades off or in the future. One in seconds is left for the server to refuse.
func TestV17_AnAbsurdTimeIsNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{})
		welcome(t, c, time.Now(), 0)
		now := time.Now().UnixMilli()
		for _, ts := range []int64{now - 1024*7*24*3600*1000, now / 1000, now + 60_000, now - 300_000} {
			fix(t, c, Fix{TS: ts})
		}
		require.Equal(t, []int64{now, now / 1000, now, now - 300_000}, times(t, c))
	})
}

func TestV17_AClockThatIsSetIsLookedAtAnew(t *testing.T) {
	for _, by := range []time.Duration{-time.Minute, 24 * time.Hour} {
		synctest.Test(t, func(t *testing.T) { setBy(t, by) })
	}
}

func setBy(t *testing.T, by time.Duration) {
	var asked atomic.Int64
	ended := make(chan error, 100)
	start(t, serve(t, func(p *peer) {
		p.welcome()
		p.linger()
	}, (*peer).linger), Options{
		Now:      func() time.Time { return time.Now().Add(time.Duration(asked.Add(1)) * by) },
		OnClosed: func(err error) { ended <- err },
	})
	require.ErrorIs(t, <-ended, errClockSet)
}

func TestV4_AClockThatIsSetOffline(t *testing.T) {
	// "satellite" is a fix in satellite time, "set" puts the clock right, and a number is minutes that pass.
	for _, steps := range [][]any{
		{"set", "fix"},
		{"fix", 1, "set", "fix", 1, "fix"},
		{"fix", "set"},
		{"satellite", 1, "set", "satellite"},
		{"fix", 180, "fix", "set", "fix", 300},
		{"fix", 180, "set", "fix"},
		{"fix", "set", "fix", "unset", "fix"},
	} {
		for _, wrong := range []time.Duration{time.Hour, -time.Hour} {
			synctest.Test(t, func(t *testing.T) {
				off := wrong
				c := New(Options{Now: func() time.Time { return time.Now().Add(off) }})
				welcome(t, c, time.Now(), 0)
				c.hangUp()
				var want []int64
				for _, step := range steps {
					switch step {
					case "set":
						off = 0
					case "unset":
						off = wrong
					case "fix":
						fix(t, c, Fix{TS: c.now()})
						want = append(want, time.Now().UnixMilli())
					case "satellite":
						fix(t, c, Fix{TS: time.Now().UnixMilli()})
						want = append(want, time.Now().UnixMilli())
					default:
						time.Sleep(time.Duration(step.(int)) * time.Minute)
					}
				}
				welcome(t, c, time.Now(), 0)
				assert.Equal(t, want, times(t, c), "%v ahead: %v", wrong, steps)
			})
		}
	}
}

func TestV4_AClockThatIsSetBeforeTheConnectionIsKnownToBeLost(t *testing.T) {
	for _, off := range []time.Duration{time.Hour, -time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			c := New(Options{Now: func() time.Time { return time.Now().Add(off) }})
			welcome(t, c, time.Now(), 0)
			var ended error
			c.drop, off = func(cause error) { ended = cause }, 0
			fix(t, c, Fix{})
			assert.Empty(t, times(t, c))
			assert.ErrorIs(t, ended, errClockSet)
			c.hangUp()
			welcome(t, c, time.Now(), 0)
			assert.Equal(t, []int64{time.Now().UnixMilli()}, times(t, c))
		})
	}
}
