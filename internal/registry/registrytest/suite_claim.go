package registrytest

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

var claimTests = []test{
	{"EachState", testClaimStates},
	{"ABeatInBetween", testClaimBeat},
	{"OtherStateThanExpected", testClaimState},
	{"Absent", testClaimAbsent},
	{"OnlyAHeartbeat", testClaimHeartbeat},
	{"ResumedByAnotherToken", testClaimResumed},
	{"Superseded", testClaimSuperseded},
	{"TheClaimedMayComeBackAsAnother", testClaimReturn},
}

func testClaimStates(t *testing.T, s *fixture) {
	tok := s.lead(s.start("leader"))
	for i, expect := range []registry.State{registry.Live, registry.Draining, registry.Gone} {
		life := s.start(fmt.Sprintf("n%d", i))
		seq := s.want(registry.OK, registry.Beat{Life: life, Draining: expect == registry.Draining}).Seq
		if expect == registry.Gone {
			s.want(registry.OK, registry.Leave{Life: life})
		}
		s.want(registry.OK, registry.Claim{Token: tok, Instance: life.Instance, Expect: expect, Seq: seq})
		require.True(t, s.buried(life.Instance))
		row := s.row(life.Instance)
		require.Equal(t, registry.Reaping, row.State)
		require.True(t, row.Buried)
		require.Equal(t, seq, row.Seq)
		s.unchanged(registry.Denied, registry.Beat{Life: life})
		s.unchanged(registry.OK, registry.Claim{Token: tok, Instance: life.Instance, Expect: expect, Seq: seq})
	}
}

func testClaimBeat(t *testing.T, s *fixture) {
	life := s.start("n1")
	tok := s.lead(s.start("leader"))
	seq := s.row(life.Instance).Seq
	s.want(registry.OK, registry.Beat{Life: life})
	claim := registry.Claim{Token: tok, Instance: life.Instance, Expect: registry.Live, Seq: seq}
	s.unchanged(registry.Changed, claim)
	claim.Seq = s.row(life.Instance).Seq
	s.want(registry.OK, registry.Register{Name: "n1", Boot: life.Boot})
	s.unchanged(registry.Changed, claim)
	s.want(registry.OK, registry.Reassert{Life: life, LastAck: s.row(life.Instance).Beat, Window: hour})
	claim.Seq++
	s.unchanged(registry.Changed, claim)
	claim.Seq++
	s.want(registry.OK, claim)
}

func testClaimState(t *testing.T, s *fixture) {
	life := s.start("n1")
	tok := s.lead(s.start("leader"))
	claim := registry.Claim{Token: tok, Instance: life.Instance, Expect: registry.Draining}
	s.unchanged(registry.Changed, claim)
	s.want(registry.OK, registry.Leave{Life: life})
	s.unchanged(registry.Changed, claim)
	claim.Expect = registry.Live
	s.unchanged(registry.Changed, claim)
	claim.Expect = registry.Absent
	s.unchanged(registry.Changed, claim)
	claim.Beat = s.row(life.Instance).Beat
	s.unchanged(registry.Changed, claim)
	s.Evict(Key{Kind: RegistryKey, Instance: life.Instance})
	claim.Expect = registry.Gone
	s.unchanged(registry.Changed, claim)
}

func testClaimAbsent(t *testing.T, s *fixture) {
	tok := s.lead(s.start("leader"))
	x := model.Instance{Name: "n9", Epoch: 7}
	s.known = append(s.known, x)
	for _, expect := range []registry.State{registry.Live, registry.Draining, registry.Gone} {
		s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: x, Expect: expect})
	}
	s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: x, Beat: 1})
	s.want(registry.OK, registry.Claim{Token: tok, Instance: x})
	require.True(t, s.buried(x))
	s.unchanged(registry.OK, registry.Claim{Token: tok, Instance: x})
	s.unchanged(registry.OK, registry.Claim{Token: tok, Instance: x, Expect: registry.Live, Seq: 9})
	// Another epoch of the name is in the registry.
	life := s.start("n8")
	older := model.Instance{Name: "n8", Epoch: life.Epoch - 1}
	s.known = append(s.known, older)
	s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: older, Expect: registry.Live})
	s.want(registry.OK, registry.Claim{Token: tok, Instance: older})
	s.want(registry.OK, registry.Beat{Life: life})
}

func testClaimHeartbeat(t *testing.T, s *fixture) {
	life := s.start("n1")
	tok := s.lead(s.start("leader"))
	s.Evict(Key{Kind: RegistryKey, Instance: life.Instance})
	beat := s.row(life.Instance).Beat
	require.NotZero(t, beat)
	s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: life.Instance})
	s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: life.Instance, Beat: beat + 1})
	s.want(registry.OK, registry.Claim{Token: tok, Instance: life.Instance, Beat: beat})
	s.want(registry.OK, registry.Finish{Token: tok, Instance: life.Instance})
	require.Zero(t, s.row(life.Instance).Beat)
}

func testClaimResumed(t *testing.T, s *fixture) {
	life, b, c := s.start("n1"), s.start("n2"), s.start("n3")
	first := s.lead(b)
	s.claim(first, life)
	s.want(registry.OK, registry.Resign{Token: first})
	second := s.lead(c)
	s.unchanged(registry.OK, registry.Claim{Token: second, Instance: life.Instance, Expect: registry.Gone, Seq: 99})
	s.unchanged(registry.OK, registry.Claim{Token: second, Instance: life.Instance, Superseded: true})
	// The verdict stands also if half of it was lost.
	s.Evict(Key{Kind: TombEntry, Instance: life.Instance})
	s.want(registry.OK, registry.Claim{Token: second, Instance: life.Instance, Expect: registry.Live, Seq: 99})
	require.True(t, s.buried(life.Instance))
}

func testClaimSuperseded(t *testing.T, s *fixture) {
	old := s.start("n1")
	tok := s.lead(s.start("leader"))
	s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: old.Instance, Superseded: true})
	s.unchanged(registry.Changed, registry.Claim{
		Token: tok, Instance: model.Instance{Name: "n1", Epoch: old.Epoch + 1}, Superseded: true,
	})
	s.unchanged(registry.Changed, registry.Claim{Token: tok, Instance: model.Instance{Name: "n7", Epoch: 1}, Superseded: true})
	life := s.start("n1")
	s.want(registry.OK, registry.Claim{Token: tok, Instance: old.Instance, Expect: registry.Gone, Seq: 99, Superseded: true})
	require.True(t, s.buried(old.Instance))
	require.Equal(t, registry.Live, s.row(life.Instance).State)
	s.want(registry.OK, registry.Beat{Life: life})
}

func testClaimReturn(t *testing.T, s *fixture) {
	life := s.start("n1")
	tok := s.lead(s.start("leader"))
	s.pin(life, "r1")
	s.claim(tok, life)
	ack := s.row(life.Instance).Beat
	s.unchanged(registry.Denied, registry.Reassert{Life: life, LastAck: ack, Window: hour})
	next := s.start("n1")
	s.want(registry.OK, registry.Beat{Life: next})
	// The reaping of the old one goes on, and leaves the new one alone.
	s.codes(registry.Reap{Token: tok, Instance: life.Instance, Items: []registry.Item{{Room: "r1"}}}, registry.OK)
	s.want(registry.OK, registry.Finish{Token: tok, Instance: life.Instance})
	s.want(registry.OK, registry.Beat{Life: next})
	require.Zero(t, s.row(life.Instance).Beat)
}

var voteTests = []test{
	{"AsPublished", testVotes},
	{"Lapse", testVotesLapse},
}

func testVotes(t *testing.T, s *fixture) {
	a, b, c := s.start("n1"), s.start("n2"), s.start("n3")
	ask := registry.Votes{Of: []model.Instance{b.Instance, c.Instance, a.Instance}}
	require.Empty(t, s.do(ask).(registry.Voted).Votes)
	s.want(registry.OK, registry.Publish{Life: a, Seen: []registry.Seen{{Life: c, Witness: registry.Alive}}, TTL: hour})
	seen := []registry.Seen{
		{Life: a, Witness: registry.Alive},
		{Life: b, Witness: registry.Unseen},
		{Life: c, Witness: registry.Dead},
		{Life: registry.Life{Instance: model.Instance{Name: "gone", Epoch: 1<<63 + 1}, Boot: s.boot()}, Witness: registry.Goodbye},
	}
	s.want(registry.OK, registry.Publish{Life: a, Seen: seen, TTL: hour})
	s.want(registry.OK, registry.Publish{Life: b, TTL: hour})
	votes := s.do(ask).(registry.Voted).Votes
	require.Len(t, votes, 2)
	require.Equal(t, b.Instance, votes[0].By)
	require.Empty(t, votes[0].Seen)
	require.Equal(t, registry.Vote{By: a.Instance, Seen: seen}, votes[1])
	s.Evict(Key{Kind: VotesKey, Instance: a.Instance})
	require.Len(t, s.do(ask).(registry.Voted).Votes, 1)
	require.Empty(t, s.do(registry.Votes{}).(registry.Voted).Votes)
}

func testVotesLapse(t *testing.T, s *fixture) {
	a := s.start("n1")
	s.want(registry.OK, registry.Publish{Life: a, Seen: []registry.Seen{{Life: a}}, TTL: short})
	s.Advance(wait)
	require.Empty(t, s.do(registry.Votes{Of: []model.Instance{a.Instance}}).(registry.Voted).Votes)
}
