package storetest

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/revision"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testLogins(t *testing.T, s *fixture, db store.Database) {
	ctx, me := t.Context(), s.user(t)
	friends := []store.User{s.user(t), s.user(t), s.user(t), s.user(t)}
	l, err := db.Login(ctx, me.ID)
	require.NoError(t, err)
	require.Equal(t, store.Login{Reading: store.Reading{User: me, AsOf: l.AsOf}}, l)

	for _, i := range []int{2, 0, 3, 1} { // not in order of id
		s.do(t, store.Befriend, me.ID, friends[i].ID)
	}
	succeeds(t)(db.Erase(ctx, friends[3].ID))
	succeeds(t)(db.SetShare(ctx, me.ID, friends[2].ID, presence.Area, now, new(presence.None)))
	succeeds(t)(db.SetShare(ctx, friends[0].ID, me.ID, presence.None, 0, nil))
	want := store.Login{Places: []model.Place{place(1, -2), place(-3, 4)}, Lead: "state"}
	for i, p := range want.Places {
		require.NoError(t, db.SavePlace(ctx, me.ID, i, p))
	}
	require.NoError(t, db.SaveLeads(ctx, []store.Lead{{User: me.ID, Saved: 1, State: want.Lead}}))
	want.Meeting, err = db.OptIn(ctx, me.ID, store.OptIn{Until: now, Name: new("Ann")})
	require.NoError(t, err)
	want.User, err = db.SetAll(ctx, me.ID, presence.Area, 0, nil)
	require.NoError(t, err)
	reading, err := db.Friends(ctx, me.ID)
	require.NoError(t, err)
	require.GreaterOrEqual(t, reading.AsOf, want.User.AllRev)
	want.AsOf = reading.AsOf
	for _, f := range friends[:3] {
		want.Friends = append(want.Friends, s.friend(t, me.ID, f.ID))
	}
	returns(t, want)(db.Login(ctx, me.ID))

	returns(t, store.Arrival{User: want.User})(db.Arrival(ctx, me.ID))
	s.do(t, store.Request, s.user(t).ID, me.ID)
	returns(t, store.Arrival{User: want.User, Asked: true})(db.Arrival(ctx, me.ID))

	_, err = db.Login(ctx, friends[3].ID)
	require.ErrorIs(t, err, store.ErrNotFound)
	_, _, err = db.LoginWithWatchlist(ctx, friends[3].ID)
	require.ErrorIs(t, err, store.ErrNotFound)
	checkLoginWithWatchlist(t, s, db, want)
}

// checkLoginWithWatchlist compares the combined read with the separate ones.
func checkLoginWithWatchlist(t *testing.T, s *fixture, db store.Database, before store.Login) {
	ctx, me, logins := t.Context(), before.User.ID, db
	l, w, err := logins.LoginWithWatchlist(ctx, me)
	require.NoError(t, err)
	require.Equal(t, before.Friends, l.Friends)
	require.Nil(t, w)

	_, _, err = db.PutGeofence(ctx, me, model.Geofence{ID: "home", Radius: 100}, &model.Fence{}, now)
	require.NoError(t, err)
	require.NoError(t, db.Choose(ctx, me, model.AlertChoice{Friend: before.Friends[1].Public, Near: true}))
	newest := s.do(t, store.Befriend, me, s.user(t).ID).A
	l, w, err = logins.LoginWithWatchlist(ctx, me)
	require.NoError(t, err)
	returns(t, l)(db.Login(ctx, me))
	returns(t, w)(db.Watchlist(ctx, me))
	require.Len(t, w.Fences, 1)
	require.Len(t, w.Near, 1)
	require.Equal(t, l.AsOf, w.AsOf)
	require.Equal(t, revision.Shares(newest.Rev, 0, w.AsOf), w.Widened)

	nameless, watchlist, err := db.LoginWithoutNames(ctx, me)
	require.NoError(t, err)
	require.Len(t, nameless.Friends, len(l.Friends))
	for i := range nameless.Friends {
		nameless.Friends[i].Public = l.Friends[i].Public
	}
	require.Equal(t, l, nameless)
	require.Equal(t, w, watchlist)
}

// A store may send concurrent reads together.
func testConcurrentLookups(t *testing.T, s *fixture, db store.Database) {
	users := []store.User{s.user(t), s.user(t), s.user(t)}
	var calls sync.WaitGroup
	for i := range 200 {
		calls.Go(func() {
			if i%4 == 3 {
				_, err := db.User(t.Context(), "nobody")
				assert.ErrorIs(t, err, store.ErrNotFound)
				return
			}
			got, err := db.UserByID(t.Context(), users[i%4].ID)
			assert.NoError(t, err)
			assert.Equal(t, users[i%4], got)
		})
	}
	calls.Wait()
}
