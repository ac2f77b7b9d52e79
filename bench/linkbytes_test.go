package bench

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/cell"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire/courier"
)

// mesh is several hosts whose couriers are linked in memory. It counts the bytes of the
// batches, without TLS and gRPC framing. Node 1 runs the room and the cells.
type mesh struct {
	*hall // the clock and the ports
	b     *testing.B
	nodes []*meshNode
	bytes atomic.Int64
}

type meshNode struct {
	mesh    *mesh
	number  presence.Node
	host    *host.Host
	courier *courier.Courier
}

func (n *meshNode) Send(to presence.Node, batch []byte) error {
	n.mesh.bytes.Add(int64(len(batch)))
	n.mesh.nodes[to-1].courier.Receive(n.number, batch)
	return nil
}

func (n *meshNode) Lost(presence.Node) { n.mesh.b.Error("a message was lost") }

// Owner returns node 1, as n numbers it.
func (n *meshNode) Owner(uint64) presence.Node { return min(n.number-1, 1) }

func newMesh(b *testing.B, nodes, peers int, factories func(*meshNode) map[actors.Kind]host.Factory) *mesh {
	m := &mesh{hall: &hall{town: newTown(1, 1, 1, 1), peers: peers, inboxes: make(inboxes, peers)}, b: b}
	m.clock.Store(time.Date(2026, 12, 18, 12, 1, 0, 0, time.UTC).UnixNano())
	hosts, couriers := host.Default(), courier.Default()
	hosts.Now, couriers.Now, couriers.Most = m.now, m.now, 1<<22
	for i := range nodes {
		n := &meshNode{mesh: m, number: presence.Node(i + 1)}
		var err error
		n.courier, err = courier.Open(couriers, func(d actors.Delivery) { n.host.Deliver(d) }, nil)
		require.NoError(b, err)
		n.courier.Use(n)
		ports := host.Ports{Clients: forgetful{}, Loader: m, Teller: m, Counsel: m, Remote: n.courier, Placer: n}
		n.host, err = host.New(hosts, ports, factories(n), nil, nil)
		require.NoError(b, err)
		b.Cleanup(func() {
			n.courier.Close(context.Background())
			_ = n.host.Close(context.Background())
		})
		m.nodes = append(m.nodes, n)
	}
	return m
}

func (m *mesh) home(id presence.UserID) *meshNode { return m.nodes[int(id)%len(m.nodes)] }

// pass moves the clock, waits until all nodes are idle, and returns the bytes that have
// crossed since the last call.
func (m *mesh) pass(d time.Duration) float64 {
	m.clock.Add(int64(d))
	for last := int64(-1); ; time.Sleep(time.Millisecond) {
		var queued, sent int64
		for _, n := range m.nodes {
			n.host.Wake()
			require.NoError(m.b, n.host.Quiesce(context.Background()))
			for _, other := range m.nodes {
				traffic := n.courier.Traffic(other.number)
				queued, sent = queued+traffic.Queued, sent+traffic.Sent
			}
		}
		if queued == 0 && sent == last {
			return float64(m.bytes.Swap(0))
		}
		last = sent
	}
}

// coreFunc is a Core without state.
type coreFunc func(now time.Time, m actors.Message, out *actors.Outbox)

func (f coreFunc) Step(now time.Time, m actors.Message, out *actors.Outbox) { f(now, m, out) }

func (f coreFunc) factory(uint64, time.Time) actors.Core { return f }

// cellTickBytes measures the worst tick of a cell with 1000 people: all have changed. The
// viewers look from outside, so their own announcements are not part of it.
func cellTickBytes(b *testing.B, nodes, viewers int) float64 {
	const people = 1000
	rules, err := presence.NewStrangers(2000, 5*time.Minute, 24*time.Hour, 3, 100, make([]byte, presence.StrangerKeySize))
	require.NoError(b, err)
	var shown atomic.Int64
	viewer := coreFunc(func(_ time.Time, m actors.Message, out *actors.Outbox) {
		switch m := m.(type) {
		case *actors.Appear:
			out.Start(actors.Cell(rules.Cells.At(m.At)), m)
		case *actors.LookAround:
			out.Start(actors.Mirror, m)
		case *actors.Surroundings:
			for _, c := range m.Crowds {
				shown.Add(int64(len(c.People)))
			}
		}
	})
	m := newMesh(b, nodes, 0, func(*meshNode) map[actors.Kind]host.Factory {
		return map[actors.Kind]host.Factory{
			actors.UserKind:   viewer.factory,
			actors.CellKind:   func(id uint64, now time.Time) actors.Core { return cell.New(rules, geo.Cell(id), now) },
			actors.MirrorKind: func(uint64, time.Time) actors.Core { return cell.NewMirror(rules) },
		}
	})
	at := presence.AreaGrid.Snap(geo.Point{Lat: 3751e5, Lng: 127e7})
	for id := presence.UserID(1); id <= people; id++ {
		m.home(id).host.Start(actors.User(id), &actors.Appear{User: id, Session: presence.Session(m.now().UnixMicro()), At: at, Name: "Kim"})
	}
	announced := m.pass(0) + m.pass(5*time.Minute)
	for i := range presence.UserID(viewers) {
		id := people + 1 + i
		m.home(id).host.Start(actors.User(id), &actors.LookAround{User: id, From: at})
	}
	looked := m.pass(0)
	require.EqualValues(b, people*viewers, shown.Load())
	b.ReportMetric(announced/people, "announced-B/person")
	return announced + looked
}

// roomMoveBytes measures one move of a peer who is not on the room's node.
func roomMoveBytes(b *testing.B, nodes, peers int) float64 {
	users, rooms := user.Default(), room.Default()
	users.RoomsShared, users.RoomCheck = true, actors.RoomCheck
	m := newMesh(b, nodes, peers, func(n *meshNode) map[actors.Kind]host.Factory {
		return map[actors.Kind]host.Factory{
			actors.UserKind: func(id uint64, now time.Time) actors.Core {
				return user.New(&users, presence.UserID(id), presence.Session(now.UnixMicro()))
			},
			actors.RoomKind: func(id uint64, _ time.Time) actors.Core { return room.New(&rooms, presence.RoomKey(id)) },
			actors.LedgerKind: coreFunc(func(_ time.Time, m actors.Message, out *actors.Outbox) {
				if m, ok := m.(*actors.FindRoom); ok {
					out.Send(actors.User(m.User), &actors.RoomFound{Room: m.Key, Owner: n.Owner(0)})
				}
			}).factory,
		}
	})
	for _, n := range m.nodes {
		n.host.Start(actors.Ledger, &actors.Begin{})
	}
	for i := range peers {
		id := presence.UserID(i + 1)
		m.home(id).host.Start(actors.User(id), &actors.Attach{Conn: presence.ConnID(id), Device: "phone"})
		m.home(id).host.Send(actors.User(id), &actors.Join{Stay: presence.Stay{
			Room: 1, ID: roomID(1), User: id, Public: publicID(id), Role: presence.MemberRole, Visit: uint64(id),
		}})
	}
	m.pass(0)
	m.host = m.home(1).host
	var moves []float64
	for range 5 {
		m.pass(roomPace) // the peers' heartbeats are not part of a move
		_, told := m.received()
		m.report(0)
		moves = append(moves, m.pass(0))
		_, positions := m.received()
		require.EqualValues(b, peers, positions-told)
	}
	b.ReportMetric(m.pass(actors.RoomCheck)/float64(peers)/actors.RoomCheck.Seconds(), "idle-B/peer/s")
	return median(moves)
}

// BenchmarkLinkBytes shows that the bytes between nodes grow with the nodes and not with
// the viewers. The baseline is the same cluster with a tenth of the viewers.
func BenchmarkLinkBytes(b *testing.B) {
	for _, c := range []struct {
		name, what string
		viewers    int
		measure    func(b *testing.B, nodes, viewers int) float64
	}{
		{"room", "one move in a room of 1 000", 1000, roomMoveBytes},
		{"cell", "one tick of a cell of 1 000 with 10 000 viewers", 10_000, cellTickBytes},
	} {
		for _, nodes := range []int{3, 9} {
			b.Run(fmt.Sprintf("%s/nodes=%d", c.name, nodes), func(b *testing.B) {
				var few, many float64
				for b.Loop() {
					few, many = c.measure(b, nodes, c.viewers/10), c.measure(b, nodes, c.viewers)
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(many, "link-B")
				b.ReportMetric(few, "tenth-link-B")
				results.add(figure{
					Name: fmt.Sprintf("bytes between %d nodes for %s", nodes, c.what), Unit: "B", Value: many,
					Peer: "a tenth of the viewers", Than: few, Ratio: few / many, Goal: "≥ 0.95 × peer", Met: few/many >= 0.95,
				})
			})
		}
	}
}
