package registrytest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

var registerTests = []test{
	{"EpochIsTheTime", testEpochIsTime},
	{"EpochsRise", testEpochsRise},
	{"After", testEpochAfter},
	{"NotAfterItsEntryIsGone", testEpochForgotten},
	{"NotAfterDataWasLost", testEpochReasserted},
	{"SameBootIsTheSame", testSameBoot},
	{"SameBootOfTheDeadIsNew", testSameBootDead},
	{"ATombstonedEpochIsSkipped", testSkipTombstoned},
	{"ARestartLeavesTheOlderAlone", testRestart},
}

func testEpochIsTime(t *testing.T, s *fixture) {
	d := s.want(registry.OK, registry.Register{Name: "n1", Boot: s.boot()})
	require.EqualValues(t, d.Now, d.Epoch)
	require.Positive(t, d.Now)
	require.NotEmpty(t, d.Server)
	require.Empty(t, d.Marker)
}

func testEpochsRise(t *testing.T, s *fixture) {
	last := uint64(0)
	for range 20 {
		life := s.start("n1")
		require.Greater(t, life.Epoch, last)
		last = life.Epoch
	}
	require.Len(t, s.do(registry.List{}).(registry.Listing).Rows, 20)
}

func testEpochAfter(t *testing.T, s *fixture) {
	now := s.done(registry.Register{Name: "n0", Boot: s.boot()}).Now
	after := uint64(now + hour)
	require.Equal(t, after+1, s.done(registry.Register{Name: "n1", Boot: s.boot(), After: after}).Epoch)
	require.Equal(t, after+2, s.done(registry.Register{Name: "n1", Boot: s.boot(), After: 1}).Epoch)
	require.Equal(t, after+3, s.done(registry.Register{Name: "n2", Boot: s.boot()}).Epoch, "epochs rise over all names")
}

// TIME is an hour behind here, as if it had stepped back.
func testEpochForgotten(t *testing.T, s *fixture) {
	after := uint64(s.row(s.start("n0").Instance).Beat + hour)
	register := func() registry.Life {
		boot := s.boot()
		epoch := s.want(registry.OK, registry.Register{Name: "n1", Boot: boot, After: after}).Epoch
		require.Greater(t, epoch, after)
		after = 0
		return registry.Life{Instance: model.Instance{Name: "n1", Epoch: epoch}, Boot: boot}
	}
	a := register()
	b := register()
	require.Greater(t, b.Epoch, a.Epoch)
	s.want(registry.OK, registry.Deregister{Life: b})
	c := register()
	require.Greater(t, c.Epoch, b.Epoch)
	s.Evict(Key{Kind: RegistryKey, Instance: c.Instance})
	d := register()
	require.Greater(t, d.Epoch, c.Epoch)
	s.Evict(Key{Kind: EpochKey})
	require.Greater(t, register().Epoch, d.Epoch, "the entry of the name is another memory")
}

func testEpochReasserted(t *testing.T, s *fixture) {
	a := s.start("n1")
	now := s.row(a.Instance).Beat
	a.Epoch = uint64(now + hour)
	s.Flush()
	s.want(registry.OK, registry.Reassert{Life: a, LastAck: now, Window: hour})
	s.want(registry.OK, registry.Deregister{Life: a})
	require.Equal(t, a.Epoch+1, s.start("n1").Epoch)
}

func testSameBoot(t *testing.T, s *fixture) {
	a := s.start("n1")
	again := s.want(registry.OK, registry.Register{Name: "n1", Boot: a.Boot, Addresses: address("moved")})
	require.Equal(t, a.Epoch, again.Epoch)
	row := s.row(a.Instance)
	require.Equal(t, address("moved"), row.Addresses)
	require.EqualValues(t, 1, row.Seq, "it counts as a beat")
	s.want(registry.OK, registry.Beat{Life: a, Draining: true})
	require.Equal(t, a.Epoch, s.want(registry.OK, registry.Register{Name: "n1", Boot: a.Boot}).Epoch)
	require.Equal(t, registry.Draining, s.row(a.Instance).State)
	require.Len(t, s.read().rows, 1)
}

func testSameBootDead(t *testing.T, s *fixture) {
	a, b, c := s.start("n1"), s.start("n2"), s.start("n3")
	s.claim(s.lead(c), a)
	require.Greater(t, s.want(registry.OK, registry.Register{Name: "n1", Boot: a.Boot}).Epoch, a.Epoch, "it was claimed")
	s.want(registry.OK, registry.Leave{Life: b})
	require.Greater(t, s.want(registry.OK, registry.Register{Name: "n2", Boot: b.Boot}).Epoch, b.Epoch, "it has left")
}

func testSkipTombstoned(t *testing.T, s *fixture) {
	c := s.start("n3")
	tok := s.lead(c)
	after := uint64(s.row(c.Instance).Beat + hour)
	for i := range uint64(3) {
		s.want(registry.OK, registry.Claim{Token: tok, Instance: model.Instance{Name: "n1", Epoch: after + 1 + i}})
	}
	require.Equal(t, after+4, s.want(registry.OK, registry.Register{Name: "n1", Boot: s.boot(), After: after}).Epoch)
}

func testRestart(t *testing.T, s *fixture) {
	old := s.start("n1")
	s.pin(old, "r1")
	s.want(registry.OK, peer(old, "r1", "p1", 1))
	life := s.start("n1")
	s.pin(life, "r2")
	row := s.row(old.Instance)
	require.Equal(t, registry.Absent, row.State)
	require.Equal(t, life.Epoch, row.Latest)
	require.Empty(t, row.Boot)
	require.False(t, row.Buried)
	require.Equal(t, old.Instance, s.stamp("r1").Owner)
	require.Len(t, s.index(old.Instance, false), 1)
	require.Len(t, s.index(old.Instance, true), 1)
	require.Len(t, s.index(life.Instance, false), 1)
	d := s.want(registry.Denied, registry.Beat{Life: old})
	require.Equal(t, life.Epoch, d.Epoch)
}

var beatTests = []test{
	{"CountsAndTells", testBeat},
	{"Denied", testBeatDenied},
	{"Missing", testBeatMissing},
	{"Marker", testMarker},
	{"Reassert", testReassert},
	{"ReassertOfTheDead", testReassertDenied},
	{"ReassertOverAnEarlierEpoch", testReassertOverEarlier},
	{"ReassertTooLate", testReassertLate},
}

func testBeat(t *testing.T, s *fixture) {
	a := s.start("n1")
	first := s.row(a.Instance)
	require.Equal(t, registry.Row{
		Instance: a.Instance, Beat: first.Beat, Boot: a.Boot, State: registry.Live, Addresses: address("n1"), Latest: a.Epoch,
	}, first)
	s.Advance(wait)
	for i := uint64(1); i <= 3; i++ {
		d := s.want(registry.OK, registry.Beat{Life: a})
		require.Equal(t, i, d.Seq)
		require.NotEmpty(t, d.Server)
		require.Equal(t, d.Now, s.row(a.Instance).Beat)
		require.GreaterOrEqual(t, d.Now-first.Beat, short)
	}
	s.want(registry.OK, registry.Beat{Life: a, Draining: true})
	require.Equal(t, registry.Draining, s.row(a.Instance).State)
	s.want(registry.OK, registry.Beat{Life: a})
	require.Equal(t, registry.Live, s.row(a.Instance).State)
	s.Evict(Key{Kind: BeatEntry, Instance: a.Instance})
	require.Equal(t, registry.Absent, s.row(a.Instance).State)
	s.want(registry.OK, registry.Beat{Life: a})
	require.EqualValues(t, 6, s.row(a.Instance).Seq)
}

// ended are the ways in which a life ends; each returns one that may no longer
// write, and how its commands end.
var ended = []struct {
	name string
	code registry.Code
	end  func(s *fixture, life registry.Life) registry.Life
	who  bool // another process has its name
}{
	{"other boot", registry.Denied, func(s *fixture, life registry.Life) registry.Life {
		life.Boot = s.boot()
		return life
	}, true},
	{"newer epoch", registry.Denied, func(s *fixture, life registry.Life) registry.Life {
		s.start(life.Name)
		return life
	}, true},
	{"only an earlier epoch known", registry.Missing, func(_ *fixture, life registry.Life) registry.Life {
		life.Epoch++
		return life
	}, false},
	{"claimed", registry.Denied, func(s *fixture, life registry.Life) registry.Life {
		s.claim(s.lead(s.start("leader")), life)
		return life
	}, false},
	{"claimed, tombstone lost", registry.Denied, func(s *fixture, life registry.Life) registry.Life {
		s.claim(s.lead(s.start("leader")), life)
		s.Evict(Key{Kind: TombEntry, Instance: life.Instance})
		return life
	}, false},
	{"claimed, registry lost", registry.Denied, func(s *fixture, life registry.Life) registry.Life {
		s.claim(s.lead(s.start("leader")), life)
		s.Evict(Key{Kind: RegistryKey, Instance: life.Instance})
		return life
	}, false},
	{"claimed and restarted", registry.Denied, func(s *fixture, life registry.Life) registry.Life {
		s.claim(s.lead(s.start("leader")), life)
		s.start(life.Name)
		return life
	}, true},
	{"registry lost", registry.Missing, func(s *fixture, life registry.Life) registry.Life {
		s.Evict(Key{Kind: RegistryKey, Instance: life.Instance})
		return life
	}, false},
}

func testBeatDenied(t *testing.T, s *fixture) {
	for _, way := range ended {
		s.Flush()
		life := way.end(s, s.start("n1"))
		s.unchanged(way.code, registry.Beat{Life: life, Marker: "m"})
		d := s.done(registry.Beat{Life: life, Marker: "m"})
		require.Empty(t, d.Marker, way.name)
		require.NotEmpty(t, d.Server, way.name)
		require.Zero(t, d.Seq, way.name)
		require.Equal(t, way.who, d.Epoch != 0, way.name)
		if way.who {
			latest := uint64(0)
			for _, row := range s.do(registry.List{}).(registry.Listing).Rows {
				if row.Name == "n1" {
					latest = row.Latest
				}
			}
			require.Equal(t, latest, d.Epoch, way.name)
		}
	}
}

func testBeatMissing(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.Flush()
	s.unchanged(registry.Missing, registry.Beat{Life: a, Marker: "m"})
	require.Equal(t, keyspace{buried: []bool{false}}, s.emptied())
}

// emptied is the keyspace, with what is empty as nil.
func (s *fixture) emptied() keyspace {
	k := s.read()
	if len(k.rows) == 0 {
		k.rows = nil
	}
	if len(k.names) == 0 {
		k.names = nil
	}
	return k
}

func testMarker(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	require.Empty(t, s.do(registry.List{}).(registry.Listing).Marker)
	require.Empty(t, s.want(registry.OK, registry.Beat{Life: a}).Marker)
	require.Equal(t, "one", s.want(registry.OK, registry.Beat{Life: a, Marker: "one"}).Marker)
	require.Equal(t, "one", s.want(registry.OK, registry.Beat{Life: b, Marker: "two"}).Marker)
	l := s.do(registry.List{}).(registry.Listing)
	require.Equal(t, "one", l.Marker)
	require.NotEmpty(t, l.Server)
	require.Equal(t, "one", s.done(registry.Register{Name: "n3", Boot: s.boot()}).Marker)
	stale := a
	stale.Boot = s.boot()
	require.Equal(t, "one", s.want(registry.Denied, registry.Beat{Life: stale, Marker: "two"}).Marker)
	s.Evict(Key{Kind: MarkerKey})
	d := s.want(registry.OK, registry.Reassert{Life: a, LastAck: l.Now, Window: hour})
	require.Empty(t, d.Marker)
	require.Equal(t, l.Server, d.Server)
	require.Equal(t, "two", s.want(registry.OK, registry.Beat{Life: b, Marker: "two"}).Marker)
	require.Equal(t, "two", s.want(registry.OK, registry.Reassert{Life: a, LastAck: l.Now, Window: hour}).Marker)
}

func testReassert(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	ack := s.want(registry.OK, registry.Beat{Life: a}).Now
	s.Flush()
	s.want(registry.OK, registry.Reassert{Life: a, Addresses: address("moved"), LastAck: ack, Window: hour})
	s.want(registry.OK, registry.Reassert{Life: b, Addresses: address("n2"), LastAck: ack, Window: hour, Draining: true})
	row := s.row(a.Instance)
	require.Equal(t, registry.Row{
		Instance: a.Instance, Beat: row.Beat, Boot: a.Boot, State: registry.Live, Addresses: address("moved"), Latest: a.Epoch,
	}, row)
	require.Equal(t, registry.Draining, s.row(b.Instance).State)
	require.EqualValues(t, 1, s.want(registry.OK, registry.Beat{Life: a}).Seq)
	s.want(registry.OK, registry.Reassert{Life: a, LastAck: ack, Window: hour})
	require.EqualValues(t, 2, s.row(a.Instance).Seq, "it counts as a beat")
	s.want(registry.OK, registry.Leave{Life: a})
	s.want(registry.OK, registry.Reassert{Life: a, LastAck: ack, Window: hour})
	require.Equal(t, registry.Gone, s.row(a.Instance).State)
}

func testReassertDenied(t *testing.T, s *fixture) {
	for _, way := range ended {
		if way.code == registry.Missing {
			continue
		}
		s.Flush()
		life := way.end(s, s.start("n1"))
		now := s.do(registry.List{}).(registry.Listing).Now
		s.unchanged(registry.Denied, registry.Reassert{Life: life, LastAck: now, Window: hour})
		require.Equal(t, way.who, s.done(registry.Reassert{Life: life, LastAck: now, Window: hour}).Epoch != 0, way.name)
	}
}

// A registry that has only an earlier epoch is older than the life: its data comes
// from before, and nobody has judged.
func testReassertOverEarlier(t *testing.T, s *fixture) {
	for _, state := range []registry.State{registry.Live, registry.Gone, registry.Reaping} {
		s.Flush()
		earlier := s.start("n1")
		s.want(registry.OK, registry.Beat{Life: earlier})
		switch state {
		case registry.Gone:
			s.want(registry.OK, registry.Leave{Life: earlier})
		case registry.Reaping:
			s.claim(s.lead(s.start("leader")), earlier)
		}
		life := registry.Life{Instance: model.Instance{Name: "n1", Epoch: earlier.Epoch + 7}, Boot: s.boot()}
		ack := s.want(registry.Missing, registry.Beat{Life: life}).Now
		s.want(registry.OK, registry.Reassert{Life: life, Addresses: address("n1"), LastAck: ack, Window: hour})
		row := s.row(life.Instance)
		require.Equal(t, registry.Row{
			Instance: life.Instance, Beat: row.Beat, Boot: life.Boot, State: registry.Live, Addresses: address("n1"), Latest: life.Epoch,
		}, row)
		s.want(registry.Denied, registry.Beat{Life: earlier})
		require.EqualValues(t, 1, s.want(registry.OK, registry.Beat{Life: life}).Seq)
	}
}

func testReassertLate(t *testing.T, s *fixture) {
	a := s.start("n1")
	ack := s.row(a.Instance).Beat
	s.Flush()
	s.Advance(wait)
	s.unchanged(registry.Denied, registry.Reassert{Life: a, LastAck: ack, Window: short})
	s.unchanged(registry.Denied, registry.Reassert{Life: a, LastAck: ack - hour, Window: hour})
	s.want(registry.OK, registry.Reassert{Life: a, LastAck: ack, Window: hour})
	s.unchanged(registry.Denied, registry.Reassert{Life: a, LastAck: ack, Window: short})
	s.want(registry.OK, registry.Reassert{Life: a, LastAck: ack + hour, Window: short})
	require.NotZero(t, s.row(a.Instance).Beat, "a time that went back is not late")
}

var leaveTests = []test{
	{"SaysGoodbye", testLeave},
	{"Deregister", testDeregister},
	{"OfTheDead", testLeaveDead},
}

func testLeave(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.pin(a, "r1")
	before := s.row(a.Instance)
	for range 2 {
		s.want(registry.OK, registry.Leave{Life: a})
		before.State = registry.Gone
		require.Equal(t, before, s.row(a.Instance), "it is no beat")
	}
	s.want(registry.OK, registry.Beat{Life: a})
	require.Equal(t, registry.Gone, s.row(a.Instance).State)
	s.unchanged(registry.Busy, registry.Pin{Life: a, Room: "r2", Takeover: hour})
	s.pin(a, "r1")
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")})
}

func testDeregister(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	s.pin(a, "r1")
	s.pin(b, "r2")
	s.want(registry.OK, peer(a, "r2", "p1", 1))
	s.want(registry.OK, registry.Publish{Life: a, Seen: []registry.Seen{{Life: b}}, TTL: hour})
	s.unchanged(registry.Busy, registry.Deregister{Life: a})
	s.want(registry.OK, registry.Release{Life: a, Room: "r1", Epoch: s.epochOf("r1")})
	s.unchanged(registry.Busy, registry.Deregister{Life: a})
	s.want(registry.OK, registry.DeletePeer{Life: a, Room: "r2", Peer: "p1", Version: latest})
	s.want(registry.OK, registry.Deregister{Life: a})
	require.True(t, s.buried(a.Instance))
	k := s.read()
	require.Len(t, k.rows, 1)
	require.Len(t, k.names, 1)
	require.Equal(t, "n2", k.names[0].Name)
	require.Empty(t, s.do(registry.Votes{Of: s.known}).(registry.Voted).Votes)
	s.unchanged(registry.Denied, registry.Deregister{Life: a})
	s.unchanged(registry.Denied, registry.Beat{Life: a})
	require.NotEqual(t, a.Epoch, s.start("n1").Epoch)
}

func testLeaveDead(t *testing.T, s *fixture) {
	for _, way := range ended {
		s.Flush()
		life := way.end(s, s.start("n1"))
		s.unchanged(way.code, registry.Leave{Life: life})
		s.unchanged(way.code, registry.Deregister{Life: life})
		s.unchanged(way.code, registry.Publish{Life: life, TTL: hour})
		require.Empty(t, s.do(registry.Votes{Of: s.known}).(registry.Voted).Votes, way.name)
	}
}
