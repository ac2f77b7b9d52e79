package host

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
)

// remote notes what it is sent, each time.
type remote struct{ sent [][]actors.Delivery }

func (r *remote) Send(all []actors.Delivery) { r.sent = append(r.sent, slices.Clone(all)) }

func TestH18_WhatIsForOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ports, away := &fakePorts{}, &remote{}
		there := func(id uint64) actors.Address { return actors.Address{Kind: actors.UserKind, Node: 3, ID: id} }
		for _, port := range []Remote{away, nil} {
			h, err := openKinds(testConfig(), Ports{Clients: ports, Loader: ports, Remote: port},
				map[actors.Kind]Factory{actors.UserKind: scripted(nil), toyKind: scripted(nil)}, nil, nil)
			require.NoError(t, err)
			first, second := &actors.Resync{}, &actors.Tick{}
			h.Start(user(7), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
				out.Send(there(7), first)
				out.Send(there(8), second)
			}))
			synctest.Wait()
			h.Start(toyAddress(1), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { out.Send(there(9), first) }))
			synctest.Wait()
			dropped := 3
			if port != nil {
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
	h, err := Open(testConfig(), Ports{Clients: ports, Loader: ports, Remote: away}, []Spec{
		{Kind: actors.UserKind, Placement: Sharded, New: scripted(nil)},
		{Kind: actors.RoomKind, Broadcast: true, New: scripted(nil)},
		{Kind: actors.CellKind, Placer: oddCells{}, New: scripted(nil)},
	}, nil, nil)
	require.NoError(t, err)
	return h, away
}

func TestH18_StartDoesNotOvertake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, sender := range []actors.Address{user(7), actors.Room(7)} {
			h, away := newClusterHost(t)
			to := actors.Address{Kind: actors.RoomKind, Node: 3, ID: 1}
			part, enter := &actors.Part{}, &actors.Enter{}
			h.Start(sender, do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
				out.Send(to, part)
				out.Start(to, enter)
			}))
			closeHost(t, h)
			require.Equal(t, [][]actors.Delivery{{{To: to, Message: part}, {To: to, Message: enter, Start: true}}}, away.sent)
		}
	})
}

func TestH19_CellsArePlaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, away := newClusterHost(t)
		defer closeHost(t, h)
		idle := do(func(*toyCore, time.Time, *actors.Outbox) {})
		h.Start(user(7), do(func(_ *toyCore, _ time.Time, out *actors.Outbox) {
			out.Start(actors.Cell(1), idle)
			out.Start(actors.Cell(2), idle)
		}))
		synctest.Wait()
		h.Deliver(actors.Delivery{To: actors.Cell(3), Message: idle, Start: true})
		h.Deliver(actors.Delivery{To: actors.Cell(5), Message: &actors.ShowCrowd{Node: 2}})
		synctest.Wait()
		require.ElementsMatch(t, []actors.Address{actors.Cell(2), actors.Cell(3)}, h.Addresses(actors.CellKind))
		require.Len(t, away.sent, 2)
		require.Equal(t, "cell:1@3", away.sent[0][0].To.String())
		require.Equal(t, "mirror:1@2", away.sent[1][0].To.String(), "the host answers for an absent cell")
	})
}

func TestDeliver_AllRooms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, _ := newClusterHost(t)
		defer closeHost(t, h)
		for _, to := range []actors.Address{actors.Room(1), actors.Room(2), actors.Cell(2)} {
			h.Start(to, do(func(*toyCore, time.Time, *actors.Outbox) {}))
		}
		h.Deliver(actors.Delivery{To: actors.AllRooms, Message: do(func(_ *toyCore, _ time.Time, out *actors.Outbox) { out.Stop() })})
		synctest.Wait()
		require.Zero(t, h.Count(actors.RoomKind))
		require.Equal(t, 1, h.Count(actors.CellKind))
	})
}
