package registrytest

import (
	"context"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Subject is what carries out commands, with what tests need to bring it into
// odd states. Do may be called by several goroutines at once.
type Subject interface {
	Do(ctx context.Context, c registry.Command) (registry.Reply, error)
	// Advance lets time pass, for expiry and for TIME alike: at least d.
	Advance(d time.Duration)
	// Flush deletes all keys.
	Flush()
	// Evict deletes the key, or the entry of a sorted set, that k names.
	Evict(k Key)
	// PersistLease takes the time to live from the lease.
	PersistLease()
	// PeersIn reads the peers of a room, in any order. No command returns their guests and data.
	PeersIn(room presence.RoomID) []Peer
	// Departures reads the stream that the reaper writes, oldest first.
	Departures() []Departure
}

type group struct {
	name  string
	tests []test
}

type test struct {
	name string
	run  func(t *testing.T, s *fixture)
}

var groups = []group{
	{"register", registerTests},
	{"beat", beatTests},
	{"leave", leaveTests},
	{"lease", leaseTests},
	{"claim", claimTests},
	{"reap", reapTests},
	{"mend", mendTests},
	{"finish", finishTests},
	{"votes", voteTests},
	{"pin", pinTests},
	{"room", roomTests},
	{"peer", peerTests},
	{"late", lateTests},
	{"hide", hideTests},
	{"pages", pageTests},
	{"departures", departureTests},
}

// Run tests the subjects that open gives: each call a new one, without any key,
// which open closes at the end of t. cfg need not be valid: a suite that waits
// for a lease to lapse has short leases and long deadlines.
func Run(t *testing.T, open func(t *testing.T, cfg registry.Config) Subject) {
	for _, g := range groups {
		t.Run(g.name, func(t *testing.T) {
			for _, test := range g.tests {
				t.Run(test.name, func(t *testing.T) { test.run(t, newFixture(t, open)) })
			}
		})
	}
}

// Durations of the suite. What must not lapse during a test, however slow, takes
// an hour; what must lapse takes short, and tests wait for wait.
const (
	hour  = presence.Millis(3_600_000)
	short = presence.Millis(20)
	wait  = 30 * time.Millisecond
)

// fixture is a subject with short forms of what tests do all the time.
type fixture struct {
	Subject
	t     tb
	open  func(cfg registry.Config) Subject
	known []model.Instance
	boots int
}

// tb is what *testing.T and *rapid.T have in common.
type tb interface {
	require.TestingT
	Helper()
}

func newFixture(t *testing.T, open func(t *testing.T, cfg registry.Config) Subject) *fixture {
	cfg := registry.Default()
	cfg.TTL, cfg.Lease = time.Hour, time.Hour
	return &fixture{Subject: open(t, cfg), t: t, open: func(cfg registry.Config) Subject { return open(t, cfg) }}
}

// hasty replaces the subject by one whose leases lapse after short.
func (s *fixture) hasty() {
	cfg := registry.Default()
	cfg.Lease = time.Duration(short) * time.Millisecond
	s.Subject = s.open(cfg)
}

func (s *fixture) do(c registry.Command) registry.Reply {
	s.t.Helper()
	reply, err := s.Do(context.Background(), c)
	require.NoError(s.t, err, "%T", c)
	return reply
}

func (s *fixture) done(c registry.Command) registry.Done {
	s.t.Helper()
	return s.do(c).(registry.Done)
}

// want carries out c, which must end with code.
func (s *fixture) want(code registry.Code, c registry.Command) registry.Done {
	s.t.Helper()
	d := s.done(c)
	require.Equal(s.t, code.String(), d.Code.String(), "%T", c)
	return d
}

// unchanged carries out c, which must end with code and change nothing that can
// be read.
func (s *fixture) unchanged(code registry.Code, c registry.Command) {
	s.t.Helper()
	before := s.read()
	switch r := s.do(c).(type) {
	case registry.Done:
		require.Equal(s.t, code.String(), r.Code.String(), "%T", c)
	case registry.Pinned:
		require.Equal(s.t, code.String(), r.Code.String(), "%T", c)
	case registry.Codes:
		require.NotEmpty(s.t, r.Codes, "%T", c)
		require.Equal(s.t, code.String(), r.Codes[0].String(), "%T", c)
	}
	require.Equal(s.t, before, s.read(), "%T", c)
}

func (s *fixture) codes(c registry.Command, want ...registry.Code) {
	s.t.Helper()
	require.Equal(s.t, want, s.do(c).(registry.Codes).Codes, "%T", c)
}

// boot returns a boot id that was not used before.
func (s *fixture) boot() registry.Boot {
	s.boots++
	return registry.Boot(fmt.Sprintf("%016x", s.boots))
}

func address(name string) registry.Addresses {
	return registry.Addresses{Public: "http://" + name, Link: name + ":1", Gossip: name + ":2"}
}

// start registers a new process under name.
func (s *fixture) start(name string) registry.Life {
	s.t.Helper()
	life := registry.Life{Instance: model.Instance{Name: name}, Boot: s.boot()}
	life.Epoch = s.want(registry.OK, registry.Register{Name: name, Boot: life.Boot, Addresses: address(name)}).Epoch
	s.known = append(s.known, life.Instance)
	return life
}

func token(x model.Instance, term int) registry.Token {
	return registry.Token(fmt.Sprintf("%s:%016x", x, term))
}

// lead makes life the leader.
func (s *fixture) lead(life registry.Life) registry.Token {
	s.t.Helper()
	s.boots++
	tok := token(life.Instance, s.boots)
	s.want(registry.OK, registry.Acquire{Life: life, Token: tok})
	return tok
}

func (s *fixture) pin(life registry.Life, room presence.RoomID) registry.Pinned {
	s.t.Helper()
	p := s.do(registry.Pin{Life: life, Room: room, Meta: []byte("meta of " + room), Takeover: hour}).(registry.Pinned)
	require.Equal(s.t, registry.OK.String(), p.Code.String())
	require.Equal(s.t, life.Instance, p.Owner)
	return p
}

// remove deletes a room without peers: its owner releases it, and the leader reaps it.
func (s *fixture) remove(owner registry.Life, room presence.RoomID) {
	s.t.Helper()
	s.want(registry.OK, registry.Release{Life: owner, Room: room, Epoch: s.epochOf(room)})
	tok := s.holder()
	if tok == "" {
		tok = s.lead(owner)
	}
	s.codes(registry.Reap{Token: tok, Items: []registry.Item{{Room: room}}}, registry.OK)
}

// latest is whichever version a peer has, or whichever room there is of a name.
const latest = math.MaxUint64

func peer(life registry.Life, room presence.RoomID, id string, version uint64) registry.UpsertPeer {
	return registry.UpsertPeer{
		Life: life, Room: room, Epoch: latest, Peer: model.PeerID(id), Guest: model.GuestID("guest-" + id), Version: version,
		Data: []byte("data of " + id),
	}
}

// row returns the row of x in a listing; State is Absent if there is none.
func (s *fixture) row(x model.Instance) registry.Row {
	s.t.Helper()
	for _, row := range s.do(registry.List{}).(registry.Listing).Rows {
		if row.Instance == x {
			return row
		}
	}
	return registry.Row{}
}

// claim makes a tombstone for life, whatever it does.
func (s *fixture) claim(tok registry.Token, life registry.Life) {
	s.t.Helper()
	row := s.row(life.Instance)
	s.want(registry.OK, registry.Claim{
		Token: tok, Instance: life.Instance, Expect: row.State, Seq: row.Seq, Beat: row.Beat, Superseded: row.Latest > life.Epoch,
	})
}

func (s *fixture) stamp(room presence.RoomID) registry.Stamp {
	s.t.Helper()
	return s.do(registry.LookRooms{Rooms: []presence.RoomID{room}}).(registry.Stamps).Rooms[0]
}

func (s *fixture) room(room presence.RoomID) registry.RoomRow {
	s.t.Helper()
	return s.do(registry.ReadRoom{Room: room, Stale: hour}).(registry.RoomRow)
}

// epochOf is the epoch of the tenure that a room has.
func (s *fixture) epochOf(room presence.RoomID) uint64 {
	s.t.Helper()
	return s.room(room).Epoch
}

func (s *fixture) buried(x model.Instance) bool {
	s.t.Helper()
	return s.do(registry.Buried{Instances: []model.Instance{x}}).(registry.Tombstones).Buried[0]
}
