package storetest

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var userTests = []test{
	{"S1_IDsAreNeverGivenTwice", testIDs},
	{"EnsureCreatesOnce", testEnsure},
	{"EnsureTakesAwkwardNames", testNames},
	{"EnsureAtTheSameTimeCreatesOne", testEnsureTogether},
	{"S3_SetAllRaisesAllRev", testSetAll},
	{"RestrictAllRevealsNoMore", testRestrictAll},
	{"UnknownUsersAreNotFound", testUnknown},
	{"Cards", testCards},
	{"WhoSeesTheName", testViewers},
}

func testIDs(t *testing.T, s *fixture) {
	ctx := context.Background()
	var last presence.UserID
	for range 5 {
		u := s.user(t)
		require.Greater(t, u.ID, last)
		last = u.ID
		_, err := s.Erase(ctx, u.ID)
		require.NoError(t, err)
		again := s.create(t, u.Public, now)
		require.Greater(t, again.ID, last, "the same name after an erase is another user")
		last = again.ID
	}
}

func testEnsure(t *testing.T, s *fixture) {
	ctx := context.Background()
	u := s.create(t, "ann", now)
	require.NotZero(t, u.ID)
	require.Equal(t, store.User{ID: u.ID, Public: "ann", Created: now}, u)
	again, created, err := s.Ensure(ctx, "ann", now+5)
	require.NoError(t, err)
	require.False(t, created)
	require.Equal(t, u, again)
	require.NotEqual(t, u.ID, s.create(t, "Ann", now).ID, "ids tell upper from lower case")
	returns(t, u)(s.User(ctx, "ann"))
	returns(t, u)(s.UserByID(ctx, u.ID))
}

func testNames(t *testing.T, s *fixture) {
	ctx := context.Background()
	for _, name := range []presence.PublicID{
		"0", "-", "a.b_c~d@e-f", "null", "00", "1e3", "DROP-TABLE", "auth0|5f7c", "anna+1@example.com", "o'neil", "'='='", "a:b=c",
		presence.PublicID(strings.Repeat("'", presence.MaxPublicID)),
	} {
		u := s.create(t, name, now)
		returns(t, u)(s.User(ctx, name))
	}
	for _, name := range []presence.PublicID{"", "a b", "ä", "a\x00", `a"b`, "guest~a", "s~a", presence.PublicID(strings.Repeat("x", presence.MaxPublicID+1))} {
		_, _, err := s.Ensure(ctx, name, now)
		require.ErrorIs(t, err, presence.ErrPublicID)
	}
}

func testEnsureTogether(t *testing.T, s *fixture) {
	var all sync.WaitGroup
	var mu sync.Mutex
	ids, created := map[presence.UserID]bool{}, 0
	for range 16 {
		all.Go(func() {
			u, fresh, err := s.Ensure(context.Background(), "everybody", now)
			mu.Lock()
			defer mu.Unlock()
			ids[u.ID] = err == nil
			if fresh {
				created++
			}
		})
	}
	all.Wait()
	require.Len(t, ids, 1)
	require.NotContains(t, ids, presence.UserID(0))
	require.Equal(t, 1, created)
}

func testSetAll(t *testing.T, s *fixture) {
	ctx := context.Background()
	u := s.user(t)
	set := func(mode presence.Mode, until presence.Millis) store.User {
		got, err := s.SetAll(ctx, u.ID, mode, until, nil)
		require.NoError(t, err)
		stored, err := s.UserByID(ctx, u.ID)
		require.NoError(t, err)
		require.Equal(t, got, stored)
		return got
	}
	ghost := set(presence.None, now+1000)
	require.Equal(t, model.Share{Mode: presence.None, Until: now + 1000, Then: presence.Exact}, ghost.All)
	require.Greater(t, ghost.AllRev, u.AllRev)
	require.Equal(t, ghost, set(presence.None, now+1000), "nothing changed")
	area := set(presence.Area, 0)
	require.Equal(t, model.Share{Mode: presence.Area}, area.All)
	require.Greater(t, area.AllRev, ghost.AllRev)
	until := set(presence.None, now+2000)
	require.Equal(t, presence.Area, until.All.Then)
}

func testUnknown(t *testing.T, s *fixture) {
	ctx := context.Background()
	u := s.user(t)
	_, err := s.User(ctx, "nobody")
	require.ErrorIs(t, err, store.ErrNotFound)
	for _, id := range []presence.UserID{0, u.ID + 1, 1 << 63, 1<<64 - 1} {
		_, err = s.UserByID(ctx, id)
		require.ErrorIs(t, err, store.ErrNotFound)
		_, err = s.SetAll(ctx, id, presence.None, 0, nil)
		require.ErrorIs(t, err, store.ErrNotFound)
		_, err = s.Friends(ctx, id)
		require.ErrorIs(t, err, store.ErrNotFound)
		_, err = s.Erase(ctx, id)
		require.ErrorIs(t, err, store.ErrNotFound)
		_, err = s.SetShare(ctx, u.ID, id, presence.None, 0, nil)
		require.ErrorIs(t, err, store.ErrNotFound)
		for op := store.Request; op <= store.Befriend; op++ {
			_, err = s.Do(ctx, op, u.ID, id, now)
			require.ErrorIs(t, err, store.ErrNotFound)
			_, err = s.Do(ctx, op, id, u.ID, now)
			require.ErrorIs(t, err, store.ErrNotFound)
			_, err = s.Do(ctx, op, id, id, now)
			require.ErrorIs(t, err, store.ErrSelf)
		}
	}
}

func testRestrictAll(t *testing.T, s *fixture) {
	const exact, area, none = presence.Exact, presence.Area, presence.None
	ctx, u := t.Context(), s.user(t)
	var stored model.Share
	for i, step := range []struct {
		share   model.Share
		refused bool
	}{
		{model.Share{}, false},
		{model.Share{Mode: none, Until: now, Then: exact}, false},
		{model.Share{Mode: none, Until: now - 1, Then: exact}, true},
		{model.Share{Mode: area}, true},
		{model.Share{Mode: none, Until: now, Then: area}, false},
		{model.Share{Mode: none, Until: now + 1, Then: exact}, true},
		{model.Share{Mode: none, Then: area}, false},
		{model.Share{Mode: none, Then: area}, false},
		{model.Share{}, true},
	} {
		_, err := s.RestrictAll(ctx, u.ID, step.share.Mode, step.share.Until, &step.share.Then)
		if step.refused {
			require.ErrorIs(t, err, fence.ErrReveals, i)
		} else {
			require.NoError(t, err, i)
			stored = step.share
		}
		u, err = s.UserByID(ctx, u.ID)
		require.NoError(t, err)
		require.Equal(t, stored, u.All, i)
	}
	u, err := s.RestrictAll(ctx, u.ID, none, 0, new(exact))
	require.NoError(t, err)
	require.Equal(t, stored, u.All, "the end of the hide still leads to an area")
	_, err = s.RestrictAll(ctx, u.ID+1, none, 0, nil)
	require.ErrorIs(t, err, store.ErrNotFound)
}
