package registrytest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// What is carried out late changes nothing of what came since; the table of
// package registry says what guards each command.
var lateTests = []test{
	{"EpochsOfRooms", testRoomEpochs},
	{"PinTwice", testPinTwice},
	{"Pin", testLatePin},
	{"WhatAnOwnerSays", testLateOwner},
	{"PeerIntoAnotherRoom", testLateRoom},
	{"PeerOfBefore", testLateUpsert},
	{"DeletionOfAPeer", testLateDelete},
	{"Reaping", testLateReap},
	{"AnOwnerReadsItsIndex", testOwnIndex},
}

// far is an epoch that TIME does not reach.
const far = 1 << 52

func testRoomEpochs(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	var last uint64
	rises := func(what string, p registry.Pinned) {
		t.Helper()
		require.Equal(t, registry.OK, p.Code, what)
		require.Greater(t, p.Epoch, last, what)
		last = p.Epoch
	}
	rises("made", s.pin(a, "r1"))
	rises("another", s.pin(a, "r2"))
	s.remove(a, "r1")
	rises("made anew", s.pin(b, "r1"))
	s.Evict(Key{Kind: RoomKey, Room: "r2"})
	rises("lost", s.pin(a, "r2"))
	s.want(registry.OK, registry.Release{Life: a, Room: "r2", Epoch: last})
	s.Evict(Key{Kind: EpochKey})
	last = far
	rises("after", s.do(registry.Pin{Life: a, Room: "r2", After: far}).(registry.Pinned))
	require.EqualValues(t, far+1, last)
	rises("again", s.do(registry.Pin{Life: a, Room: "r2", After: last}).(registry.Pinned))
	rises("stored", s.pin(a, "r3"))
	s.want(registry.OK, registry.Release{Life: a, Room: "r3", Epoch: last})
	// What is stored may be lost, and TIME is behind.
	s.Evict(Key{Kind: EpochKey})
	rises("the row's", s.pin(b, "r3"))
	require.Greater(t, s.start("n3").Epoch, last, "what was given to a room is not given to an instance")
	s.Evict(Key{Kind: EpochKey})
	p := s.pin(b, "r4")
	require.GreaterOrEqual(t, p.Epoch, uint64(p.Now))
}

func testPinTwice(t *testing.T, s *fixture) {
	a := s.start("n1")
	first := s.pin(a, "r1")
	again := registry.Pin{Life: a, Room: "r1", After: first.Epoch - 1, Takeover: hour}
	s.unchanged(registry.OK, again)
	require.Equal(t, first.Epoch, s.do(again).(registry.Pinned).Epoch)
	// It has given that tenure up, and nobody has heard of it.
	again.After = first.Epoch
	next := s.do(again).(registry.Pinned)
	require.Greater(t, next.Epoch, first.Epoch)
	require.Equal(t, a.Instance, next.Owner)
	require.Equal(t, address("n1"), next.Address)
	require.Equal(t, "meta of r1", string(s.room("r1").Meta))
	s.unchanged(registry.OK, again)
	require.Equal(t, next.Epoch, s.do(again).(registry.Pinned).Epoch)
	// Who drains may go on so, too.
	s.want(registry.OK, registry.Beat{Life: a, Draining: true})
	again.After = next.Epoch
	require.Greater(t, s.do(again).(registry.Pinned).Epoch, next.Epoch)
}

func testLatePin(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	late := registry.Pin{Life: a, Room: "r1", Meta: []byte("old"), Takeover: hour}
	first := s.do(late).(registry.Pinned).Epoch
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: first})
	own := s.do(registry.Pin{Life: a, Room: "r1", After: first, Takeover: hour}).(registry.Pinned).Epoch
	s.unchanged(registry.OK, late)
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: own})
	s.pin(b, "r1")
	s.unchanged(registry.Held, late)
}

// tenures are the ways in which a life that had r1 with an epoch comes to have it
// again.
var tenures = []struct {
	name  string
	again func(s *fixture, life, other registry.Life, epoch uint64)
}{
	{"given up without an answer", func(*fixture, registry.Life, registry.Life, uint64) {}},
	{"released", func(s *fixture, life, _ registry.Life, epoch uint64) {
		s.want(registry.OK, registry.Release{Life: life, Room: "r1", Epoch: epoch})
	}},
	{"reaped", func(s *fixture, life, _ registry.Life, _ uint64) { s.remove(life, "r1") }},
	{"lost", func(s *fixture, _, _ registry.Life, _ uint64) { s.Evict(Key{Kind: RoomKey, Room: "r1"}) }},
	{"another's meanwhile", func(s *fixture, life, other registry.Life, epoch uint64) {
		s.want(registry.OK, registry.Release{Life: life, Room: "r1", Epoch: epoch})
		s.want(registry.OK, registry.Release{Life: other, Room: "r1", Epoch: s.pin(other, "r1").Epoch})
	}},
	{"another's, and reaped", func(s *fixture, life, other registry.Life, epoch uint64) {
		s.want(registry.OK, registry.Release{Life: life, Room: "r1", Epoch: epoch})
		s.pin(other, "r1")
		s.remove(other, "r1")
	}},
	{"all was lost", func(s *fixture, life, _ registry.Life, _ uint64) {
		now := s.do(registry.List{}).(registry.Listing).Now
		s.Flush()
		s.want(registry.OK, registry.Reassert{Life: life, Addresses: address(life.Name), LastAck: now, Window: hour})
	}},
}

func testLateOwner(t *testing.T, s *fixture) {
	for _, way := range tenures {
		s.Flush()
		a, b := s.start("n1"), s.start("n2")
		first := s.pin(a, "r1").Epoch
		way.again(s, a, b, first)
		p := s.do(registry.Pin{Life: a, Room: "r1", After: first, Takeover: hour}).(registry.Pinned)
		require.Equal(t, registry.OK, p.Code, way.name)
		require.Greater(t, p.Epoch, first, way.name)
		for _, peers := range []int{0, 1} {
			require.Len(t, s.owners("r1"), peers)
			s.unchanged(registry.Changed, registry.Release{Life: a, Room: "r1", Epoch: first})
			s.unchanged(registry.Changed, registry.Release{Life: a, Room: "r1", Epoch: p.Epoch + 1})
			s.do(peer(a, "r1", "p1", 1))
		}
		s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: p.Epoch})
		s.unchanged(registry.Changed, registry.Release{Life: a, Room: "r1", Epoch: first})
		s.unchanged(registry.Changed, registry.Release{Life: a, Room: "r1", Epoch: p.Epoch})
	}
}

func testLateRoom(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	first := s.pin(a, "r1").Epoch
	late := peer(b, "r1", "p1", 1)
	late.Epoch = first
	s.want(registry.OK, late)
	s.want(registry.OK, registry.DeletePeer{Life: b, Room: "r1", Peer: "p1", Version: 1})
	// The same room, whoever owns it.
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: first})
	second := s.pin(b, "r1").Epoch
	s.want(registry.OK, late)
	late.Epoch = first - 1
	s.unchanged(registry.Missing, late)
	late.Epoch = second
	s.want(registry.OK, late)
	s.want(registry.OK, registry.DeletePeer{Life: b, Room: "r1", Peer: "p1", Version: 1})
	// Another room of that name.
	s.remove(b, "r1")
	third := s.pin(a, "r1").Epoch
	s.unchanged(registry.Missing, late)
	late.Epoch = third
	s.want(registry.OK, late)
	s.Evict(Key{Kind: RoomKey, Room: "r1"})
	fourth := s.pin(a, "r1").Epoch
	s.unchanged(registry.Missing, late)
	late.Epoch, late.Version = fourth, 2
	s.want(registry.OK, late)
}

func testLateUpsert(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	late := peer(a, "r1", "p1", 1)
	s.want(registry.OK, late)
	// The guest came again: under this peer, under another, from elsewhere.
	next := late
	next.Version = 2
	s.want(registry.OK, next)
	s.unchanged(registry.Changed, late)
	next.Version, next.Peer, next.Life = 3, "p2", b
	s.want(registry.OK, next)
	s.unchanged(registry.Changed, late)
	// The peer is another guest's by now.
	other := late
	other.Version, other.Guest = 4, "other"
	s.want(registry.OK, other)
	s.want(registry.OK, registry.DeletePeer{Life: b, Room: "r1", Peer: "p2", Version: 3})
	s.unchanged(registry.Changed, late)
	late.Version = 4
	s.unchanged(registry.Changed, late)
}

func testLateDelete(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.want(registry.OK, peer(a, "r1", "p1", 1))
	late := registry.DeletePeer{Life: a, Room: "r1", Peer: "p1", Version: 1}
	s.want(registry.OK, peer(a, "r1", "p1", 2))
	s.unchanged(registry.Changed, late)
	s.want(registry.OK, peer(b, "r1", "p1", 3))
	s.unchanged(registry.Changed, late)
	// Versions are numbers; and who gives up a later one gives up the earlier too.
	s.want(registry.OK, peer(a, "r1", "p1", 10))
	late.Version = 9
	s.unchanged(registry.Changed, late)
	late.Version = 11
	s.want(registry.OK, late)
	require.Empty(t, s.owners("r1"))
}

// testLateReap: what is reaped is stamped with the dead; a later owner's is not.
func testLateReap(t *testing.T, s *fixture) {
	dead, live, tok := s.dead()
	reap := registry.Reap{Token: tok, Instance: dead.Instance, Items: append(items("11 12 23 34"), registry.Item{Room: "r1"}, registry.Item{Room: "r2"})}
	unowned := registry.Reap{Token: tok, Items: []registry.Item{{Room: "r1"}, {Room: "r2"}}, Age: hour}
	mend := registry.Mend{Token: tok, Instance: dead.Instance, Items: reap.Items}
	s.do(reap)
	for _, room := range []presence.RoomID{"r1", "r2"} {
		s.pin(live, room)
		s.want(registry.OK, peer(live, room, "p1", 1))
		s.want(registry.OK, peer(live, room, "p3", 1))
	}
	for range 2 {
		s.unchanged(registry.Changed, reap)
		s.unchanged(registry.OK, mend)
		unowned.Age = 0
		s.unchanged(registry.Changed, unowned)
		s.want(registry.OK, registry.Release{Life: live, Room: "r1", Epoch: s.epochOf("r1")})
		s.pin(live, "r1")
	}
	s.want(registry.OK, registry.DeletePeer{Life: live, Room: "r1", Peer: "p1", Version: 1})
	s.want(registry.OK, registry.DeletePeer{Life: live, Room: "r1", Peer: "p3", Version: 1})
	s.want(registry.OK, registry.Release{Life: live, Room: "r1", Epoch: s.epochOf("r1")})
	unowned.Age = hour
	s.unchanged(registry.Busy, unowned)
}

// testOwnIndex: what an owner reads in its index is enough to delete it, and not
// what it has made of it since.
func testOwnIndex(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.pin(a, "r2")
	s.want(registry.OK, peer(a, "r1", "p1", 7))
	s.want(registry.OK, peer(a, "r2", "p2", 1<<63+1))
	rooms, peers := s.index(a.Instance, false), s.index(a.Instance, true)
	require.Len(t, rooms, 2)
	require.Len(t, peers, 2)
	require.EqualValues(t, 7, peers[0].Mark)
	require.Equal(t, uint64(1<<63+1), peers[1].Mark)
	s.pin(b, "r3")
	s.want(registry.OK, peer(a, "r1", "p1", 8))
	p := s.do(registry.Pin{Life: a, Room: "r1", After: rooms[0].Mark}).(registry.Pinned)
	for i, code := range []registry.Code{registry.Changed, registry.OK} {
		s.want(code, registry.DeletePeer{Life: a, Room: peers[i].Room, Peer: peers[i].Peer, Version: peers[i].Mark})
		s.want(code, registry.Release{Life: a, Room: rooms[i].Room, Epoch: rooms[i].Mark})
	}
	require.Equal(t, []registry.Stamped{{Item: registry.Item{Room: "r1"}, Owner: a.Instance, Mark: p.Epoch}}, s.index(a.Instance, false))
	require.EqualValues(t, 8, s.index(a.Instance, true)[0].Mark)
	// An entry without a row is the reaper's to mend.
	s.Evict(Key{Kind: RoomKey, Room: "r1"})
	s.Evict(Key{Kind: PeersKey, Room: "r1"})
	require.Zero(t, s.index(a.Instance, false)[0].Mark)
	require.Zero(t, s.index(a.Instance, true)[0].Mark)
	s.pin(b, "r1")
	s.want(registry.OK, peer(b, "r1", "p1", 9))
	require.Zero(t, s.index(a.Instance, false)[0].Mark)
	require.Zero(t, s.index(a.Instance, true)[0].Mark)
}
