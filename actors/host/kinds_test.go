package host

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

func TestOpen_AHostAloneReservesNoKind(t *testing.T) {
	h, err := Open(Default(), Ports{}, []Spec{{Kind: 1, Name: "counter", New: scripted(nil)}}, nil, nil)
	require.NoError(t, err)
	require.Zero(t, h.traits[1])
	closeHost(t, h)
}

func TestH21_DownPrintsTheKindsName(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Kind = protocol.InstanceKind
		h := openToys(t, spec, Ports{})
		h.Start(protocol.Self, effects(func(out *actors.Outbox) { out.Monitor(actors.Address{Kind: spec.Kind, ID: 2}) }))
		require.Equal(t, "[down toy:2 no-actor]", fmt.Sprint(h.after(0)))
	})
}

func TestSendAll_ReachesEveryActorInOrder(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openToys(t, spec, Ports{})
		var all []actors.Address
		for id := range uint64(10) {
			all = append(all, toyAddress(id))
			h.Start(toyAddress(id), nothing())
		}
		require.ElementsMatch(t, all, h.Addresses(toyKind))
		h.SendAll(toyKind, resync)
		h.SendAll(toyKind, resync)
		h.SendAll(toyKind, stop())
		require.Len(t, h.after(0), 20)
		require.Empty(t, h.Addresses(toyKind))
	})
}

func TestH19_OutsideMessagesArePlaced(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Placer = oddCells{}
		away := &remote{}
		h := openToys(t, spec, Ports{Remote: away})
		for id := range uint64(2) {
			h.Start(toyAddress(id), resync)
			h.Send(toyAddress(id), tick)
		}
		require.Equal(t, []actors.Message{resync, tick}, h.after(0))
		there := actors.Address{Kind: toyKind, ID: 1, Node: 3}
		require.Equal(t, [][]transit.Delivery{{{To: there, Message: resync, Start: true}}, {{To: there, Message: tick}}}, away.sent)

		h.Deliver(transit.Delivery{To: toyAddress(1), Message: resync, Start: true})
		h.SendAll(toyKind, tick)
		require.Len(t, h.after(0), 3, "neither is forwarded")
		if spec.Placement == Dedicated {
			h.Send(toyAddress(1), tick)
			require.Len(t, h.after(0), 1, "an actor that has not left yet can be told to")
		}
	})
}

func TestH9_HandlerForAnInterface(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		services := new(Services)
		HandleCall(services, func(_ context.Context, s fmt.Stringer) (string, error) { return s.String(), nil })
		HandleCall(services, func(context.Context, time.Month) (string, error) { return "exact", nil })
		h := openToys(t, spec, Ports{Services: services})
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			out.Call(time.Second)
			out.Call(time.May)
			out.Call(nil)
		}))
		require.ElementsMatch(t, []*actors.Result{
			{Request: time.Second, Value: "1s"}, {Request: time.May, Value: "exact"}, {Err: ErrNoService},
		}, h.after(0))
	})
}

func TestStep_NowFollowsSlowSteps(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openToys(t, spec, Ports{})
		var oldest time.Duration
		h.Start(toyAddress(1), effects(func(out *actors.Outbox) {
			for range 200 {
				out.Send(toyAddress(1), do(func(_ *toyCore, now time.Time, _ *actors.Outbox) {
					oldest = max(oldest, time.Since(now))
					time.Sleep(time.Millisecond)
				}))
			}
		}))
		h.after(time.Second)
		require.LessOrEqual(t, oldest, 2*time.Millisecond)
	})
}

func TestOutbox_SelfAskerAndSpawn(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		h := openToys(t, spec, Ports{})
		for id := range uint64(10) {
			h.Start(toyAddress(id), nothing())
			self, err := h.Ask(t.Context(), toyAddress(id), func(actors.Ask) actors.Message {
				return effects(func(out *actors.Outbox) { out.Reply(out.Asker, out.Self) })
			})
			require.NoError(t, err)
			require.Equal(t, toyAddress(id), self)
			h.Send(toyAddress(id), effects(func(out *actors.Outbox) {
				out.Spawn(toyKind, nothing())
				out.Send(out.Spawn(toyKind, nothing()), &protocol.Inspect{Ask: out.Asker})
			}))
			require.Equal(t, []actors.Message{&protocol.Inspect{}}, h.after(0))
		}
		require.Equal(t, 30, h.Count(toyKind))
	})
}
