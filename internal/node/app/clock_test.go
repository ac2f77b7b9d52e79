package app

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// clockedStore has a clock of its own, as PostgreSQL does, and records the times that it is given.
type clockedStore struct {
	RoomStore
	times []presence.Millis
}

func (*clockedStore) Clock(context.Context) (presence.Millis, error) { return 1_000_000, nil }

func (s *clockedStore) DueRooms(_ context.Context, now, endsBy presence.Millis, _ model.RoomKey, _ int) ([]store.DueRoom, error) {
	s.times = []presence.Millis{now, endsBy}
	return nil, nil
}

func (s *clockedStore) ClaimEndedRoom(_ context.Context, _ string, endedBy, now, until presence.Millis) (roomactor.Ended, error) {
	s.times = []presence.Millis{endedBy, now, until}
	return roomactor.Ended{}, store.ErrNotFound
}

func TestRoomsAreWokenAndClaimedByTheClockOfTheDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		connect := func() (*Rooms, *clockedStore) {
			rooms, db := new(Rooms), new(clockedStore)
			rooms.Connect(new(host.Services), db, nil, time.Now, nil)
			return rooms, db
		}
		rooms, db := connect()
		require.ErrorIs(t, rooms.finishOne(t.Context(), "game"), store.ErrNotFound)
		require.Equal(t, []presence.Millis{995_000, 1_000_000, 1_060_000}, db.times)

		rooms, db = connect()
		_, err := rooms.wakeDue(t.Context(), 0)
		require.NoError(t, err)
		require.Equal(t, []presence.Millis{1_000_000, 1_005_000}, db.times)
	})
}
