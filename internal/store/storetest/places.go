package storetest

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var placeTests = []test{
	{"AreKeptByIndex", testPlaces},
	{"S6_EndWithTheUser", testPlacesErased},
}

func place(lat, lng int32) model.Place {
	return model.Place{At: geo.Point{Lat: lat, Lng: lng}, Cell: geo.Point{Lat: lat + 1000, Lng: lng}, Days: 3, Last: 20_000}
}

func (s *fixture) places(t tb, id presence.UserID) []model.Place {
	t.Helper()
	all, err := s.Places(context.Background(), id)
	require.NoError(t, err)
	return all
}

func testPlaces(t *testing.T, s *fixture) {
	ctx := context.Background()
	me, other := s.user(t), s.user(t)
	require.Empty(t, s.places(t, me.ID))
	var want []model.Place
	for i := range model.MaxPlaces {
		want = append(want, place(int32(-i), -1_800_000_000))
		require.NoError(t, s.SavePlace(ctx, me.ID, i, want[i]))
	}
	require.Equal(t, want, s.places(t, me.ID))
	want[3] = place(900_000_000, 7)
	require.NoError(t, s.SavePlace(ctx, me.ID, 3, want[3]))
	require.Equal(t, want, s.places(t, me.ID))
	require.Empty(t, s.places(t, other.ID))
	for _, index := range []int{-1, model.MaxPlaces} {
		require.Error(t, s.SavePlace(ctx, me.ID, index, want[0]))
	}
	require.Equal(t, want, s.places(t, me.ID))
}

func testPlacesErased(t *testing.T, s *fixture) {
	ctx := context.Background()
	me, other := s.user(t), s.user(t)
	for _, u := range []store.User{me, other} {
		require.NoError(t, s.SavePlace(ctx, u.ID, 0, place(1, 2)))
	}
	_, err := s.Erase(ctx, me.ID)
	require.NoError(t, err)
	require.Empty(t, s.places(t, me.ID))
	require.ErrorIs(t, s.SavePlace(ctx, me.ID, 0, place(1, 2)), store.ErrNotFound, "what comes late brings nothing back")
	require.Empty(t, s.places(t, me.ID))
	require.Len(t, s.places(t, other.ID), 1)
}
