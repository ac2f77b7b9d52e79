package host

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// remote notes what it is sent, each time.
type remote struct{ sent [][]transit.Delivery }

func (r *remote) Send(all []transit.Delivery) { r.sent = append(r.sent, slices.Clone(all)) }

func TestH18_WhatIsForOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ports, away := &fakePorts{}, &remote{}
		there := func(id uint64) actors.Address { return actors.Address{Kind: protocol.UserKind, Node: 3, ID: id} }
		for _, link := range []port.Remote{away, nil} {
			h, err := openKinds(testConfig(), Ports{Server: builtin.New(builtin.Default(), builtin.Ports{Clients: ports, Loader: ports}), Remote: link},
				map[actors.Kind]Factory{protocol.UserKind: scripted(nil), toyKind: scripted(nil)}, nil, nil)
			require.NoError(t, err)
			first, second := &protocol.Resync{}, &actors.Tick{}
			h.Start(user(7), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
				out.Send(there(7), first)
				out.Send(there(8), second)
			}))
			synctest.Wait()
			h.Start(toyAddress(1), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { out.Send(there(9), first) }))
			synctest.Wait()
			dropped := 3
			if link != nil {
				dropped = 0
			}
			require.Equal(t, dropped, h.droppedFor(noPort))
			closeHost(t, h)
		}
		require.Len(t, away.sent, 2, "once a turn")
		require.Equal(t, []uint64{7, 8}, []uint64{away.sent[0][0].To.ID, away.sent[0][1].To.ID})
		require.Equal(t, there(9), away.sent[1][0].To)
	})
}

// oddCells places the cells with odd ids at node 3.
type oddCells struct{}

func (oddCells) Owner(cell uint64) mesh.Node { return mesh.Node(cell % 2 * 3) }

func newClusterHost(t *testing.T) (*Host, *remote) {
	ports, away := &fakePorts{}, &remote{}
	h, err := Open(testConfig(), Ports{Server: builtin.New(builtin.Default(), builtin.Ports{Clients: ports, Loader: ports}), Remote: away}, []Spec{
		{Kind: protocol.UserKind, Placement: Sharded, New: scripted(nil)},
		{Kind: protocol.RoomKind, Broadcast: true, New: scripted(nil)},
		{Kind: protocol.CellKind, Placer: oddCells{}, New: scripted(nil)},
	}, nil, nil)
	require.NoError(t, err)
	return h, away
}

func TestH18_StartDoesNotOvertake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, sender := range []actors.Address{user(7), protocol.Room(7)} {
			h, away := newClusterHost(t)
			to := actors.Address{Kind: protocol.RoomKind, Node: 3, ID: 1}
			part, enter := &protocol.Part{}, &protocol.Enter{}
			h.Start(sender, do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
				out.Send(to, part)
				out.Start(to, enter)
			}))
			closeHost(t, h)
			require.Equal(t, [][]transit.Delivery{{{To: to, Message: part}, {To: to, Message: enter, Start: true}}}, away.sent)
		}
	})
}

func TestH19_CellsArePlaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, away := newClusterHost(t)
		defer closeHost(t, h)
		idle := do(func(*toyCore, time.Time, *actors.Outbox) {})
		h.Start(user(7), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
			out.Start(protocol.Cell(1), idle)
			out.Start(protocol.Cell(2), idle)
		}))
		synctest.Wait()
		h.Deliver(transit.Delivery{To: protocol.Cell(3), Message: idle, Start: true})
		h.Deliver(transit.Delivery{To: protocol.Cell(5), Message: &protocol.ShowCrowd{Node: 2}})
		synctest.Wait()
		require.ElementsMatch(t, []actors.Address{protocol.Cell(2), protocol.Cell(3)}, h.Addresses(protocol.CellKind))
		require.Len(t, away.sent, 2)
		require.Equal(t, "cell:1@3", protocol.AddressText(away.sent[0][0].To))
		require.Equal(t, "mirror:1@2", protocol.AddressText(away.sent[1][0].To), "the host answers for an absent cell")
	})
}

func TestDeliver_AllRooms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _ := newClusterHost(t)
		defer closeHost(t, h)
		for _, to := range []actors.Address{protocol.Room(1), protocol.Room(2), protocol.Cell(2)} {
			h.Start(to, do(func(*toyCore, time.Time, *actors.Outbox) {}))
		}
		h.Deliver(transit.Delivery{To: protocol.AllRooms, Message: do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { out.Stop() })})
		synctest.Wait()
		require.Zero(t, h.Count(protocol.RoomKind))
		require.Equal(t, 1, h.Count(protocol.CellKind))
	})
}
