package account

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

func TestSessions_RiseWhateverTheClockDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Sessions
		at := time.UnixMicro(1_000_000)
		require.EqualValues(t, 1_000_000, s.Next(at))
		require.EqualValues(t, 1_000_001, s.Next(at))
		require.EqualValues(t, 1_000_002, s.Next(at.Add(-time.Hour)), "set back")
		require.EqualValues(t, 2_000_000, s.Next(at.Add(time.Second)))
		require.EqualValues(t, 2_000_001, s.Next(time.UnixMicro(-5)))
	})
}

// kept is the counter of sessions as a store keeps it.
type kept struct {
	mu     sync.Mutex
	n      uint64
	down   bool
	writes int
}

func (k *kept) Raise(_ context.Context, _ store.Counter, n uint64) (uint64, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.down {
		return 0, errors.New("down")
	}
	k.writes++
	k.n = max(k.n, n)
	return k.n, nil
}

func (k *kept) set(down bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.down = down
}

func (k *kept) bound() uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.n
}

// clock is time that can be set.
type clock struct{ off time.Duration }

func (c *clock) now() time.Time { return time.Now().Add(c.off) }

// TestSessions_RiseOverARestartWhateverTheClockDoes gives numbers for hours, with
// leaps of the clock, and starts anew with the clock set back a day, each time as
// if the process had been killed: only the store remembers.
func TestSessions_RiseOverARestartWhateverTheClockDoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := &clock{}, &kept{}
		last := uint64(0)
		for _, leap := range []time.Duration{0, -24 * time.Hour, 3 * time.Hour, -48 * time.Hour, -time.Second} {
			c.off += leap
			s, err := OpenSessions(t.Context(), k, c.now, slog.New(slog.DiscardHandler))
			require.NoError(t, err)
			for i := range 2000 {
				if i == 1000 {
					c.off += time.Hour // a leap while it runs
				}
				n := uint64(s.Next(c.now()))
				require.Greater(t, n, last)
				last = n
				time.Sleep(5 * time.Second)
				synctest.Wait()
				require.LessOrEqual(t, last, k.bound(), "what was given is below what is stored")
			}
			s.Close()
		}
		require.Less(t, k.writes, 5*2000*5/20+20, "not a write each")
	})
}

func TestSessions_GoOnWithoutTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, k := &clock{}, &kept{}
		s, err := OpenSessions(t.Context(), k, c.now, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		defer s.Close()
		k.set(true)
		time.Sleep(time.Hour)
		n := uint64(s.Next(c.now()))
		require.Greater(t, n, k.bound(), "logins of users who are known need no store")
		k.set(false)
		time.Sleep(2 * sessionsAgain)
		require.GreaterOrEqual(t, k.bound(), n)
	})
	_, err := OpenSessions(t.Context(), &kept{down: true}, time.Now, slog.New(slog.DiscardHandler))
	require.Error(t, err, "a node that cannot read the bound does not start")
}

func TestSessions_Raise(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := time.UnixMicro(5_000_000)
		s := &Sessions{now: func() time.Time { return now }}
		s.Raise(9_000_000)
		require.EqualValues(t, 9_000_001, s.Next(now))
		s.Raise(4)
		require.EqualValues(t, 9_000_002, s.Next(now))
		s.Raise(model.Session(now.Add(model.MostAhead).UnixMicro()) + 1)
		require.EqualValues(t, 9_000_003, s.Next(now), "no clock is that far off")
	})
}

// TestNode_WithRedis opens a whole node, and looks at what it leaves.

func TestSessions_AheadOfTheClockLeaveRoomForVersions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Sessions{now: time.Now}
		s.Raise(model.Session(time.Now().Add(time.Minute).UnixMicro()))
		first := s.Next(time.Now())
		time.Sleep(2 * time.Second)
		require.Equal(t, first+1_000_000, s.Next(time.Now()))
		time.Sleep(2 * time.Minute)
		require.EqualValues(t, time.Now().UnixMicro(), s.Next(time.Now()), "the clock has caught up")
	})
}
