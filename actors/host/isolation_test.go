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

// block keeps its receiver in one Step until the test ends.
func block(t *testing.T) actors.Message {
	return effects(func(*actors.Outbox) { <-t.Context().Done() })
}

func TestR6_H22_DeliverDoesNotWaitForAnApplication(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Mailbox = 10
		h, began := openToys(t, spec, Ports{}), time.Now()
		h.Start(toyAddress(1), block(t))
		for range 100 {
			h.Deliver(transit.Delivery{To: toyAddress(1), Message: resync})
		}
		require.Zero(t, time.Since(began))
		require.Equal(t, 10, h.kinds[toyKind].queued())
		require.Equal(t, 91, h.droppedFor(boxFull))
	})
}

func TestH22_ActorsCannotOverfillAShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := openToys(t, Spec{Kind: toyKind, Placement: Sharded, Mailbox: 10}, Ports{})
		for id := range uint64(10) { // in its own shard, and in others
			h.Start(toyAddress(0), nothing())
			h.after(0)
			h.Start(toyAddress(id), effects(func(out *actors.Outbox) {
				for range 100 {
					out.Send(toyAddress(0), resync)
				}
			}))
			require.InDelta(t, 10, len(h.after(0)), 1)
		}
	})
}

func TestR7_H22_EachKindHasItsOwnAsks(t *testing.T) {
	hosted(t, func(t *testing.T, h *Host, _ *fakePorts) {
		h.Start(user(1), nothing())
		h.Start(toyAddress(1), nothing())
		var refused atomic.Int32
		for range 10_000 {
			go func() {
				if _, err := h.Ask(t.Context(), toyAddress(1), func(actors.Ask) actors.Message { return resync }); t.Context().Err() == nil && err != nil {
					refused.Add(1)
				}
			}()
		}
		synctest.Wait()
		_, err := h.Ask(t.Context(), user(1), func(ask actors.Ask) actors.Message {
			return effects(func(out *actors.Outbox) { out.Reply(ask, 1) })
		})
		require.NoError(t, err)
		require.Zero(t, refused.Load())
	})
}

// slowCalls handles a duration by waiting for it, and counts the calls that finish.
func slowCalls(finished *atomic.Int32) *Services {
	services := new(Services)
	HandleCall(services, func(ctx context.Context, d time.Duration) (bool, error) {
		select {
		case <-time.After(d):
			finished.Add(1)
		case <-ctx.Done():
		}
		return true, ctx.Err()
	})
	return services
}

func TestR8_H13_CloseFinishesCalls(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		var finished atomic.Int32
		h := openToys(t, spec, Ports{Services: slowCalls(&finished)})
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			for range 100 {
				out.Call(time.Second)
			}
		}))
		closeHost(t, h.Host)
		require.EqualValues(t, 100, finished.Load())
		require.Len(t, h.after(0), 100, "the actor gets the results")
	})
}

func TestR8_H13_UnfinishedCallsAreLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		again := scripted(func(_ *toyCore, _ time.Time, _ actors.Message, out *actors.Outbox) { out.Call(700 * time.Millisecond) })
		for within, want := range map[time.Duration]string{time.Second: "calls=1", time.Minute: "type=time.Duration kind=toy reason=closed"} {
			h, log := openWithLog(t, Ports{Services: slowCalls(new(atomic.Int32))}, Spec{Kind: toyKind, Name: "toy", New: again})
			h.Start(toyAddress(1), resync)
			ctx, cancel := context.WithTimeout(t.Context(), within)
			err := h.Close(ctx)
			cancel()
			synctest.Wait()
			require.Equal(t, within == time.Second, err != nil, "endless calls come to rest after CloseWait")
			require.Contains(t, log.String(), want)
		}
	})
}

func TestR10_H20_AStartThatRestartsFollowsBegin(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Policy = Policy{Restart: Transient, Backoff: time.Second, MaxRestarts: 5, Window: time.Minute}
		h := openToys(t, spec, Ports{})
		h.Start(toyAddress(1), crash())
		h.Start(toyAddress(1), resync)
		require.Equal(t, []actors.Message{&actors.Begin{}, resync}, h.after(time.Hour))

		spec.Policy.Init = func(actors.Core) actors.Message { return stop() }
		h = openToys(t, spec, Ports{})
		h.Start(toyAddress(1), crash())
		h.Start(toyAddress(1), resync)
		require.Empty(t, h.after(time.Hour), "H3")
		require.Equal(t, 1, h.droppedFor(noFactory))
	})
}
