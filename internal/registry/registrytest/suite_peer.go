package registrytest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

var peerTests = []test{
	{"Upsert", testUpsert},
	{"VersionsOfAGuest", testVersions},
	{"FromAnotherOwner", testUpsertOwner},
	{"AnotherGuestUnderOnePeer", testPeerGuest},
	{"HoppingGuest", testHopping},
	{"Delete", testDelete},
	{"DeleteKeepsThePointerElsewhere", testDeletePointer},
}

func testUpsert(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.unchanged(registry.Missing, peer(a, "none", "p1", 1))
	s.pin(a, "r1")
	c := peer(a, "r1", "p1", 1<<63+5)
	c.Data = []byte("a\x00b\xff\r\nc")
	s.want(registry.OK, c)
	want := Peer{Peer: "p1", Guest: "guest-p1", Owner: a.Instance, Version: c.Version, Data: c.Data}
	require.Equal(t, []Peer{want}, s.peers("r1"))
	require.Equal(t, []registry.Stamped{{Item: registry.Item{Room: "r1", Peer: "p1"}, Owner: a.Instance, Mark: c.Version}}, s.owners("r1"))
	require.Equal(t, s.owners("r1"), s.index(a.Instance, true))
	require.Equal(t, 1, s.room("r1").Peers)
	s.unchanged(registry.OK, c)
	c.Version++
	c.Data = []byte("later")
	s.want(registry.OK, c)
	require.Equal(t, "later", string(s.peers("r1")[0].Data))
	c.Version--
	s.unchanged(registry.Changed, c)
}

func testVersions(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	s.pin(a, "r2")
	// Versions are numbers, not words; and larger than what a double can tell.
	last := uint64(0)
	for i, version := range []uint64{9, 10, 99, 100, 1 << 53, 1<<53 + 1, 1<<53 + 2, 1<<63 + 1, 1<<63 + 2, 1<<64 - 1} {
		c := peer(a, "r1", fmt.Sprintf("p%d", i), version)
		c.Guest = "g"
		s.want(registry.OK, c)
		require.Len(t, s.owners("r1"), 1, version)
		require.Len(t, s.index(a.Instance, true), 1, version)
		c.Peer = "late"
		s.unchanged(registry.Changed, c)
		if last > 0 {
			c.Version = last
			s.unchanged(registry.Changed, c)
		}
		last = version
	}
	// Another guest, and the same in another room, is another matter.
	s.want(registry.OK, peer(a, "r1", "q", 1))
	c := peer(a, "r2", "q", 1)
	c.Guest = "g"
	s.want(registry.OK, c)
	// One who has left has no version.
	s.want(registry.OK, registry.DeletePeer{Life: a, Room: "r1", Peer: "p9", Version: latest})
	c.Room = "r1"
	c.Peer = "anew"
	s.want(registry.OK, c)
}

func testUpsertOwner(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	c := peer(a, "r1", "p1", 1)
	s.want(registry.OK, c)
	// The same peer, on another instance.
	c.Life, c.Version = b, 2
	s.want(registry.OK, c)
	require.Empty(t, s.index(a.Instance, true))
	require.Len(t, s.index(b.Instance, true), 1)
	require.Equal(t, b.Instance, s.owners("r1")[0].Owner)
	// Another peer of the same guest.
	c.Life, c.Version, c.Peer = a, 3, "p2"
	s.want(registry.OK, c)
	require.Empty(t, s.index(b.Instance, true))
	require.Len(t, s.index(a.Instance, true), 1)
	require.Len(t, s.owners("r1"), 1)
	// The old one's entry of a dead instance goes too, and its reaping finds nothing.
	s.claim(s.lead(b), a)
	c.Life, c.Version = b, 4
	s.want(registry.OK, c)
	require.Empty(t, s.index(a.Instance, true))
}

func testPeerGuest(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	c := peer(a, "r1", "p1", 10)
	s.want(registry.OK, c)
	c.Guest = "other"
	s.unchanged(registry.Changed, c)
	c.Version = 11
	s.want(registry.OK, c)
	require.Len(t, s.owners("r1"), 1)
	// The first guest has no peer any more, so nothing is later.
	c.Guest, c.Peer, c.Version = "guest-p1", "p2", 2
	s.want(registry.OK, c)
	require.Len(t, s.owners("r1"), 2)
}

func testHopping(t *testing.T, s *fixture) {
	lives := []registry.Life{s.start("n1"), s.start("n2"), s.start("n3")}
	s.pin(lives[0], "r1")
	const hops = 1000
	command := func(i int) registry.UpsertPeer {
		c := peer(lives[i%len(lives)], "r1", fmt.Sprintf("p%d", i), uint64(i+1))
		c.Guest = "g"
		return c
	}
	for i := range hops {
		s.want(registry.OK, command(i))
	}
	for i := range hops - 1 {
		c := command(i)
		s.want(registry.Missing, registry.DeletePeer{Life: c.Life, Room: "r1", Peer: c.Peer, Version: latest})
	}
	last := command(hops - 1)
	require.Equal(t, []Peer{{
		Peer: last.Peer, Guest: "g", Owner: last.Instance, Version: hops, Data: last.Data,
	}}, s.peers("r1"))
	k := s.read()
	require.Len(t, k.index, 2, "the room and the peer")
	last.Peer = "late"
	s.unchanged(registry.Changed, last)
}

func testDelete(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.want(registry.OK, peer(b, "r1", "p1", 5))
	s.unchanged(registry.Changed, registry.DeletePeer{Life: a, Room: "r1", Peer: "p1", Version: latest})
	s.unchanged(registry.Missing, registry.DeletePeer{Life: b, Room: "r1", Peer: "none", Version: latest})
	s.unchanged(registry.Missing, registry.DeletePeer{Life: b, Room: "none", Peer: "p1", Version: latest})
	s.want(registry.OK, registry.DeletePeer{Life: b, Room: "r1", Peer: "p1", Version: latest})
	require.Empty(t, s.owners("r1"))
	require.Empty(t, s.index(b.Instance, true))
	require.Empty(t, s.Departures())
	s.unchanged(registry.Missing, registry.DeletePeer{Life: b, Room: "r1", Peer: "p1", Version: latest})
	s.want(registry.OK, peer(a, "r1", "p1", 1))
}

func testDeletePointer(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	old, next := peer(a, "r1", "p1", 10), peer(a, "r1", "p2", 5)
	next.Guest = old.Guest
	s.want(registry.OK, old)
	s.Evict(Key{Kind: GuestsKey, Room: "r1"})
	s.want(registry.OK, next)
	s.want(registry.OK, registry.DeletePeer{Life: a, Room: "r1", Peer: "p1", Version: latest})
	next.Peer, next.Version = "p3", 4
	s.unchanged(registry.Changed, next)
}

var hideTests = []test{
	{"Dead", testHideDead},
	{"Stale", testHideStale},
}

func testHideDead(t *testing.T, s *fixture) {
	for _, way := range []struct {
		name   string
		hidden bool
		make   func(life registry.Life)
	}{
		{"it lives", false, func(registry.Life) {}},
		{"it drains", false, func(life registry.Life) { s.want(registry.OK, registry.Beat{Life: life, Draining: true}) }},
		{"it leaves", false, func(life registry.Life) { s.want(registry.OK, registry.Leave{Life: life}) }},
		{"no registry entry", false, func(life registry.Life) { s.Evict(Key{Kind: RegistryKey, Instance: life.Instance}) }},
		{"superseded", true, func(life registry.Life) { s.start(life.Name) }},
		{"no heartbeat", true, func(life registry.Life) { s.Evict(Key{Kind: BeatEntry, Instance: life.Instance}) }},
		{"claimed", true, func(life registry.Life) { s.claim(s.lead(s.start("leader")), life) }},
	} {
		s.Flush()
		a, b := s.start("n1"), s.start("n2")
		s.pin(a, "r1")
		s.want(registry.OK, peer(a, "r1", "p1", 1))
		s.want(registry.OK, peer(b, "r1", "p2", 1))
		way.make(a)
		row := s.room("r1")
		require.Equal(t, way.hidden, row.Hidden, way.name)
		require.Equal(t, 2, row.Peers, way.name)
		require.Equal(t, a.Instance, row.Owner, way.name)
		require.Len(t, s.owners("r1"), 2, "it is there for the reaper")
	}
}

func testHideStale(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	s.want(registry.OK, peer(a, "r1", "p1", 1))
	s.Advance(wait)
	require.True(t, s.do(registry.ReadRoom{Room: "r1", Stale: short}).(registry.RoomRow).Hidden)
	require.False(t, s.room("r1").Hidden)
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")})
	require.False(t, s.do(registry.ReadRoom{Room: "r1", Stale: short}).(registry.RoomRow).Hidden, "without owner it waits for one")
}
