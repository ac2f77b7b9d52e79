package registrytest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// about is the most that a page of about MaxPage has: servers give away what
// stands together, and not half of it.
const about = 5 * registry.MaxPage / 2

var pageTests = []test{
	{"SweepEverything", testSweep},
	{"SweepWhatIsHalfThere", testSweepHalf},
	{"SweepWhileOthersChange", testSweepChanging},
	{"Peers", testPeerPages},
	{"Index", testIndexPages},
	{"LookRooms", testLookRooms},
	{"Empty", testEmpty},
}

func testSweep(t *testing.T, s *fixture) {
	const rooms = about + registry.MaxPage
	lives := []registry.Life{s.start("n1"), s.start("n2")}
	want := map[presence.RoomID]bool{}
	for i := range rooms {
		id := presence.RoomID(fmt.Sprintf("room-%d", i))
		s.pin(lives[i%2], id)
		want[id] = true
	}
	s.want(registry.OK, peer(lives[0], "room-1", "p1", 1))
	count := 0
	pages(t, func(from registry.Cursor) registry.Cursor {
		p := s.do(registry.Sweep{From: from}).(registry.Swept)
		require.NotZero(t, p.Now)
		require.LessOrEqual(t, len(p.Rooms), about)
		for _, id := range p.Rooms {
			delete(want, id)
		}
		count++
		return p.Next
	})
	require.Empty(t, want)
	require.Greater(t, count, 2)
	swept := s.sweep()
	require.Len(t, swept.Rooms, rooms)
	require.Equal(t, []model.Instance{lives[0].Instance, lives[1].Instance}, swept.Indexes)
	require.Len(t, swept.Rows, 2)
	require.Equal(t, s.row(lives[0].Instance), swept.Rows[0])
	require.Len(t, s.index(lives[0].Instance, false), rooms/2)
}

func testSweepHalf(t *testing.T, s *fixture) {
	a, b, c := s.start("n1"), s.start("n2"), s.start("n3")
	for i, life := range []registry.Life{a, b, c} {
		s.pin(life, presence.RoomID(fmt.Sprintf("r%d", i+1)))
	}
	s.want(registry.OK, peer(b, "r3", "p1", 1))
	s.Evict(Key{Kind: RegistryKey, Instance: a.Instance})
	s.Evict(Key{Kind: BeatEntry, Instance: a.Instance})
	s.Evict(Key{Kind: BeatEntry, Instance: b.Instance})
	s.Evict(Key{Kind: RoomKey, Room: "r2"})
	s.Evict(Key{Kind: RoomIndexKey, Instance: c.Instance})
	swept := s.sweep()
	require.Equal(t, []presence.RoomID{"r1", "r3"}, swept.Rooms, "a room whose owner nothing else names")
	require.Equal(t, []model.Instance{a.Instance, b.Instance}, swept.Indexes, "an index without rows")
	require.Len(t, swept.Rows, 2)
	require.Equal(t, registry.Row{
		Instance: b.Instance, Boot: b.Boot, State: registry.Live, Addresses: address("n2"), Latest: b.Epoch,
	}, swept.Rows[0], "an instance without heartbeat")
	// Peers whose room has lost its row are found as well.
	s.Evict(Key{Kind: RoomKey, Room: "r3"})
	require.Equal(t, []presence.RoomID{"r1", "r3"}, s.sweep().Rooms)
	require.False(t, s.stamp("r3").Exists)
	require.Len(t, s.owners("r3"), 1)
}

func testSweepChanging(t *testing.T, s *fixture) {
	a := s.start("n1")
	for i := range 500 {
		s.pin(a, presence.RoomID(fmt.Sprintf("stays-%d", i)))
	}
	seen := map[presence.RoomID]bool{}
	n := 0
	pages(t, func(from registry.Cursor) registry.Cursor {
		p := s.do(registry.Sweep{From: from}).(registry.Swept)
		for _, id := range p.Rooms {
			seen[id] = true
		}
		for range 30 {
			n++
			s.pin(a, presence.RoomID(fmt.Sprintf("goes-%d", n)))
			if n > 20 {
				old := presence.RoomID(fmt.Sprintf("goes-%d", n-20))
				s.remove(a, old)
			}
		}
		return p.Next
	})
	for i := range 500 {
		require.True(t, seen[presence.RoomID(fmt.Sprintf("stays-%d", i))], i)
	}
}

func testPeerPages(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	const peers = 3 * registry.MaxPage
	for i := range peers {
		s.want(registry.OK, peer(a, "r1", fmt.Sprintf("p%d", i), 1))
	}
	first := s.do(registry.ScanPeers{Room: "r1"}).(registry.Page)
	require.NotEmpty(t, first.Next)
	require.LessOrEqual(t, len(first.Items), about)
	require.Len(t, s.owners("r1"), peers)
	require.Equal(t, peers, s.room("r1").Peers)
}

func testIndexPages(t *testing.T, s *fixture) {
	a := s.start("n1")
	const rooms = 3 * registry.MaxPage
	for i := range rooms {
		id := presence.RoomID(fmt.Sprintf("r%d", i))
		s.pin(a, id)
		s.want(registry.OK, peer(a, id, "p", 1))
	}
	for _, peers := range []bool{false, true} {
		first := s.do(registry.ScanIndex{Instance: a.Instance, Peers: peers}).(registry.Page)
		require.NotEmpty(t, first.Next)
		require.LessOrEqual(t, len(first.Items), about)
		all := s.index(a.Instance, peers)
		require.Len(t, all, rooms)
		for _, i := range all {
			require.Equal(t, a.Instance, i.Owner)
			require.Equal(t, peers, i.Peer != "")
		}
	}
}

func testLookRooms(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	s.pin(a, "r2")
	stamps := s.do(registry.LookRooms{Rooms: []presence.RoomID{"r2", "none", "r1", "r2"}}).(registry.Stamps).Rooms
	require.Equal(t, []registry.Stamp{
		{Room: "r2", Exists: true, Owner: a.Instance}, {Room: "none"}, {Room: "r1", Exists: true, Owner: a.Instance}, {Room: "r2", Exists: true, Owner: a.Instance},
	}, stamps)
	var many []presence.RoomID
	for i := range registry.MaxPage {
		many = append(many, presence.RoomID(fmt.Sprintf("none-%d", i)))
	}
	require.Len(t, s.do(registry.LookRooms{Rooms: many}).(registry.Stamps).Rooms, registry.MaxPage)
}

func testEmpty(t *testing.T, s *fixture) {
	x := model.Instance{Name: "n1", Epoch: 1}
	l := s.do(registry.List{}).(registry.Listing)
	require.Empty(t, l.Rows)
	require.Empty(t, l.Holder)
	require.NotZero(t, l.Now)
	require.Empty(t, s.do(registry.LookRooms{}).(registry.Stamps).Rooms)
	require.Empty(t, s.do(registry.Buried{}).(registry.Tombstones).Buried)
	require.Equal(t, []bool{false, false}, s.do(registry.Buried{Instances: []model.Instance{x, x}}).(registry.Tombstones).Buried)
	require.Empty(t, s.owners("r1"))
	require.Empty(t, s.peers("r1"))
	require.Empty(t, s.index(x, false))
	require.Empty(t, s.index(x, true))
	require.Empty(t, s.Departures())
	require.Empty(t, s.sweep().Rooms)
	require.Equal(t, registry.RoomRow{}, s.room("r1"))
}

var departureTests = []test{
	{"OneForEachPeer", testDepartures},
}

func testDepartures(t *testing.T, s *fixture) {
	dead, live := s.start("dead"), s.start("live")
	s.pin(live, "r1")
	tok := s.lead(live)
	s.want(registry.OK, peer(dead, "r1", "p1", 1))
	s.want(registry.OK, peer(dead, "r1", "p2", 1))
	s.claim(tok, dead)
	s.codes(registry.Reap{Token: tok, Instance: dead.Instance, Items: items("11 12 11")}, registry.OK, registry.OK, registry.Missing)
	require.Equal(t, []Departure{
		{Room: "r1", Peer: "p1", Guest: "guest-p1", Owner: dead.Instance},
		{Room: "r1", Peer: "p2", Guest: "guest-p2", Owner: dead.Instance},
	}, s.Departures())
	s.Evict(Key{Kind: DeparturesKey})
	require.Empty(t, s.Departures())
}
