package host

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// wire joins two hosts, each of which knows the other as node 1. Like the courier, it
// replaces the nodes in a message with the sender's.
type wire struct{ to *toys }

func (w *wire) Send(all []transit.Delivery) {
	for _, d := range all {
		switch m := d.Message.(type) {
		case *transit.Watch:
			m.Watcher.Node = 1
		case *actors.Down:
			m.Actor.Node = 1
		case *transit.Question:
			m.Node = 1
		}
		d.To.Node = 0
		w.to.Deliver(d)
	}
}

func twoHosts(t *testing.T, spec Spec) (a, b *toys) {
	toA, toB := &wire{}, &wire{}
	toA.to, toB.to = openToys(t, spec, Ports{Remote: toB}), openToys(t, spec, Ports{Remote: toA})
	return toA.to, toB.to
}

func (h *toys) hearsDown(t *testing.T, target actors.Address, why actors.ExitReason) {
	t.Helper()
	require.Equal(t, fmt.Sprintf("[%v]", &actors.Down{Actor: target, Reason: why, KindName: h.kindName(target.Kind)}), fmt.Sprint(h.after(0)))
}

func requireNoMonitors(t *testing.T, hosts ...*toys) {
	t.Helper()
	for _, h := range hosts {
		require.Empty(t, h.after(0))
		require.Empty(t, h.monitors.targets)
		require.Empty(t, h.monitors.watchers)
	}
}

func startAndMonitor(target actors.Address) actors.Message {
	return effects(func(out *actors.Outbox) {
		out.Start(target, nothing())
		out.Monitor(target)
		out.Monitor(target)
	})
}

func TestH21_OneDownWithTheReason(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		a, b := twoHosts(t, spec)
		watcher := toyAddress(100)
		for id := range uint64(12) { // in the watcher's shard and in others, here and there
			target := actors.Address{Kind: toyKind, ID: id, Node: mesh.Node(id % 2)}
			then := func(f func(out *actors.Outbox)) {
				a.Start(watcher, startAndMonitor(target))
				a.Send(watcher, effects(f))
			}
			then(func(out *actors.Outbox) { out.Send(target, crash()) })
			a.hearsDown(t, target, actors.Panicked)

			then(func(out *actors.Outbox) {
				out.Send(target, effects(func(out *actors.Outbox) {
					out.Send(actors.Address{Kind: toyKind, ID: watcher.ID, Node: target.Node}, &protocol.Greet{})
					out.Stop()
				}))
			})
			require.Equal(t, fmt.Sprintf("[greet 0 %v]", &actors.Down{Actor: target, KindName: "toy"}), fmt.Sprint(a.after(0)))

			for _, absent := range []actors.Address{target, {Kind: toyKind + 1, Node: target.Node}} {
				a.Send(watcher, effects(func(out *actors.Outbox) { out.Monitor(absent) }))
				a.hearsDown(t, absent, actors.NoActor)
			}

			then(func(out *actors.Outbox) {
				out.Send(target, crash())
				out.Demonitor(target) // too late to prevent the Down from being sent
			})
			requireNoMonitors(t, a, b)
			then(func(out *actors.Outbox) { out.Stop() })
			requireNoMonitors(t, a, b)
		}
	})
}

func TestH21_NodeOrLinkFails(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		a, b := twoHosts(t, spec)
		target := actors.Address{Kind: toyKind, ID: 2, Node: 1}
		for _, fail := range []func(){
			func() { b.LinkLost(1) },
			func() { a.LinkLost(1); b.LinkLost(1) },
			func() { a.SetLiveNodes(mesh.Nodes{}); b.SetLiveNodes(mesh.Nodes{}) },
		} {
			a.Start(toyAddress(1), startAndMonitor(target))
			require.Empty(t, a.after(0))
			a.LinkLost(2)
			require.Empty(t, a.after(0))
			fail()
			a.hearsDown(t, target, actors.NoConnection)
			requireNoMonitors(t, a, b)
		}
		a.Send(toyAddress(1), startAndMonitor(target))
		a.hearsDown(t, target, actors.NoConnection)
	})
}

func TestH21_FullMailboxKeepsDown(t *testing.T) {
	inBothPlacements(t, func(t *testing.T, spec Spec) {
		spec.Mailbox = 2
		h := openToys(t, spec, Ports{})
		gate, release := context.WithCancel(t.Context())
		h.Start(toyAddress(1), startAndMonitor(toyAddress(2)))
		h.after(0)
		for range 5 {
			h.Send(toyAddress(1), effects(func(*actors.Outbox) { <-gate.Done() }))
		}
		require.Equal(t, 2, h.kinds[toyKind].queued())
		h.Send(toyAddress(2), crash())
		h.after(0)
		release()
		h.hearsDown(t, toyAddress(2), actors.Panicked)
	})
}
