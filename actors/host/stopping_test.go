package host

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// flusher passes what it has buffered to its parent, or without one to the store.
type flusher struct {
	toyCore
	parent   *actors.Address
	buffered int
}

type (
	flushed struct {
		actors.Msg
		n int
	}
	stored int
)

func (f *flusher) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *script:
		m.do(&f.toyCore, now, out)
	case flushed:
		f.buffered += m.n
	case childOf:
		f.parent, f.buffered = &m.Address, 1
	}
}

type childOf struct {
	actors.Msg
	actors.Address
}

func (f *flusher) Stopping(_ time.Time, out *actors.Outbox) {
	if f.parent != nil {
		out.Send(*f.parent, flushed{n: f.buffered})
	} else {
		out.Call(stored(f.buffered))
	}
}

// withFlushers runs a test on a host of each placement. It returns the sum of what was stored.
func withFlushers(t *testing.T, policy Policy, test func(t *testing.T, h *Host, sum *atomic.Int64)) {
	for name, placement := range map[string]Placement{"dedicated": Dedicated, "sharded": Sharded} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var sum atomic.Int64
				services := new(Services)
				HandleCall(services, func(_ context.Context, n stored) (any, error) {
					time.Sleep(3 * time.Second) // longer than Config.CloseWait
					sum.Add(int64(n))
					return nil, nil
				})
				spec := Spec{Kind: toyKind, Placement: placement, Policy: policy, New: func(uint64, time.Time) actors.Core { return &flusher{} }}
				h, err := Open(testConfig(), Ports{Services: services}, []Spec{spec}, nil, nil)
				require.NoError(t, err)
				defer closeHost(t, h)
				test(t, h, &sum)
			})
		})
	}
}

func spawnTwo(_ *toyCore, _ time.Time, out *actors.Outbox) {
	out.SpawnChild(toyKind, childOf{Address: out.Self})
	out.SpawnChild(toyKind, childOf{Address: out.Self})
}

func TestH13_CloseStopsEachTreeThroughItsHooks(t *testing.T) {
	withFlushers(t, Policy{}, func(t *testing.T, h *Host, sum *atomic.Int64) {
		for id := range uint64(100) {
			h.Start(toyAddress(id), do(spawnTwo))
		}
		h.Start(toyAddress(0), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { out.Call(stored(1000)) }))
		closeHost(t, h)
		require.EqualValues(t, 1200, sum.Load())
	})
}

func TestH13_CloseFinishesWorkThatStartsActors(t *testing.T) {
	withFlushers(t, Policy{}, func(t *testing.T, h *Host, sum *atomic.Int64) {
		h.Start(toyAddress(1), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
			time.Sleep(time.Second)
			out.Start(toyAddress(2), flushed{n: 5})
		}))
		closeHost(t, h)
		require.EqualValues(t, 5, sum.Load())
	})
}

func TestNoChildOutlivesItsParent(t *testing.T) {
	withFlushers(t, Policy{}, func(t *testing.T, h *Host, _ *atomic.Int64) {
		for id := range uint64(1000) {
			h.Start(toyAddress(id), do(spawnTwo))
			h.Send(toyAddress(id), do(func(_ *toyCore, now time.Time, out *actors.Outbox) {
				out.After("k", now.Add(time.Hour), nothing())
				out.Call(actors.Request{To: toyAddress(id / 2), Message: nothing(), Timeout: time.Hour})
			}))
			h.Send(toyAddress(id), stop())
		}
		synctest.Wait()
		require.Equal(t, []int{0, 0, 0}, []int{h.Count(toyKind), h.timers(), h.openAsks()})
	})
}

func TestAParentHasABoundOnItsChildren(t *testing.T) {
	withFlushers(t, Policy{}, func(t *testing.T, h *Host, _ *atomic.Int64) {
		for range 5000 {
			h.Start(toyAddress(1), do(spawnTwo))
		}
		synctest.Wait()
		require.Equal(t, 10_001, h.Count(toyKind))
		h.Start(toyAddress(1), do(spawnTwo))
		synctest.Wait()
		require.Zero(t, h.Count(toyKind))
	})
}

func TestH20_AStartOfACrashLoopingActorFails(t *testing.T) {
	policy := Policy{Restart: Transient, Backoff: time.Second, MaxRestarts: 5, Window: time.Minute, Cooldown: time.Minute}
	withFlushers(t, policy, func(t *testing.T, h *Host, _ *atomic.Int64) {
		start := transit.Delivery{To: toyAddress(1), Start: true, Message: do(func(*toyCore, time.Time, *actors.Outbox) { panic("boom") })}
		for range 6 {
			require.NoError(t, h.Post(start))
			synctest.Wait()
		}
		require.ErrorIs(t, h.Post(start), ErrCrashLoop)
		time.Sleep(time.Minute + time.Second)
		require.NoError(t, h.Post(start))
	})
}

func TestH6_ADistantTimerIsNotDue(t *testing.T) {
	now := time.Now()
	c := clock{start: now.Add(-time.Hour), grain: 10 * time.Millisecond}
	due := c.due(time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), now)
	require.Greater(t, c.at(due).Sub(now), 99*365*24*time.Hour)
}
