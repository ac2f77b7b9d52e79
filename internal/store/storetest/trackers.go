package storetest

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testTrackers(t *testing.T, s *fixture) {
	ctx := context.Background()
	var all []store.Tracker
	for i := range presence.Millis(3) {
		all = append(all, store.Tracker{User: s.user(t).ID, Device: "phone", TS: 10 + i, Heard: 100 + i, Rests: 90, Every: 7})
	}
	nobody := store.Tracker{User: all[2].User + 1, Device: "phone", Heard: 500}
	require.NoError(t, s.SaveTrackers(ctx, append([]store.Tracker{nobody}, all...)))
	got := func(since presence.Millis, after presence.UserID, limit int) []store.Tracker {
		t.Helper()
		list, err := s.Trackers(ctx, since, after, limit)
		require.NoError(t, err)
		return list
	}
	require.Equal(t, all, got(0, 0, 10))
	require.Equal(t, all[1:], got(100, 0, 10))
	require.Equal(t, all[1:2], got(0, all[0].User, 1))

	late, later := all[0], store.Tracker{User: all[0].User, Device: "watch", TS: 200, Heard: 201}
	late.Heard, late.TS = 99, 1
	require.NoError(t, s.SaveTrackers(ctx, []store.Tracker{later, late}))
	require.Equal(t, later, got(0, 0, 1)[0], "the last report counts")
	_, err := s.Erase(ctx, all[0].User)
	require.NoError(t, err)
	require.NoError(t, s.SaveTrackers(ctx, []store.Tracker{{User: all[0].User, Device: "watch", Heard: 300}}))
	require.Equal(t, all[1:], got(0, 0, 10), "S6")
}

func testTrackerHomes(t *testing.T, s *fixture, db store.Database) {
	ctx, homes := t.Context(), db.(trackerhome.Store)
	const first, second = store.Home(-1 << 63), store.Home(1<<63 - 1)
	var all []store.Tracker
	for range 8 {
		all = append(all, store.Tracker{User: s.user(t).ID, Device: "phone", Heard: 100, Home: first, Session: 5})
	}
	slices.SortFunc(all, func(a, b store.Tracker) int { return trackerhome.Slot(a.User) - trackerhome.Slot(b.User) })
	require.NoError(t, db.SaveTrackers(ctx, all))
	whole := trackerhome.Range{Home: first, To: trackerhome.Slots}
	returns(t, all)(homes.TrackersIn(ctx, whole, 10))
	returns(t, all[:3])(homes.TrackersIn(ctx, whole, 3))
	part := trackerhome.Range{Home: first, From: trackerhome.Slot(all[2].User), To: trackerhome.Slot(all[6].User)}
	returns(t, all[2:6])(homes.TrackersIn(ctx, part, 10))
	part.After = all[2].User
	returns(t, all[3:6])(homes.TrackersIn(ctx, part, 10))

	require.NoError(t, homes.MoveTrackers(ctx, []trackerhome.Move{
		{User: all[0].User, Home: second, Session: 6},
		{User: all[1].User, Home: second, Session: 5},
		{User: all[2].User, Home: second, Session: 4}, // overtaken
		{User: s.user(t).ID, Home: 7, Session: 9},     // has no tracker
	}))
	returns(t, []store.Home{first, second})(homes.HomesOfTrackers(ctx))
	returns(t, all[2:])(homes.TrackersIn(ctx, whole, 10))

	all[0].Heard = 101 // the former home writes a report late
	all[2].Heard, all[2].Home, all[2].Session = 101, second, 8
	require.NoError(t, db.SaveTrackers(ctx, all[:3]))
	all[0].Home, all[0].Session, all[1].Home = second, 6, second
	whole.Home = second
	returns(t, all[:3])(homes.TrackersIn(ctx, whole, 10))
}

func testPublicIDs(t *testing.T, s *fixture, db store.Database) {
	type namer interface {
		PublicIDs(context.Context, []presence.UserID) ([]presence.PublicID, error)
	}
	a, b := s.user(t), s.user(t)
	returns(t, []presence.PublicID{b.Public, "", a.Public})(db.(namer).PublicIDs(t.Context(), []presence.UserID{b.ID, 1 << 40, a.ID}))
}
