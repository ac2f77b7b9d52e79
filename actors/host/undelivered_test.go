package host

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

func TestH23_OnlyATrackingSenderIsTold(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Mailbox = 4
		h := openToys(t, spec, Ports{})
		sender, full, absent := toyAddress(1), toyAddress(2), toyAddress(100)
		for h.shardOf(full.ID) == h.shardOf(sender.ID) {
			full.ID++
		}
		for h.shardOf(absent.ID) == h.shardOf(full.ID) {
			absent.ID++
		}
		h.Start(full, block(t))
		for range 3 {
			require.NoError(t, h.Post(transit.Delivery{To: full, Message: resync}))
		}
		require.ErrorIs(t, h.Post(transit.Delivery{To: full, Message: resync}), ErrBusy)
		h.Start(sender, effects(func(out *actors.Outbox) {
			for ref, to := range []actors.Address{full, absent, sender} {
				out.Send(to, resync)
				out.Track(uint64(ref))
			}
			out.Send(full, resync)
		}))
		require.ElementsMatch(t, []actors.Message{
			&actors.Undelivered{To: full, Err: ErrBusy}, &actors.Undelivered{To: absent, Ref: 1, Err: ErrNoActor}, resync,
		}, h.after(0))

		h.Send(sender, effects(func(out *actors.Outbox) {
			out.Start(full, resync)
			out.Track(3)
			out.Stop()
		}))
		h.Start(sender, nothing())
		require.Empty(t, h.after(0), "a later life is not told")
		require.Panics(t, func() { new(actors.Outbox).Track(1) })
	})
}

// elsewhere refuses every actor, and names the other of twoHosts.
type elsewhere struct{}

func (elsewhere) Owner(uint64) mesh.Node { return 1 }
func (elsewhere) Refuses(uint64) bool    { return true }

func TestH19_ForwardingEnds(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Placer = elsewhere{}
		a, b := twoHosts(t, spec)
		a.Start(toyAddress(1), resync)
		require.Empty(t, a.after(time.Minute))
		require.Equal(t, 1, a.droppedFor(noFactory)+b.droppedFor(noFactory))
	})
}
