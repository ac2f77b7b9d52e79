package registrytest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

var leaseTests = []test{
	{"OneLeads", testOneLeads},
	{"OwnToken", testOwnToken},
	{"Resign", testResign},
	{"Lapses", testLapses},
	{"RenewalProlongs", testProlongs},
	{"TermsRise", testTermsRise},
	{"TermsOfOneProcess", testTwoTerms},
	{"Repaired", testRepaired},
	{"RepairedOfAnother", testRepairedOther},
	{"SupersededHolder", testSupersededHolder},
	{"BuriedHolder", testBuriedHolder},
	{"WithoutItNothingIsDeleted", testNotLeader},
}

func (s *fixture) holder() registry.Token { return s.do(registry.List{}).(registry.Listing).Holder }

func testOneLeads(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	require.Empty(t, s.holder())
	tok := token(a.Instance, 1)
	d := s.want(registry.OK, registry.Acquire{Life: a, Token: tok})
	require.EqualValues(t, d.Now, d.Epoch)
	require.False(t, d.Repaired)
	require.Empty(t, d.Holder)
	held := s.want(registry.Held, registry.Acquire{Life: b, Token: token(b.Instance, 2)})
	require.Equal(t, tok, held.Holder)
	require.Zero(t, held.Epoch)
	require.Equal(t, tok, s.holder())
	s.unchanged(registry.NotLeader, registry.Renew{Token: token(b.Instance, 2)})
	s.unchanged(registry.NotLeader, registry.Resign{Token: token(b.Instance, 2)})
	s.want(registry.OK, registry.Renew{Token: tok})
}

func testOwnToken(t *testing.T, s *fixture) {
	a := s.start("n1")
	tok := token(a.Instance, 1)
	first := s.want(registry.OK, registry.Acquire{Life: a, Token: tok})
	s.Advance(wait)
	again := s.want(registry.OK, registry.Acquire{Life: a, Token: tok})
	require.Equal(t, first.Epoch, again.Epoch)
	require.False(t, again.Repaired)
}

func testResign(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	tok := s.lead(a)
	s.want(registry.OK, registry.Resign{Token: tok})
	require.Empty(t, s.holder())
	s.want(registry.NotLeader, registry.Resign{Token: tok})
	s.want(registry.NotLeader, registry.Renew{Token: tok})
	s.lead(b)
}

func testLapses(t *testing.T, s *fixture) {
	s.hasty()
	a, b := s.start("n1"), s.start("n2")
	tok := s.lead(a)
	s.Advance(wait)
	require.Empty(t, s.holder())
	s.want(registry.NotLeader, registry.Renew{Token: tok})
	s.want(registry.NotLeader, registry.Bury{Token: tok})
	s.lead(b)
}

// The server may be so slow that a lease lapses in between: then its own clock
// must say so.
func testProlongs(t *testing.T, s *fixture) {
	s.hasty()
	a := s.start("n1")
	acquire := registry.Acquire{Life: a, Token: token(a.Instance, 1)}
	last := s.want(registry.OK, acquire)
	for range 6 {
		s.Advance(wait / 3)
		d := s.want(registry.OK, acquire)
		require.True(t, d.Epoch == last.Epoch || d.Now-last.Now >= short)
		last = d
	}
	for range 6 {
		s.Advance(wait / 3)
		d := s.done(registry.Renew{Token: acquire.Token})
		if d.Code != registry.OK {
			require.Equal(t, registry.NotLeader, d.Code)
			require.GreaterOrEqual(t, d.Now-last.Now, short)
			d = s.want(registry.OK, acquire)
		}
		last = d
	}
}

func testTermsRise(t *testing.T, s *fixture) {
	a := s.start("n1")
	last := uint64(0)
	term := func() {
		t.Helper()
		s.boots++
		tok := token(a.Instance, s.boots)
		d := s.want(registry.OK, registry.Acquire{Life: a, Token: tok})
		require.Greater(t, d.Epoch, last)
		last = d.Epoch
		s.done(registry.Resign{Token: tok})
	}
	for range 5 {
		term()
	}
	s.Advance(wait)
	s.Flush()
	term()
	s.Advance(wait)
	s.Evict(Key{Kind: TermKey})
	term()
}

func testTwoTerms(t *testing.T, s *fixture) {
	a := s.start("n1")
	first := s.lead(a)
	held := s.want(registry.Held, registry.Acquire{Life: a, Token: token(a.Instance, 77)})
	require.Equal(t, first, held.Holder)
	s.Evict(Key{Kind: LeaseKey})
	second := s.lead(a)
	require.NotEqual(t, first, second)
	s.unchanged(registry.NotLeader, registry.Renew{Token: first})
	s.unchanged(registry.NotLeader, registry.Resign{Token: first})
	require.Equal(t, second, s.holder())
}

// persisted makes life the leader without an end. A lease that lapses before it
// is persisted stands for nothing.
func (s *fixture) persisted(life registry.Life) registry.Token {
	s.t.Helper()
	for s.holder() == "" {
		s.lead(life)
		s.PersistLease()
	}
	return s.holder()
}

func testRepaired(t *testing.T, s *fixture) {
	s.hasty()
	a := s.start("n1")
	tok := s.persisted(a)
	s.Advance(wait)
	require.True(t, s.want(registry.OK, registry.Acquire{Life: a, Token: tok}).Repaired)
	s.Advance(wait)
	require.Empty(t, s.holder(), "it lapses again")
}

func testRepairedOther(t *testing.T, s *fixture) {
	s.hasty()
	a, b := s.start("n1"), s.start("n2")
	tok := s.persisted(a)
	s.Advance(wait)
	require.Equal(t, tok, s.holder())
	d := s.want(registry.Held, registry.Acquire{Life: b, Token: token(b.Instance, 9)})
	require.True(t, d.Repaired)
	require.Equal(t, tok, d.Holder)
	s.Advance(wait)
	d = s.want(registry.OK, registry.Acquire{Life: b, Token: token(b.Instance, 9)})
	require.False(t, d.Repaired)
}

func testSupersededHolder(t *testing.T, s *fixture) {
	old, other := s.start("n1"), s.start("n2")
	tok := s.lead(old)
	life := s.start("n1")
	s.want(registry.Held, registry.Acquire{Life: other, Token: token(other.Instance, 8)})
	d := s.want(registry.OK, registry.Acquire{Life: life, Token: token(life.Instance, 9)})
	require.NotZero(t, d.Epoch)
	s.want(registry.NotLeader, registry.Renew{Token: tok})
	s.want(registry.Held, registry.Acquire{Life: old, Token: tok})
	// A name that begins alike is another.
	longer := s.start("n12")
	s.want(registry.Held, registry.Acquire{Life: longer, Token: token(longer.Instance, 10)})
}

func testBuriedHolder(t *testing.T, s *fixture) {
	a, b := s.start("n1"), s.start("n2")
	tok := s.lead(a)
	s.PersistLease()
	s.want(registry.OK, registry.Deregister{Life: a})
	require.Equal(t, tok, s.holder())
	d := s.want(registry.OK, registry.Acquire{Life: b, Token: token(b.Instance, 9)})
	require.True(t, d.Repaired)
	require.Equal(t, token(b.Instance, 9), s.holder())
}

func testNotLeader(t *testing.T, s *fixture) {
	a, b, c := s.start("n1"), s.start("n2"), s.start("n3")
	s.pin(a, "r1")
	s.pin(b, "r2")
	s.want(registry.OK, peer(a, "r2", "p1", 1))
	s.want(registry.OK, registry.Release{Life: b, Room: "r2", Epoch: s.epochOf("r2")})
	past := s.lead(c)
	s.claim(past, a)
	s.want(registry.OK, registry.Resign{Token: past})
	rooms, peers := []registry.Item{{Room: "r1"}}, []registry.Item{{Room: "r2", Peer: "p1"}}
	s.Evict(Key{Kind: RoomIndexKey, Instance: a.Instance})
	try := func(tok registry.Token) {
		t.Helper()
		for _, command := range []registry.Command{
			registry.Claim{Token: tok, Instance: b.Instance, Expect: registry.Live},
			registry.Claim{Token: tok, Instance: model.Instance{Name: "n9", Epoch: 1}},
			registry.Reap{Token: tok, Instance: a.Instance, Items: rooms},
			registry.Reap{Token: tok, Instance: a.Instance, Items: peers},
			registry.Reap{Token: tok, Items: []registry.Item{{Room: "r2"}}},
			registry.Mend{Token: tok, Instance: a.Instance, Items: rooms},
			registry.Finish{Token: tok, Instance: a.Instance},
			registry.Bury{Token: tok},
			registry.Renew{Token: tok},
			registry.Resign{Token: tok},
		} {
			s.unchanged(registry.NotLeader, command)
		}
		require.Empty(t, s.Departures())
	}
	s.Advance(wait)
	try("")
	try(past)
	now := s.lead(c)
	try("")
	try(past)
	try(now[:len(now)-1])
	s.codes(registry.Reap{Token: now, Instance: a.Instance, Items: rooms}, registry.OK)
}
