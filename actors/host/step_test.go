package host

import (
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
)

// stepped is what time.Now gives after the wall clock was set by so many seconds:
// the monotonic reading goes on. Nothing but the clock itself can make such a
// time, so this writes the seconds where the time package keeps them.
func stepped(seconds int64) time.Time {
	t := time.Now()
	word := (*uint64)(unsafe.Pointer(&t))
	*word = uint64(int64(*word) + seconds<<30)
	return t
}

func TestStepped(t *testing.T) {
	for _, s := range []int64{-3600, 0, 60} {
		before, set := time.Now(), stepped(s)
		took := time.Since(before)
		require.LessOrEqual(t, set.Sub(before), took, "monotonic time goes on")
		require.InDelta(t, float64(s), set.Round(0).Sub(before.Round(0)).Seconds(), 1+took.Seconds())
	}
}

// TestH6_TimersOutliveASetClock: whatever the wall clock is set to while the host
// runs, a timer that is armed afterwards comes after the time that it was to
// wait, once; one armed before comes too, and a Core that is not satisfied with
// the time of day and asks again is not woken in a loop.
func TestH6_TimersOutliveASetClock(t *testing.T) {
	for _, step := range []int64{-3600, -3, 0, 3, 3600} {
		var jump atomic.Int64
		cfg := Default()
		cfg.Tick = time.Millisecond
		cfg.Now = func() time.Time { return stepped(jump.Load()) }
		ticks := make(chan time.Time, 1<<16)
		factory := func(uint64, time.Time) actors.Core {
			c := &toyCore{}
			var due time.Time
			c.step = func(now time.Time, m actors.Message, out *actors.Outbox) {
				switch m.(type) {
				case *actors.Tick:
					ticks <- now
					if now.Round(0).Before(due) {
						out.Timer(due)
					}
				case *protocol.Resync: // arm
					due = time.UnixMilli(now.Add(50 * time.Millisecond).UnixMilli())
					out.Timer(due)
				}
			}
			return c
		}
		h := newHost(t, cfg, &fakePorts{}, map[actors.Kind]Factory{protocol.UserKind: factory})
		arm := func() time.Time {
			now := time.Now()
			h.Start(user(1), &protocol.Resync{})
			return now
		}
		jump.Store(step)
		h.Wake()
		began := arm()
		select {
		case <-ticks:
		case <-time.After(2 * time.Minute):
			t.Fatalf("after a step of %d s the timer does not come", step)
		}
		require.GreaterOrEqual(t, time.Since(began), 48*time.Millisecond)

		// One armed before the step: it comes, and is not asked for in a loop.
		arm()
		jump.Store(0)
		if step < 0 { // forward again
			select {
			case <-ticks:
			case <-time.After(2 * time.Minute):
				t.Fatalf("after a step of %d s the timer does not come", -step)
			}
		}
		closeHost(t, h)
		require.Less(t, len(ticks), 5, "woken in a loop after a step of %d s", step)
	}
}
