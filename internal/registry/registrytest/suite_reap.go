package registrytest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

var reapTests = []test{
	{"Peers", testReapPeers},
	{"PointerOfAGuestElsewhere", testReapGuest},
	{"Rooms", testReapRooms},
	{"RoomWithPeers", testReapBusy},
	{"WhatAnotherHasNow", testReapChanged},
	{"WhatIsNotThere", testReapMissing},
	{"WithoutTombstone", testReapAlive},
	{"RoomsWithoutOwner", testReapUnowned},
	{"TwoHundred", testReapMany},
}

// dead is an instance that was claimed, with rooms r1 and r2; p1 and p2 are its
// peers in r1, p3 in r2. live has r3, where p4 is the dead one's.
func (s *fixture) dead() (dead, live registry.Life, tok registry.Token) {
	s.t.Helper()
	dead, live = s.start("dead"), s.start("live")
	s.pin(dead, "r1")
	s.pin(dead, "r2")
	s.pin(live, "r3")
	for i, room := range []presence.RoomID{"r1", "r1", "r2", "r3"} {
		s.want(registry.OK, peer(dead, room, fmt.Sprintf("p%d", i+1), 10))
	}
	tok = s.lead(live)
	s.claim(tok, dead)
	return dead, live, tok
}

func items(x string) (all []registry.Item) {
	for i := 0; i+1 < len(x); i += 3 {
		all = append(all, registry.Item{Room: presence.RoomID("r" + x[i:i+1]), Peer: model.PeerID("p" + x[i+1:i+2])})
	}
	return all
}

func testReapPeers(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	s.want(registry.OK, peer(live, "r3", "p5", 1))
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: items("11 12 23 34")}
	s.codes(reap, registry.OK, registry.OK, registry.OK, registry.OK)
	require.Empty(t, s.index(dead.Instance, true))
	require.Len(t, s.index(dead.Instance, false), 2)
	require.Empty(t, s.owners("r1"))
	require.Len(t, s.owners("r3"), 1)
	gone := s.Departures()
	require.Len(t, gone, 4)
	for i, d := range gone {
		require.Equal(t, reap.Items[i], registry.Item{Room: d.Room, Peer: d.Peer})
		require.Equal(t, "guest-"+string(d.Peer), string(d.Guest))
		require.Equal(t, dead.Instance, d.Owner)
	}
	s.unchanged(registry.Missing, reap)
	require.Equal(t, gone, s.Departures(), "no departure is written of one who is not there")
	// The guest is gone, so an earlier version may come.
	s.want(registry.OK, peer(live, "r3", "p4", 2))
}

func testReapGuest(t *testing.T, s *fixture) {
	dead, live := s.start("dead"), s.start("live")
	s.pin(live, "r1")
	old, next := peer(dead, "r1", "p1", 10), peer(live, "r1", "p2", 5)
	next.Guest = old.Guest
	s.want(registry.OK, old)
	// Two rows of one guest, which only a loss of data can bring about.
	s.Evict(Key{Kind: GuestsKey, Room: "r1"})
	s.want(registry.OK, next)
	tok := s.lead(live)
	s.claim(tok, dead)
	s.codes(registry.Reap{Token: tok, Instance: dead.Instance, Items: items("11")}, registry.OK)
	next.Peer, next.Version = "p3", 4
	s.want(registry.Changed, next)
	next.Version = 6
	s.want(registry.OK, next)
	require.Len(t, s.owners("r1"), 1)
}

func testReapRooms(t *testing.T, s *fixture) {
	dead, _, tok := s.dead()
	s.codes(registry.Reap{Token: tok, Instance: dead.Instance, Items: items("11 12 23")}, registry.OK, registry.OK, registry.OK)
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: []registry.Item{{Room: "r1"}, {Room: "r2"}}}
	s.codes(reap, registry.OK, registry.OK)
	require.Empty(t, s.index(dead.Instance, false))
	require.False(t, s.stamp("r1").Exists)
	require.Equal(t, registry.RoomRow{}, s.room("r1"))
	require.True(t, s.stamp("r3").Exists)
	require.Equal(t, []presence.RoomID{"r3"}, s.sweep().Rooms, "no key of a room is left")
	s.unchanged(registry.Missing, reap)
}

func testReapBusy(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	s.want(registry.OK, peer(live, "r1", "p5", 1))
	before := s.room("r1")
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: []registry.Item{{Room: "r1"}, {Room: "r2"}}}
	s.codes(reap, registry.Busy, registry.Busy)
	require.Empty(t, s.index(dead.Instance, false))
	stamp := s.stamp("r1")
	require.True(t, stamp.Exists)
	require.Zero(t, stamp.Owner)
	require.NotZero(t, stamp.Released)
	require.Equal(t, 3, stamp.Peers, "peers stay, the dead one's too, for their own turn")
	require.Equal(t, before.Epoch, s.room("r1").Epoch)
	require.Equal(t, before.Meta, s.room("r1").Meta)
	s.codes(registry.Reap{Token: tok, Instance: dead.Instance, Items: items("11 12 23 34")}, registry.OK, registry.OK, registry.OK, registry.OK)
	p := s.pin(live, "r1")
	require.Greater(t, p.Epoch, before.Epoch)
	require.Zero(t, s.stamp("r1").Released)
	require.Len(t, s.peers("r1"), 1)
}

func testReapChanged(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	s.pin(live, "r1") // from a dead owner
	moved := peer(live, "r1", "p1", 11)
	s.want(registry.OK, moved)
	// Index entries that agree with no row come from a loss of data.
	s.Evict(Key{Kind: RoomKey, Room: "r2"})
	s.pin(live, "r2")
	s.Evict(Key{Kind: PeersKey, Room: "r2"})
	s.want(registry.OK, peer(live, "r2", "p3", 11))
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: []registry.Item{{Room: "r2"}, {Room: "r2", Peer: "p3"}, {Room: "r1"}, {Room: "r1", Peer: "p1"}}}
	rooms := []roomSpace{s.readRoom("r1"), s.readRoom("r2")}
	s.codes(reap, registry.Changed, registry.Changed, registry.Changed, registry.Changed)
	require.Equal(t, rooms, []roomSpace{s.readRoom("r1"), s.readRoom("r2")})
	require.Empty(t, s.index(dead.Instance, false))
	require.Len(t, s.index(dead.Instance, true), 2)
	require.Empty(t, s.Departures())
}

func testReapMissing(t *testing.T, s *fixture) {
	dead, _, tok := s.dead()
	s.Evict(Key{Kind: RoomKey, Room: "r1"})
	s.Evict(Key{Kind: PeersKey, Room: "r2"})
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: []registry.Item{
		{Room: "r1"}, {Room: "r2", Peer: "p3"}, {Room: "none"}, {Room: "none", Peer: "p"}, {Room: "r1", Peer: "p1"},
	}}
	s.codes(reap, registry.Missing, registry.Missing, registry.Missing, registry.Missing, registry.OK)
	require.Len(t, s.index(dead.Instance, false), 1)
	require.Len(t, s.index(dead.Instance, true), 2)
	require.Len(t, s.Departures(), 1, "peers of a room without a row are reaped too")
}

func testReapAlive(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	tok := s.lead(b)
	s.pin(a, "r1")
	s.pin(b, "r2")
	s.want(registry.OK, peer(a, "r2", "p1", 1))
	try := func() {
		t.Helper()
		s.unchanged(registry.Changed, registry.Reap{Token: tok, Instance: a.Instance, Items: []registry.Item{{Room: "r1"}}})
		s.unchanged(registry.Changed, registry.Reap{Token: tok, Instance: a.Instance, Items: items("21")})
		s.unchanged(registry.Changed, registry.Reap{Token: tok, Instance: a.Instance, Items: []registry.Item{{Room: "none"}}})
		require.Empty(t, s.Departures())
	}
	try()
	s.claim(tok, a)
	s.Evict(Key{Kind: TombEntry, Instance: a.Instance})
	try()
}

func testReapUnowned(t *testing.T, s *fixture) {
	a := s.start("n1")
	tok := s.lead(a)
	for _, room := range []presence.RoomID{"r1", "r2", "r3", "r4"} {
		s.pin(a, room)
	}
	s.want(registry.OK, peer(a, "r2", "p1", 1))
	for _, room := range []presence.RoomID{"r1", "r2", "r3"} {
		s.want(registry.OK, registry.Release{Life: a, Room: room, Epoch: s.epochOf(room)})
	}
	reap := registry.Reap{Token: tok, Items: []registry.Item{{Room: "r1"}, {Room: "r2"}, {Room: "r4"}, {Room: "none"}}, Age: hour}
	s.unchanged(registry.Busy, reap)
	s.codes(reap, registry.Busy, registry.Busy, registry.Changed, registry.Missing)
	s.Advance(wait)
	reap.Age = short
	s.codes(reap, registry.OK, registry.Busy, registry.Changed, registry.Missing)
	require.Equal(t, []presence.RoomID{"r2", "r3", "r4"}, s.sweep().Rooms)
	s.want(registry.OK, registry.DeletePeer{Life: a, Room: "r2", Peer: "p1", Version: latest})
	s.codes(reap, registry.Missing, registry.OK, registry.Changed, registry.Missing)
	require.Equal(t, []presence.RoomID{"r3", "r4"}, s.sweep().Rooms)
	require.Empty(t, s.Departures())
}

func testReapMany(t *testing.T, s *fixture) {
	dead, live := s.start("dead"), s.start("live")
	s.pin(live, "r")
	var all []registry.Item
	var want []registry.Code
	for i := range registry.MaxPage {
		p := peer(dead, "r", fmt.Sprintf("p%03d", i), 1)
		s.want(registry.OK, p)
		all = append(all, registry.Item{Room: "r", Peer: p.Peer})
		want = append(want, registry.OK)
	}
	tok := s.lead(live)
	s.claim(tok, dead)
	s.codes(registry.Reap{Token: tok, Instance: dead.Instance, Items: all}, want...)
	require.Empty(t, s.index(dead.Instance, true))
	require.Empty(t, s.owners("r"))
	require.Len(t, s.Departures(), registry.MaxPage)
	s.want(registry.OK, registry.Finish{Token: tok, Instance: dead.Instance})
}

var mendTests = []test{
	{"WhatAgreesStays", testMendAgrees},
	{"EntriesWithoutRow", testMendRemoves},
	{"RowsWithoutEntry", testMendAdds},
}

func testMendAgrees(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	all := append(items("11 34"), registry.Item{Room: "r1"})
	s.unchanged(registry.OK, registry.Mend{Token: tok, Instance: dead.Instance, Items: all})
	s.codes(registry.Mend{Token: tok, Instance: dead.Instance, Items: all}, registry.OK, registry.OK, registry.OK)
	s.unchanged(registry.OK, registry.Mend{Token: tok, Instance: live.Instance, Items: []registry.Item{{Room: "r3"}, {Room: "r1"}, {Room: "none"}}})
	s.unchanged(registry.OK, registry.Mend{Token: tok, Instance: live.Instance, Items: items("11 99")})
}

func testMendRemoves(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	s.Evict(Key{Kind: RoomKey, Room: "r1"})
	s.Evict(Key{Kind: RoomKey, Room: "r2"})
	s.pin(live, "r2")
	s.Evict(Key{Kind: PeersKey, Room: "r1"})
	s.codes(registry.Mend{Token: tok, Instance: dead.Instance, Items: append(items("11 23"), registry.Item{Room: "r1"}, registry.Item{Room: "r2"})},
		registry.Changed, registry.OK, registry.Changed, registry.Changed)
	require.Empty(t, s.index(dead.Instance, false))
	require.Len(t, s.index(dead.Instance, true), 3)
}

func testMendAdds(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	want := [][]registry.Stamped{s.index(dead.Instance, false), s.index(dead.Instance, true)}
	s.Evict(Key{Kind: RoomIndexKey, Instance: dead.Instance})
	s.Evict(Key{Kind: PeerIndexKey, Instance: dead.Instance})
	s.Evict(Key{Kind: RoomIndexKey, Instance: live.Instance})
	require.Empty(t, s.sweep().Indexes)
	all := append(items("11 12 23 34"), registry.Item{Room: "r1"}, registry.Item{Room: "r2"}, registry.Item{Room: "r3"})
	c, k := registry.Changed, registry.OK
	s.codes(registry.Mend{Token: tok, Instance: dead.Instance, Items: all}, c, c, c, c, c, c, k)
	require.Equal(t, want, [][]registry.Stamped{s.index(dead.Instance, false), s.index(dead.Instance, true)})
	s.codes(registry.Mend{Token: tok, Instance: live.Instance, Items: all}, k, k, k, k, k, k, c)
	require.Equal(t, []registry.Stamped{{Item: registry.Item{Room: "r3"}, Owner: live.Instance, Mark: s.epochOf("r3")}}, s.index(live.Instance, false))
	s.codes(registry.Mend{Token: tok, Items: all[:1]}, k)
}

var finishTests = []test{
	{"NothingNamesIt", testFinish},
	{"NotTheNewer", testFinishNewer},
	{"Bury", testBury},
	{"BuryAtMostAPage", testBuryMany},
}

func testFinish(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	s.unchanged(registry.Changed, registry.Finish{Token: tok, Instance: live.Instance})
	finish := registry.Finish{Token: tok, Instance: dead.Instance}
	s.unchanged(registry.Busy, finish)
	s.codes(registry.Reap{Token: tok, Instance: dead.Instance, Items: []registry.Item{{Room: "r1"}, {Room: "r2"}}}, registry.Busy, registry.Busy)
	s.unchanged(registry.Busy, finish)
	s.do(registry.Reap{Token: tok, Instance: dead.Instance, Items: items("11 12 23 34")})
	s.want(registry.OK, finish)
	k := s.read()
	require.Len(t, k.rows, 1)
	require.Len(t, k.names, 1)
	for _, r := range k.rooms {
		require.NotEqual(t, dead.Instance, r.stamp.Owner)
		require.Empty(t, r.owners)
	}
	for _, i := range k.index {
		require.NotEqual(t, dead.Instance, i.Owner)
	}
	require.True(t, s.buried(dead.Instance))
	s.unchanged(registry.OK, finish)
}

func testFinishNewer(t *testing.T, s *fixture) {
	old := s.start("n1")
	tok := s.lead(s.start("leader"))
	life := s.start("n1")
	s.want(registry.OK, registry.Publish{Life: life, TTL: hour})
	s.claim(tok, old)
	s.want(registry.OK, registry.Finish{Token: tok, Instance: old.Instance})
	require.Zero(t, s.row(old.Instance).Beat)
	s.want(registry.OK, registry.Beat{Life: life})
	require.Len(t, s.do(registry.Votes{Of: s.known}).(registry.Voted).Votes, 1)
	// A tombstone outlives what it stands for, and holds on.
	s.want(registry.Denied, registry.Beat{Life: old})
}

func testBury(t *testing.T, s *fixture) {
	tok := s.lead(s.start("leader"))
	a, b := s.start("n1"), s.start("n2")
	s.want(registry.OK, registry.Deregister{Life: a})
	s.Advance(wait)
	s.unchanged(registry.OK, registry.Bury{Token: tok, Age: hour})
	s.want(registry.OK, registry.Bury{Token: tok, Age: short})
	require.False(t, s.buried(a.Instance))
	s.want(registry.OK, registry.Deregister{Life: b})
	s.want(registry.OK, registry.Bury{Token: tok, Age: hour})
	require.True(t, s.buried(b.Instance))
}

func testBuryMany(t *testing.T, s *fixture) {
	tok := s.lead(s.start("leader"))
	var all []model.Instance
	for i := range registry.MaxPage + 50 {
		x := model.Instance{Name: "n1", Epoch: uint64(i + 1)}
		s.want(registry.OK, registry.Claim{Token: tok, Instance: x})
		all = append(all, x)
	}
	s.Advance(wait)
	s.want(registry.OK, registry.Bury{Token: tok, Age: short})
	left := 0
	for _, some := range [][]model.Instance{all[:registry.MaxPage], all[registry.MaxPage:]} {
		for _, buried := range s.do(registry.Buried{Instances: some}).(registry.Tombstones).Buried {
			if buried {
				left++
			}
		}
	}
	require.Equal(t, 50, left)
	s.want(registry.OK, registry.Bury{Token: tok, Age: short})
	require.False(t, s.buried(all[registry.MaxPage+49]))
}
