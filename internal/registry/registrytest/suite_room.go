package registrytest

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

var pinTests = []test{
	{"Free", testPinFree},
	{"Again", testPinAgain},
	{"Takeover", testPinTakeover},
	{"TakeoverRefused", testPinHeld},
	{"TakeoverOfTheSilent", testPinSilent},
	{"ManyAtOnce", testPinMany},
	{"Draining", testPinDraining},
	{"IndexHeals", testPinIndex},
	{"PeersStay", testPinPeers},
}

func testPinFree(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	p := s.pin(a, "r1")
	require.GreaterOrEqual(t, p.Epoch, uint64(p.Now))
	require.Equal(t, address("n1"), p.Address)
	require.NotZero(t, p.Now)
	require.Equal(t, registry.RoomRow{
		Exists: true, Owner: a.Instance, Address: address("n1"), Epoch: p.Epoch, Meta: []byte("meta of r1"),
	}, s.room("r1"))
	require.Equal(t, registry.Stamp{Room: "r1", Exists: true, Owner: a.Instance}, s.stamp("r1"))
	require.Equal(t, []registry.Stamped{{Item: registry.Item{Room: "r1"}, Owner: a.Instance, Mark: p.Epoch}}, s.index(a.Instance, false))
	held := s.do(registry.Pin{Life: b, Room: "r1", Meta: []byte("other"), Takeover: hour}).(registry.Pinned)
	p.Code, p.Now = registry.Held, held.Now
	require.Equal(t, p, held)
	require.Equal(t, "meta of r1", string(s.room("r1").Meta))
	require.Empty(t, s.index(b.Instance, false))
}

func testPinAgain(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	s.unchanged(registry.OK, registry.Pin{Life: a, Room: "r1", Meta: []byte("other"), Takeover: hour})
	s.unchanged(registry.OK, registry.Pin{Life: a, Room: "r1"})
}

// takeovers are the reasons for which another owner may be replaced at once.
var takeovers = []struct {
	name string
	make func(s *fixture, owner registry.Life)
}{
	{"released", func(s *fixture, owner registry.Life) {
		s.want(registry.OK, registry.Release{Life: owner, Room: "r1", Epoch: s.epochOf("r1")})
	}},
	{"left", func(s *fixture, owner registry.Life) { s.want(registry.OK, registry.Leave{Life: owner}) }},
	{"superseded", func(s *fixture, owner registry.Life) { s.start(owner.Name) }},
	{"superseded, and the newer left", func(s *fixture, owner registry.Life) {
		s.want(registry.OK, registry.Leave{Life: s.start(owner.Name)})
	}},
	{"tombstone", func(s *fixture, owner registry.Life) { s.claim(s.lead(s.start("leader")), owner) }},
	{"tombstone alone", func(s *fixture, owner registry.Life) {
		s.claim(s.lead(s.start("leader")), owner)
		s.Evict(Key{Kind: RegistryKey, Instance: owner.Instance})
		s.Evict(Key{Kind: BeatEntry, Instance: owner.Instance})
	}},
}

func testPinTakeover(t *testing.T, s *fixture) {
	for _, way := range takeovers {
		s.Flush()
		owner, next := s.start("n1"), s.start("n2")
		before := s.pin(owner, "r1").Epoch
		way.make(s, owner)
		p := s.pin(next, "r1")
		require.Greater(t, p.Epoch, before, way.name)
		require.Equal(t, address("n2"), p.Address, way.name)
		require.Equal(t, "meta of r1", string(s.room("r1").Meta), way.name)
		require.Zero(t, s.stamp("r1").Released, way.name)
		require.Empty(t, s.index(owner.Instance, false), way.name)
		require.Len(t, s.index(next.Instance, false), 1, way.name)
		require.Equal(t, p.Epoch, s.pin(next, "r1").Epoch, way.name)
	}
}

func testPinHeld(t *testing.T, s *fixture) {
	for _, way := range []struct {
		name string
		make func(owner registry.Life)
	}{
		{"it beats", func(owner registry.Life) { s.want(registry.OK, registry.Beat{Life: owner}) }},
		{"it drains", func(owner registry.Life) { s.want(registry.OK, registry.Beat{Life: owner, Draining: true}) }},
		{"no registry entry", func(owner registry.Life) { s.Evict(Key{Kind: RegistryKey, Instance: owner.Instance}) }},
		{"no heartbeat", func(owner registry.Life) {
			s.Evict(Key{Kind: BeatEntry, Instance: owner.Instance})
			s.Evict(Key{Kind: PulseKey, Instance: owner.Instance})
		}},
		{"nothing", func(owner registry.Life) {
			s.Evict(Key{Kind: RegistryKey, Instance: owner.Instance})
			s.Evict(Key{Kind: BeatEntry, Instance: owner.Instance})
		}},
		{"an older epoch in the registry", func(owner registry.Life) {
			s.Evict(Key{Kind: RegistryKey, Instance: owner.Instance})
			older := registry.Life{Instance: model.Instance{Name: owner.Name, Epoch: owner.Epoch - 1}, Boot: s.boot()}
			now := s.do(registry.List{}).(registry.Listing).Now
			s.want(registry.OK, registry.Reassert{Life: older, LastAck: now, Window: hour})
			s.want(registry.OK, registry.Leave{Life: older})
		}},
	} {
		s.Flush()
		owner, next := s.start("n1"), s.start("n2")
		s.pin(owner, "r1")
		way.make(owner)
		takeover := hour
		if s.row(owner.Instance).Beat == 0 {
			takeover = 0 // without a heartbeat entry no age is reached
		}
		s.unchanged(registry.Held, registry.Pin{Life: next, Room: "r1", Takeover: takeover})
		require.Equal(t, owner.Instance, s.do(registry.Pin{Life: next, Room: "r1", Takeover: takeover}).(registry.Pinned).Owner, way.name)
	}
}

func testPinSilent(t *testing.T, s *fixture) {
	owner, next := s.start("n1"), s.start("n2")
	before := s.pin(owner, "r1").Epoch
	s.Advance(wait)
	s.unchanged(registry.Held, registry.Pin{Life: next, Room: "r1", Takeover: hour})
	p := s.do(registry.Pin{Life: next, Room: "r1", Takeover: short}).(registry.Pinned)
	require.Equal(t, registry.OK, p.Code)
	require.Greater(t, p.Epoch, before)
	require.Equal(t, next.Instance, p.Owner)
	// The old one has paused, and comes back to a room that is another's.
	s.want(registry.OK, registry.Beat{Life: owner})
	for _, epoch := range []uint64{before, p.Epoch} {
		s.unchanged(registry.Changed, registry.Release{Life: owner, Room: "r1", Epoch: epoch})
	}
}

func testPinMany(t *testing.T, s *fixture) {
	var lives []registry.Life
	for i := range 8 {
		lives = append(lives, s.start(fmt.Sprintf("n%d", i)))
	}
	for round, room := range []presence.RoomID{"r1", "r2", "r3"} {
		replies := make([]registry.Reply, len(lives))
		var all sync.WaitGroup
		for i, life := range lives {
			all.Go(func() {
				replies[i], _ = s.Do(context.Background(), registry.Pin{Life: life, Room: room, Takeover: hour})
			})
		}
		all.Wait()
		winners := 0
		owner := s.stamp(room).Owner
		for i, reply := range replies {
			p, ok := reply.(registry.Pinned)
			require.True(t, ok)
			require.Equal(t, owner, p.Owner)
			require.Equal(t, s.epochOf(room), p.Epoch)
			if p.Code == registry.OK {
				winners++
				require.Equal(t, owner, lives[i].Instance)
			}
		}
		require.Equal(t, 1, winners, round)
	}
}

func testPinDraining(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.pin(b, "r2")
	s.want(registry.OK, registry.Beat{Life: a, Draining: true})
	s.unchanged(registry.Busy, registry.Pin{Life: a, Room: "new", Takeover: hour})
	s.unchanged(registry.OK, registry.Pin{Life: a, Room: "r1", Takeover: hour})
	s.unchanged(registry.Held, registry.Pin{Life: a, Room: "r2", Takeover: hour})
	s.want(registry.OK, registry.Release{Life: b, Room: "r2", Epoch: s.epochOf("r2")})
	s.unchanged(registry.Busy, registry.Pin{Life: a, Room: "r2", Takeover: hour})
	require.Zero(t, s.do(registry.Pin{Life: a, Room: "r2", Takeover: hour}).(registry.Pinned).Owner)
	s.want(registry.OK, registry.Beat{Life: a})
	s.pin(a, "r2")
}

func testPinIndex(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	s.Evict(Key{Kind: RoomIndexKey, Instance: a.Instance})
	s.pin(a, "r1")
	require.Len(t, s.index(a.Instance, false), 1)
}

func testPinPeers(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.want(registry.OK, peer(a, "r1", "p1", 1))
	s.want(registry.OK, peer(b, "r1", "p2", 1))
	before := s.owners("r1")
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")})
	s.pin(b, "r1")
	require.Equal(t, before, s.owners("r1"))
}

var roomTests = []test{
	{"BinaryMeta", testMeta},
	{"Release", testRelease},
	{"OnlyItsOwner", testNotOwner},
	{"DeadOwnerWritesNothing", testDeadOwner},
}

func testMeta(t *testing.T, s *fixture) {
	meta := []byte("a\x00b\xff\r\nc")
	s.do(registry.Pin{Life: s.start("n1"), Room: "r1", Meta: meta})
	require.Equal(t, meta, s.room("r1").Meta)
}

func testRelease(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	s.want(registry.OK, peer(a, "r1", "p1", 1))
	now := s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")}).Now
	require.Equal(t, registry.Stamp{Room: "r1", Exists: true, Peers: 1, Released: now}, s.stamp("r1"))
	row := s.room("r1")
	require.False(t, row.Hidden)
	require.Zero(t, row.Owner)
	require.Empty(t, s.index(a.Instance, false))
	require.Len(t, s.index(a.Instance, true), 1)
	s.unchanged(registry.Changed, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")})
}

func testNotOwner(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.unchanged(registry.Changed, registry.Release{Life: b, Room: "r1", Epoch: s.epochOf("r1")})
	s.unchanged(registry.Changed, registry.Release{Life: a, Room: "none", Epoch: s.epochOf("r1")})
	// An owner that was replaced changes nothing of its successor's.
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")})
	s.unchanged(registry.Changed, registry.Release{Life: a, Room: "r1", Epoch: s.pin(b, "r1").Epoch})
}

func testDeadOwner(t *testing.T, s *fixture) {
	for _, way := range ended {
		s.Flush()
		a := s.start("n1")
		s.pin(a, "r1")
		s.want(registry.OK, peer(a, "r1", "p1", 1))
		life := way.end(s, a)
		commands := []registry.Command{
			registry.Release{Life: life, Room: "r1", Epoch: s.epochOf("r1")},
			registry.Pin{Life: life, Room: "r1", Takeover: hour},
			registry.Pin{Life: life, Room: "new", Takeover: hour},
			peer(life, "r1", "p1", 2),
			peer(life, "r1", "p2", 1),
			registry.DeletePeer{Life: life, Room: "r1", Peer: "p1", Version: latest},
		}
		for _, command := range commands {
			s.unchanged(way.code, command)
		}
		require.Zero(t, s.do(registry.Pin{Life: life, Room: "r1", Takeover: hour}).(registry.Pinned).Owner, way.name)
	}
}
