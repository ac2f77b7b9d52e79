package storetest

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var friendshipTests = []test{
	{"EveryOpFromEveryState", testEveryOp},
	{"S2_S3_S5_S6_LikeTheModel", testLikeModel},
	{"S3_RevRisesOverEndAndBeginning", testRevOverEnd},
	{"S3_SetShareRaisesRevOfBoth", testSetShare},
	{"TheEndOfTheLastRestriction", testRestrictionEnds},
	{"WhenTheSideOfAPlaceWasDecided", testSidesOf},
	{"S9_AReadingSaysAsOfWhen", testAsOf},
	{"S5_BlockerDoesNotExist", testBlocker},
	{"S7_ANewFriendshipSharesAsTheOldOneDid", testKeptShare},
	{"RequestsAreOldestFirst", testRequests},
	{"FriendsAreInOrder", testOrder},
	{"PeopleAreAllWithARelation", testPeople},
	{"SeenIsWhileShared", testSeen},
	{"SeenEqualsItsModel", testSeenModel},
	{"TrackersAreKept", testTrackers},
	{"EndingIsWhatHasEnded", testEnding},
	{"MaxFriendsOnBothSides", testMaxFriends},
}

// step is an operation on a pair (a, b).
type step struct {
	op      store.Op
	flipped bool // b does it
}

func (s *fixture) play(t tb, steps []step, a, b store.User) {
	t.Helper()
	for _, step := range steps {
		if step.flipped {
			s.do(t, step.op, b.ID, a.ID)
		} else {
			s.do(t, step.op, a.ID, b.ID)
		}
	}
}

// The states that a pair (a, b) can be in, with how to get there.
var states = map[string][]step{
	"strangers":  nil,
	"friends":    {{op: store.Befriend}},
	"a asked b":  {{op: store.Request}},
	"b asked a":  {{op: store.Request, flipped: true}},
	"a blocks b": {{op: store.Block}},
	"b blocks a": {{op: store.Block, flipped: true}},
}

// effect is what an operation by a must do.
type effect struct {
	after string // the state after it; "" = ErrNotFound, refused = ErrBlocked, and no change
	what  store.Outcome
}

var (
	became    = store.Outcome{Became: true}
	ended     = store.Outcome{Ended: true}
	requested = store.Outcome{Requested: true}
	nothing   = store.Outcome{}
)

const refused = "refused"

// relations is how b stands to a in each state, as a may know it.
var relations = map[string]model.Relation{
	"friends": model.Friends, "a asked b": model.Asked, "b asked a": model.Asking, "a blocks b": model.Blocked,
}

// effects is the contract of Do, in the order of the operations.
var effects = map[string][7]effect{
	//             Request                  Accept                Decline                  Remove                   Block                    Unblock                  Befriend
	"strangers":  {{"a asked b", requested}, {}, {}, {"strangers", nothing}, {"a blocks b", nothing}, {"strangers", nothing}, {"friends", became}},
	"friends":    {{"friends", nothing}, {"friends", nothing}, {}, {"strangers", ended}, {"a blocks b", ended}, {"friends", nothing}, {"friends", nothing}},
	"a asked b":  {{"a asked b", nothing}, {}, {}, {"strangers", nothing}, {"a blocks b", nothing}, {"a asked b", nothing}, {"friends", became}},
	"b asked a":  {{"friends", became}, {"friends", became}, {"strangers", nothing}, {"b asked a", nothing}, {"a blocks b", nothing}, {"b asked a", nothing}, {"friends", became}},
	"a blocks b": {{"a asked b", requested}, {}, {}, {"a blocks b", nothing}, {"a blocks b", nothing}, {"strangers", nothing}, {refused, nothing}},
	"b blocks a": {{}, {}, {}, {}, {}, {}, {refused, nothing}},
}

func testEveryOp(t *testing.T, s *fixture) {
	for before, how := range states {
		for op, want := range effects[before] {
			t.Run(fmt.Sprintf("%s/%d", before, op), func(t *testing.T) {
				a, b := s.user(t), s.user(t)
				s.play(t, how, a, b)
				requireState(t, s, before, a, b)
				out, err := s.Do(context.Background(), store.Op(op), a.ID, b.ID, now)
				if want.after == "" || want.after == refused {
					require.ErrorIs(t, err, map[string]error{"": store.ErrNotFound, refused: store.ErrBlocked}[want.after])
					require.Equal(t, store.Outcome{}, out)
					requireState(t, s, before, a, b)
					return
				}
				require.NoError(t, err)
				if want.after != before {
					want.what.Was, want.what.Is = relations[before], relations[want.after]
					want.what.BackWas, want.what.BackIs = want.what.Was.Reverse(), want.what.Is.Reverse()
				}
				requireOutcome(t, want.what, out, a, b)
				requireState(t, s, want.after, a, b)
			})
		}
	}
}

// requireOutcome checks out, A and B included, against which flags must be set and,
// of a new friendship, how the two share.
func requireOutcome(t tb, what, out store.Outcome, a, b store.User) {
	t.Helper()
	if what.Became || what.Ended {
		require.NotZero(t, out.A.Rev)
		if what.Ended {
			what.A.Mine.Mode, what.B.Mine.Mode = presence.None, presence.None
		}
		mine, theirs := what.A.Mine, what.B.Mine
		what.A = model.Friendship{Friend: b.ID, Public: b.Public, Mine: mine, Theirs: theirs, Rev: out.A.Rev}
		what.B = model.Friendship{Friend: a.ID, Public: a.Public, Mine: theirs, Theirs: mine, Rev: out.B.Rev}
	}
	require.Equal(t, what, out)
}

// requireState finds out in which state a pair is by what its two users see;
// for blocks that is what they may do, tried on the other's account.
func requireState(t tb, s *fixture, want string, a, b store.User) {
	t.Helper()
	_, friendsA := s.friends(t, a.ID)
	_, friendsB := s.friends(t, b.ID)
	require.Equal(t, want == "friends", len(friendsA) == 1, "a has b")
	require.Equal(t, want == "friends", len(friendsB) == 1, "b has a")
	require.Equal(t, want == "a asked b", len(s.requests(t, b.ID)) == 1, "b is asked")
	require.Equal(t, want == "b asked a", len(s.requests(t, a.ID)) == 1, "a is asked")
	// Unblock changes nothing where the other blocks, and nothing where nobody does.
	_, err := s.Do(context.Background(), store.Remove, a.ID, b.ID+1_000_000, now)
	require.ErrorIs(t, err, store.ErrNotFound)
	if want == "b blocks a" {
		_, err = s.Do(context.Background(), store.Unblock, a.ID, b.ID, now)
		require.ErrorIs(t, err, store.ErrNotFound)
	}
	if want == "a blocks b" {
		_, err = s.Do(context.Background(), store.Unblock, b.ID, a.ID, now)
		require.ErrorIs(t, err, store.ErrNotFound)
	} else if want != "b blocks a" {
		s.do(t, store.Unblock, a.ID, b.ID)
		s.do(t, store.Unblock, b.ID, a.ID)
	}
}

func testRevOverEnd(t *testing.T, s *fixture) {
	ctx := context.Background()
	a, b := s.user(t), s.user(t)
	var last uint64
	rises := func(revs ...uint64) {
		t.Helper()
		for _, rev := range revs {
			require.Greater(t, rev, last)
		}
		last = max(revs[0], revs[len(revs)-1])
	}
	for _, mode := range []presence.Mode{presence.None, presence.Area, presence.Exact} {
		out := s.do(t, store.Befriend, a.ID, b.ID)
		rises(out.A.Rev, out.B.Rev)
		require.Equal(t, out.A, s.friend(t, a.ID, b.ID))
		require.Equal(t, out.B, s.friend(t, b.ID, a.ID))
		f, err := s.SetShare(ctx, b.ID, a.ID, mode, 0, nil)
		require.NoError(t, err)
		rises(f.Rev)
		out = s.do(t, store.Remove, b.ID, a.ID)
		rises(out.A.Rev, out.B.Rev)
		for _, w := range []way{{a.ID, b.ID}, {b.ID, a.ID}} {
			f, err := s.Friend(ctx, w.from, w.to)
			require.ErrorIs(t, err, store.ErrNotFound)
			require.GreaterOrEqual(t, f.Rev, last, "what is no more is as late as its end")
			require.Equal(t, model.Friendship{Friend: w.to, Rev: f.Rev}, f)
		}
		s.do(t, store.Block, a.ID, b.ID)
		s.do(t, store.Unblock, a.ID, b.ID)
	}
}

func testSetShare(t *testing.T, s *fixture) {
	ctx := context.Background()
	a, b := s.user(t), s.user(t)
	_, err := s.SetShare(ctx, a.ID, b.ID, presence.Area, now+10, nil)
	require.ErrorIs(t, err, store.ErrNotFound)
	first := s.do(t, store.Befriend, a.ID, b.ID).A
	area, err := s.SetShare(ctx, a.ID, b.ID, presence.Area, 0, nil)
	require.NoError(t, err)
	require.Equal(t, model.Share{Mode: presence.Area}, area.Mine)
	require.Greater(t, area.Rev, first.Rev)
	require.Equal(t, area, s.friend(t, a.ID, b.ID))
	other := s.friend(t, b.ID, a.ID)
	require.Equal(t, model.Share{}, other.Mine, "what b shares is b's")
	require.Greater(t, other.Rev, first.Rev)
	again, err := s.SetShare(ctx, a.ID, b.ID, presence.Area, 0, nil)
	require.NoError(t, err)
	require.Equal(t, area, again, "nothing changed")
	hide, err := s.SetShare(ctx, a.ID, b.ID, presence.None, now+10, nil)
	require.NoError(t, err)
	require.Equal(t, model.Share{Mode: presence.None, Until: now + 10, Then: presence.Area}, hide.Mine)
	require.Equal(t, hide, s.friend(t, a.ID, b.ID))
}

// testAsOf reads between changes of every kind: each is either in the reading or later.
func testAsOf(t *testing.T, s *fixture) {
	ctx := context.Background()
	a, b, other := s.user(t), s.user(t), s.user(t)
	share := func(id, friend presence.UserID) uint64 {
		f, err := s.SetShare(ctx, id, friend, presence.Area, 0, nil)
		require.NoError(t, err)
		return f.Rev
	}
	asOf := uint64(0)
	for i, change := range []func() uint64{
		func() uint64 { return s.do(t, store.Befriend, a.ID, b.ID).A.Rev },
		func() uint64 { return share(a.ID, b.ID) },
		func() uint64 { return share(b.ID, a.ID) },
		func() uint64 { return s.do(t, store.Remove, b.ID, a.ID).B.Rev },
		func() uint64 { return s.do(t, store.Befriend, other.ID, a.ID).A.Rev },
		func() uint64 {
			u, err := s.SetAll(ctx, b.ID, presence.None, 0, nil)
			require.NoError(t, err)
			return u.AllRev
		},
		func() uint64 { return s.do(t, store.Block, other.ID, a.ID).B.Rev },
		func() uint64 { return s.do(t, store.Befriend, a.ID, b.ID).A.Rev },
		func() uint64 {
			e, err := s.Erase(ctx, b.ID)
			require.NoError(t, err)
			return e.Rev
		},
	} {
		rev := change()
		require.Greater(t, rev, asOf, "change %d", i)
		r, err := s.Friends(ctx, a.ID)
		require.NoError(t, err)
		require.GreaterOrEqual(t, r.AsOf, rev, "change %d", i)
		asOf = r.AsOf
	}
}

// testKeptShare ends a friendship in each way and begins it in each: neither side
// sees more of the other than before.
func testKeptShare(t *testing.T, s *fixture) {
	ends := map[string][]step{
		"a removes":             {{store.Remove, false}},
		"b removes":             {{store.Remove, true}},
		"a blocks and unblocks": {{store.Block, false}, {store.Unblock, false}},
		"b blocks and unblocks": {{store.Block, true}, {store.Unblock, true}},
	}
	beginnings := map[string][]step{
		"b asks":       {{store.Request, true}, {store.Accept, false}},
		"both ask":     {{store.Request, false}, {store.Request, true}},
		"the operator": {{store.Befriend, false}},
	}
	for end, away := range ends {
		for beginning, back := range beginnings {
			t.Run(end+", "+beginning, func(t *testing.T) {
				ctx := context.Background()
				a, b := s.user(t), s.user(t)
				s.do(t, store.Befriend, a.ID, b.ID)
				area, err := s.SetShare(ctx, a.ID, b.ID, presence.Area, 0, nil)
				require.NoError(t, err)
				hour, err := s.SetShare(ctx, b.ID, a.ID, presence.Exact, now+1000, nil)
				require.NoError(t, err)
				for range 2 {
					s.play(t, slices.Concat(away, back), a, b)
					require.Equal(t, area.Mine, s.friend(t, a.ID, b.ID).Mine)
					require.Equal(t, hour.Mine, s.friend(t, b.ID, a.ID).Mine, "what was to end then ends then")
				}
				_, err = s.SetShare(ctx, a.ID, b.ID, presence.Exact, 0, nil)
				require.NoError(t, err)
				s.do(t, store.Remove, a.ID, b.ID)
				s.do(t, store.Befriend, a.ID, b.ID)
				require.Equal(t, model.Share{}, s.friend(t, a.ID, b.ID).Mine, "until its owner changes it")
			})
		}
	}
}

func testBlocker(t *testing.T, s *fixture) {
	ctx := context.Background()
	a, b := s.user(t), s.user(t)
	s.do(t, store.Befriend, a.ID, b.ID)
	s.do(t, store.Block, b.ID, a.ID)
	_, err := s.Friend(ctx, a.ID, b.ID)
	require.ErrorIs(t, err, store.ErrNotFound)
	_, unknown := s.Do(ctx, store.Request, a.ID, b.ID+100, now)
	_, blocked := s.Do(ctx, store.Request, a.ID, b.ID, now)
	require.Equal(t, unknown.Error(), blocked.Error(), "a cannot tell a block from nobody")
	require.Empty(t, s.requests(t, b.ID))
	s.do(t, store.Unblock, b.ID, a.ID)
	require.True(t, s.do(t, store.Request, a.ID, b.ID).Requested)
}

func testRequests(t *testing.T, s *fixture) {
	asked := s.user(t)
	askers := s.people(t, 5)
	var want []presence.PublicID
	for _, i := range []int{3, 1, 4, 0, 2} {
		s.do(t, store.Request, askers[i].ID, asked.ID)
		want = append(want, askers[i].Public)
	}
	s.do(t, store.Request, askers[3].ID, asked.ID) // asking again keeps the place
	require.Equal(t, want, s.requests(t, asked.ID))
	for _, limit := range []int{0, 1, 4, 5, 100} {
		got, err := s.Requests(context.Background(), asked.ID, limit)
		require.NoError(t, err)
		require.Equal(t, append([]presence.PublicID(nil), want[:min(limit, 5)]...), names(got), "the oldest first")
	}
	s.do(t, store.Decline, asked.ID, askers[1].ID)
	s.do(t, store.Request, askers[1].ID, asked.ID)
	require.Equal(t, append(append(want[:1:1], want[2:]...), want[1]), s.requests(t, asked.ID))
}

func testOrder(t *testing.T, s *fixture) {
	users := s.people(t, 6)
	for _, i := range []int{4, 0, 5, 1, 3} {
		s.do(t, store.Befriend, users[2].ID, users[i].ID)
	}
	me, all := s.friends(t, users[2].ID)
	require.Equal(t, users[2], me)
	for i, u := range []int{0, 1, 3, 4, 5} {
		require.Equal(t, users[u].ID, all[i].Friend)
		require.Equal(t, users[u].Public, all[i].Public)
	}
}

func testMaxFriends(t *testing.T, s *fixture) {
	ctx := context.Background()
	full := s.user(t)
	one := s.user(t)
	stats, err := s.ImportFriends(ctx, func(yield func(store.Pair, error) bool) {
		for friend := one.Public; s.names.Load() < store.MaxFriends && yield(store.Pair{A: full.Public, B: friend}, nil); {
			friend = s.name()
		}
	}, now, nil)
	require.NoError(t, err)
	require.Equal(t, store.MaxFriends-2, stats.Friends)
	s.do(t, store.Befriend, full.ID, s.user(t).ID)
	waits, asks, other := s.user(t), s.user(t), s.user(t)
	s.do(t, store.Request, full.ID, waits.ID)
	_, err = s.Do(ctx, store.Request, full.ID, other.ID, now)
	require.ErrorIs(t, err, store.ErrTooMany, "what waits counts")
	s.do(t, store.Request, asks.ID, full.ID)
	s.do(t, store.Accept, waits.ID, full.ID)
	for _, try := range []struct {
		op   store.Op
		a, b presence.UserID
	}{
		{store.Befriend, full.ID, other.ID},
		{store.Befriend, other.ID, full.ID},
		{store.Request, full.ID, other.ID},
		{store.Request, full.ID, asks.ID},
		{store.Accept, full.ID, asks.ID},
	} {
		_, err := s.Do(ctx, try.op, try.a, try.b, now)
		require.ErrorIs(t, err, store.ErrTooMany)
	}
	_, all := s.friends(t, full.ID)
	require.Len(t, all, store.MaxFriends)
	_, all = s.friends(t, other.ID)
	require.Empty(t, all)
	s.do(t, store.Remove, one.ID, full.ID)
	require.True(t, s.do(t, store.Accept, full.ID, asks.ID).Became)
}

// testLikeModel does what a model does too, and compares after each step all
// that can be seen.
func testLikeModel(t *testing.T, s *fixture) {
	rapid.Check(t, func(t *rapid.T) {
		run := &modelRun{fixture: s, reference: newModel(), revs: map[way]uint64{}}
		for range 5 {
			run.create(t)
		}
		t.Repeat(map[string]func(*rapid.T){
			"do": run.do, "setShare": run.setShare, "setAll": run.setAll,
			"erase": run.eraseOne, "": run.compare,
		})
	})
}

type modelRun struct {
	*fixture
	reference *reference
	ids       []presence.UserID
	revs      map[way]uint64
}

func (r *modelRun) create(t tb) {
	u := r.user(t)
	r.reference.users[u.ID] = u
	r.ids = append(r.ids, u.ID)
}

func (r *modelRun) pick(t *rapid.T, label string) presence.UserID {
	return rapid.SampledFrom(r.ids).Draw(t, label)
}

func (r *modelRun) do(t *rapid.T) {
	op := store.Op(rapid.IntRange(0, int(store.Befriend)).Draw(t, "op"))
	w := way{r.pick(t, "a"), r.pick(t, "b")}
	what, wantErr := r.reference.do(op, w)
	out, err := r.Do(context.Background(), op, w.from, w.to, now)
	if wantErr != nil {
		require.ErrorIs(t, err, wantErr)
		require.Equal(t, store.Outcome{}, out)
		return
	}
	require.NoError(t, err)
	requireOutcome(t, what, out, r.reference.users[w.from], r.reference.users[w.to])
	if out.Ended {
		r.rises(t, w, out.A.Rev)
		r.rises(t, w.back(), out.B.Rev)
	}
}

// rises notes a new Rev.
func (r *modelRun) rises(t tb, w way, rev uint64) {
	require.Greater(t, rev, r.revs[w], "S3")
	r.revs[w] = rev
}

func (r *modelRun) setShare(t *rapid.T) {
	w := way{r.pick(t, "a"), r.pick(t, "b")}
	mode, until := drawShare(t)
	before, ok := r.reference.shares[w]
	f, err := r.SetShare(context.Background(), w.from, w.to, mode, until, nil)
	if !ok {
		require.ErrorIs(t, err, store.ErrNotFound)
		r.reference.restrictInGap(w, mode, until)
		return
	}
	require.NoError(t, err)
	after := model.NewShare(mode, until, nil, before)
	require.Equal(t, after, f.Mine)
	if after != before {
		r.rises(t, w, f.Rev)
		r.rises(t, w.back(), r.friend(t, w.to, w.from).Rev)
	}
	r.reference.shares[w] = after
}

func drawShare(t *rapid.T) (presence.Mode, presence.Millis) {
	mode := presence.Mode(rapid.IntRange(0, int(presence.None)).Draw(t, "mode"))
	return mode, rapid.SampledFrom([]presence.Millis{0, now, now + 1000}).Draw(t, "until")
}

func (r *modelRun) setAll(t *rapid.T) {
	id := r.pick(t, "user")
	mode, until := drawShare(t)
	before, ok := r.reference.users[id]
	u, err := r.SetAll(context.Background(), id, mode, until, nil)
	if !ok {
		require.ErrorIs(t, err, store.ErrNotFound)
		return
	}
	require.NoError(t, err)
	want := before
	want.All = model.NewShare(mode, until, nil, before.All)
	want.AllRev = u.AllRev
	require.Equal(t, want, u)
	require.Equal(t, want.All != before.All, u.AllRev > before.AllRev, "S3")
	r.reference.users[id] = u
}

func (r *modelRun) eraseOne(t *rapid.T) {
	if rapid.IntRange(0, 4).Draw(t, "rarely") != 0 {
		return
	}
	id := r.pick(t, "user")
	_, ok := r.reference.users[id]
	e, err := r.Erase(context.Background(), id)
	if !ok {
		require.ErrorIs(t, err, store.ErrNotFound)
		return
	}
	require.NoError(t, err)
	require.Equal(t, r.reference.erase(id), e.Friends)
	for _, friend := range e.Friends {
		require.Greater(t, e.Rev, r.revs[way{friend, id}], "S3")
	}
	r.create(t)
}

func (r *modelRun) compare(t *rapid.T) {
	for _, id := range r.ids {
		want, ok := r.reference.users[id]
		if !ok {
			_, err := r.Friends(context.Background(), id)
			require.ErrorIs(t, err, store.ErrNotFound, "S6")
			continue
		}
		u, all := r.friends(t, id)
		require.Equal(t, want, u)
		var friends []presence.UserID
		for _, f := range all {
			w := way{id, f.Friend}
			friends = append(friends, f.Friend)
			require.Equal(t, r.reference.shares[w], f.Mine)
			require.Equal(t, r.reference.shares[w.back()], f.Theirs)
			require.Equal(t, r.reference.users[f.Friend].Public, f.Public)
			require.GreaterOrEqual(t, f.Rev, r.revs[w], "S3")
			r.revs[w] = f.Rev
		}
		require.Equal(t, r.reference.friends(id), friends, "S2")
		require.Equal(t, r.reference.requests(id), r.requests(t, id))
	}
}
