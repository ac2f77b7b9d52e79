package storetest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type restrictionEnds interface {
	LastRestrictionEnd(ctx context.Context, user presence.UserID, now presence.Millis) (presence.Millis, error)
	RestrictionEnds(ctx context.Context, viewer presence.UserID, friends []presence.PublicID, now presence.Millis) (map[presence.PublicID]presence.Millis, error)
}

func testRestrictionEnds(t *testing.T, s *fixture) {
	db, ok := s.Database.(restrictionEnds)
	if !ok {
		t.Skip("the store does not record the ends of restrictions")
	}
	ann, bob, cat := s.user(t), s.user(t), s.user(t)
	s.do(t, store.Befriend, ann.ID, bob.ID)
	s.do(t, store.Befriend, ann.ID, cat.ID)
	end := func(viewer store.User, at presence.Millis) presence.Millis {
		ends, err := db.RestrictionEnds(t.Context(), viewer.ID, []presence.PublicID{ann.Public}, at)
		require.NoError(t, err)
		return ends[ann.Public]
	}

	require.Zero(t, end(bob, now))
	for _, op := range []store.Op{store.Block, store.Unblock, store.Befriend} {
		s.do(t, op, ann.ID, bob.ID)
	}
	require.Equal(t, now, end(bob, now+1000))
	require.Zero(t, end(cat, now+1000), "the restriction was toward bob")

	_, err := s.SetShare(t.Context(), ann.ID, bob.ID, presence.Area, now+5000, new(presence.Exact))
	require.NoError(t, err)
	require.Zero(t, end(bob, now+4000), "a restriction is in force")
	require.Equal(t, now+5000, end(bob, now+6000), "the timed share has ended")

	for at, want := range map[presence.Millis]presence.Millis{now + 4000: now, now + 6000: now + 5000} {
		last, err := db.LastRestrictionEnd(t.Context(), ann.ID, at)
		require.NoError(t, err)
		require.Equal(t, want, last)
	}
}

type sides interface {
	store.Geofences
	SidesOf(ctx context.Context, users []presence.PublicID) ([]store.Visit, error)
}

func testSidesOf(t *testing.T, s *fixture) {
	db, ok := s.Database.(sides)
	if !ok {
		t.Skip("the store has no places")
	}
	ann := s.user(t)
	for id, side := range map[model.PlaceID]*model.Fence{"home": {Side: model.Outside, TS: now - 1000}, "work": {}} {
		_, _, err := db.PutGeofence(t.Context(), ann.ID, model.Geofence{ID: id, Radius: 100}, side, now)
		require.NoError(t, err)
	}
	all, err := db.SidesOf(t.Context(), []presence.PublicID{ann.Public})
	require.NoError(t, err)
	require.Len(t, all, 2)
	require.Equal(t, now-1000, all[0].Since)
	require.Zero(t, all[1].Since, "no fix has decided it")
}
