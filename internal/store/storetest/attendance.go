package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testAttendance(t *testing.T, s *fixture) {
	db := s.Database
	ctx := t.Context()
	owner, bob, eve := s.user(t).ID, s.user(t).ID, s.user(t).ID
	r := s.room(t, owner, "r", true) // three seats
	_, tenure, err := s.ServeRoom(ctx, r.Key, now)
	require.NoError(t, err)
	_, stay, err := s.Join(ctx, "r", bob, nil, now)
	require.NoError(t, err)
	require.Equal(t, tenure, stay.Tenure)
	_, err = db.Admit(ctx, r.Key, eve, now)
	require.ErrorIs(t, err, store.ErrForbidden)
	_, err = db.Admit(ctx, r.Key+1, bob, now)
	require.ErrorIs(t, err, store.ErrNotFound)

	require.NoError(t, s.EndVisits(ctx, stay.Visit))
	occupied, err := db.OccupiedRooms(ctx)
	require.NoError(t, err)
	require.Empty(t, occupied)
	again, err := db.Admit(ctx, r.Key, bob, now)
	require.NoError(t, err)
	require.Equal(t, stay, again)
	roster, err := db.Roster(ctx, r.Key, now)
	require.NoError(t, err)
	require.Equal(t, store.Roster{Room: r, Tenure: tenure, Present: map[presence.UserID]uint64{bob: stay.Visit}}, roster)
	occupied, err = db.OccupiedRooms(ctx)
	require.NoError(t, err)
	require.Equal(t, map[model.RoomKey]presence.RoomID{r.Key: "r"}, occupied)

	// Two others take the seats that are not the owner's.
	require.NoError(t, s.EndVisits(ctx, stay.Visit))
	_, _, err = s.Join(ctx, "r", eve, nil, now)
	require.NoError(t, err)
	require.NoError(t, s.Invite(ctx, "r", owner, store.Invite{Secret: *secret("invite")}, now))
	guest, err := s.GuestComes(ctx, store.NewGuest{Invite: *secret("invite"), Token: *secret("token"), Public: "guest~sam", Name: "Sam"}, now)
	require.NoError(t, err)
	_, err = db.Admit(ctx, r.Key, bob, now)
	require.ErrorIs(t, err, store.ErrNoSeat)
	stays, err := db.Resume(ctx, bob, now)
	require.NoError(t, err)
	require.Empty(t, stays)
	stays, err = db.Resume(ctx, owner, now)
	require.NoError(t, err)
	require.Len(t, stays, 1)
	require.Greater(t, stays[0].Visit, guest.Visit)

	require.NoError(t, db.RenameGuest(ctx, guest.User, "Samira"))
	guest, err = s.GuestReturns(ctx, *secret("token"), now)
	require.NoError(t, err)
	require.Equal(t, "Samira", guest.Name)
}
