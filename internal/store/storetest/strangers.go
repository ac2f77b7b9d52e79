package storetest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var strangerTests = []test{
	{"WhoGreetsDoesNotLearnWhom", testGreet},
	{"WhoShunsDoesNotLearnWhom", testShun},
	{"HidingOutlastsTheFriendship", testHiddenFromFormerFriend},
	{"ALookIsFromFewCells", testLookFrom},
	{"AMeetingIsKept", testMeeting},
	{"ListingsFollowTheTicks", testListings},
	{"AnUnknownErrorFailsOnlyItsOwnChange", testUnknownError},
	{"ASecretStays", testSecret},
}

func testGreet(t *testing.T, s *fixture) {
	a, b := s.user(t), s.user(t)
	out := s.do(t, store.Greet, a.ID, b.ID)
	require.Equal(t, store.Outcome{Requested: true, BackIs: model.Asking}, out, "nothing has changed that a may know")
	people, err := s.People(context.Background(), a.ID, "", 10)
	require.NoError(t, err)
	require.Empty(t, people.Asked)
	waiting, err := s.Requests(context.Background(), b.ID, 10)
	require.NoError(t, err)
	require.Len(t, waiting, 1)
	require.True(t, waiting[0].Stranger && greeting.IsID(string(waiting[0].User)), waiting)
	require.Equal(t, store.Outcome{}, s.do(t, store.Greet, a.ID, b.ID), "once is enough")

	out = s.do(t, store.Accept, b.ID, a.ID)
	require.True(t, out.Became)
	for _, pair := range [][2]presence.UserID{{a.ID, b.ID}, {b.ID, a.ID}} {
		f := s.friend(t, pair[0], pair[1])
		require.Equal(t, model.Share{Mode: presence.Area}, f.Mine)
		require.Equal(t, model.Share{Mode: presence.Area}, f.Theirs)
	}
	apart, err := s.Apart(context.Background(), a.ID, now)
	require.NoError(t, err)
	require.Equal(t, []presence.UserID{b.ID}, apart, "friends are no strangers")

	c := s.user(t)
	s.do(t, store.Greet, a.ID, c.ID)
	out = s.do(t, store.Request, a.ID, c.ID)
	require.Equal(t, model.Asked, out.Is, "who asks c by name sees that, whoever they had greeted")
	require.False(t, out.Requested)
	s.do(t, store.Accept, c.ID, a.ID)
	require.Equal(t, model.Share{Mode: presence.Area}, s.friend(t, c.ID, a.ID).Mine, "c was asked by a stranger")
}

func testShun(t *testing.T, s *fixture) {
	a, b := s.user(t), s.user(t)
	require.Equal(t, store.Outcome{}, s.do(t, store.Shun, a.ID, b.ID), "nothing has changed that anybody may know")
	people, err := s.People(context.Background(), a.ID, "", 10)
	require.NoError(t, err)
	require.Empty(t, people.Blocked)
	for _, op := range []store.Op{store.Request, store.Greet, store.Block} {
		_, err = s.Do(context.Background(), op, b.ID, a.ID, now)
		require.ErrorIs(t, err, store.ErrNotFound)
	}
	apart := func(id presence.UserID, tick presence.Millis) int {
		all, err := s.Apart(context.Background(), id, tick)
		require.NoError(t, err)
		return len(all)
	}
	require.Equal(t, []int{1, 0, 1}, []int{apart(a.ID, now), apart(b.ID, now), apart(b.ID, now+1)}, "b sees it at the next tick only")
	require.Equal(t, model.Blocked, s.do(t, store.Block, a.ID, b.ID).Is, "who blocks b by name sees that")
	out := s.do(t, store.Shun, b.ID, a.ID)
	require.Equal(t, store.Outcome{BackWas: model.Blocked}, out, "b may block a too; to a it looks as if b were erased")
	require.Equal(t, 1, apart(b.ID, now))
	_, err = s.Do(context.Background(), store.Unblock, a.ID, b.ID, now)
	require.ErrorIs(t, err, store.ErrNotFound, "to a there is no b")
	s.do(t, store.Unblock, b.ID, a.ID)
	require.Equal(t, 0, apart(a.ID, now+1)+apart(b.ID, now+1), "both have ended it")
}

func testHiddenFromFormerFriend(t *testing.T, s *fixture) {
	for share, hidden := range map[model.Share]bool{
		{Mode: presence.None}:                 true,
		{Mode: presence.None, Until: now + 1}: true,
		{Mode: presence.None, Until: now}:     false,
		{Until: now, Then: presence.None}:     true,
		{Until: now + 1, Then: presence.None}: true,
		{Mode: presence.Area}:                 false,
	} {
		hider, viewer := s.user(t).ID, s.user(t).ID
		s.do(t, store.Befriend, hider, viewer)
		succeeds(t)(s.SetShare(t.Context(), hider, viewer, share.Mode, share.Until, &share.Then))
		s.do(t, store.Remove, viewer, hider)
		apart, err := s.Apart(t.Context(), viewer, now)
		require.NoError(t, err)
		require.Equal(t, hidden, len(apart) == 1 && apart[0] == hider, "%+v", share)
	}
}

func testLookFrom(t *testing.T, s *fixture) {
	u, other := s.user(t), s.user(t)
	cell := func(n int32) geo.Point { return geo.Point{Lat: 500_000_000 + n*100_000, Lng: 80_000_000} }
	for i, step := range []struct {
		cell int32
		sure bool
		day  int
		want int32 // 0 = refused
	}{
		{1, false, 100, 1}, // the first time there is nothing to compare with
		{2, false, 100, 0}, // one report says so
		{2, true, 100, 2},
		{3, true, 100, 3},
		{4, true, 100, 3}, // one too many
		{1, true, 100, 1}, // known today
		{4, true, 100, 1},
		{4, false, 101, 0}, // what was last yesterday counts
		{4, true, 101, 4},
	} {
		from, ok, err := s.LookFrom(context.Background(), store.Look{User: u.ID, From: cell(step.cell), Sure: step.sure, Day: step.day, Most: 3})
		require.NoError(t, err)
		require.Equal(t, step.want != 0, ok, "step %d", i)
		if ok {
			require.Equal(t, cell(step.want), from, "step %d", i)
		}
	}
	from, ok, err := s.LookFrom(context.Background(), store.Look{User: other.ID, From: cell(9), Day: 101, Most: 1})
	returns(t, cell(9))(from, err) // each has their own
	require.True(t, ok)

	_, _, err = s.LookFrom(context.Background(), store.Look{User: 1 << 40, From: cell(9), Day: 101, Most: 1})
	require.ErrorIs(t, err, store.ErrNotFound)
}

func testMeeting(t *testing.T, s *fixture) {
	u, kim := s.user(t), "Kim"
	m, err := s.Meeting(context.Background(), u.ID)
	require.NoError(t, err)
	require.Zero(t, m)
	m, err = s.OptIn(context.Background(), u.ID, store.OptIn{Until: now, Name: &kim})
	require.NoError(t, err)
	require.Equal(t, model.Meeting{Until: now, Name: kim}, m)
	m, err = s.OptIn(context.Background(), u.ID, store.OptIn{})
	require.NoError(t, err)
	require.Equal(t, model.Meeting{Name: kim}, m, "the name stays")
	again, err := s.Meeting(context.Background(), u.ID)
	require.NoError(t, err)
	require.Equal(t, m, again)
	_, err = s.OptIn(context.Background(), 1<<40, store.OptIn{Until: now})
	require.ErrorIs(t, err, store.ErrNotFound)
}

func testSecret(t *testing.T, s *fixture) {
	for _, fresh := range []string{"first", "second"} {
		secret, err := s.Secret(context.Background(), "strangers", []byte(fresh))
		require.NoError(t, err)
		require.Equal(t, "first", string(secret))
	}
}
