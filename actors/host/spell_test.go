package host

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

// otherShard returns an actor that does not share a shard with toy 1.
func (h *toys) otherShard() actors.Address {
	to := toyAddress(2)
	for h.shardOf(to.ID) == h.shardOf(1) {
		to.ID++
	}
	return to
}

func TestBaton_ReceiverDoesNotWaitForABusySender(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openToys(t, spec, Ports{})
		to := h.otherShard()
		h.Start(to, nothing())
		h.after(0)
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			h.Send(toyAddress(1), effects(func(*actors.Outbox) { <-t.Context().Done() }))
			out.Send(to, resync)
		}))
		require.Len(t, h.after(0), 1)
	})
}

func TestBaton_NowFollowsAnExchangeAcrossShards(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		var oldest time.Duration
		var pair [2]actors.Address
		hops := 0
		spec.New = scripted(func(_ *toyCore, now time.Time, m actors.Message, out *actors.Outbox) {
			oldest = max(oldest, time.Since(now))
			time.Sleep(time.Millisecond)
			if hops++; hops < 100 {
				out.Start(pair[hops%2], m)
			}
		})
		h := openToys(t, spec, Ports{})
		pair = [2]actors.Address{toyAddress(1), h.otherShard()}
		h.Start(pair[0], resync)
		h.after(time.Second)
		require.Equal(t, 100, hops)
		require.LessOrEqual(t, oldest, 2*time.Millisecond)
	})
}

func TestH8_AskerWaitsForNothingElse(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openToys(t, spec, Ports{})
		hang := effects(func(*actors.Outbox) { <-t.Context().Done() })
		to, third := h.otherShard(), actors.Address{Kind: toyKind, ID: 1}
		h.Start(to, nothing())
		h.Start(third, nothing())
		synctest.Wait()
		answer, err := h.Ask(context.Background(), to, func(actors.Ask) actors.Message {
			return effects(func(out *actors.Outbox) {
				out.Reply(out.Asker, "done")
				out.Send(third, hang)
			})
		})
		require.NoError(t, err)
		require.Equal(t, "done", answer)

		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err = h.Ask(ctx, to, func(actors.Ask) actors.Message { return hang })
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}
