package storetest

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

var roomTests = []test{{"rooms", testRooms}, {"invites", testInvites}, {"revoke", testRevokeInvites}, {"invitees", testKickedInvitees}, {"visits", testVisits}, {"curbs", testCurbs}, {"limits", testRoomLimits}, {"attendance", testAttendance}, {"kept messages", testKeptMessages}, {"kept positions", testKeptPositions}}

func secret(s string) *store.Secret {
	sum := store.Secret(sha256.Sum256([]byte(s)))
	return &sum
}

// room makes one for an hour, with its owner in it.
func (s *fixture) room(t tb, owner presence.UserID, id presence.RoomID, open bool) model.Room {
	t.Helper()
	r, stay, err := s.CreateRoom(t.(*testing.T).Context(), store.NewRoom{ID: id, Name: "Ride", Owner: owner, Open: open, Capacity: 3, Until: now + 3_600_000, Here: true}, now)
	require.NoError(t, err)
	require.Equal(t, r.Key, stay.Room)
	return r
}

func testRooms(t *testing.T, s *fixture) {
	ctx := t.Context()
	ann, bob, eve := s.user(t), s.user(t), s.user(t)
	r := s.room(t, ann.ID, "r", true)
	_, _, err := s.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: bob.ID, Until: now + 1}, now)
	require.ErrorIs(t, err, store.ErrTaken)
	_, _, err = s.Join(ctx, "r", bob.ID, nil, now)
	require.NoError(t, err)
	name, until := "Walk", now+7_200_000
	for _, by := range []presence.UserID{bob.ID, eve.ID} {
		want := map[bool]error{true: store.ErrForbidden, false: store.ErrNotFound}[by == bob.ID]
		_, err = s.ChangeRoom(ctx, "r", by, store.RoomChange{Name: &name}, now)
		require.ErrorIs(t, err, want)
		_, err = s.CloseRoom(ctx, "r", by, now)
		require.ErrorIs(t, err, want)
	}
	changed, err := s.ChangeRoom(ctx, "r", ann.ID, store.RoomChange{Name: &name, Until: &until}, now)
	require.NoError(t, err)
	require.Greater(t, changed.Rev, r.Rev)
	pinned, err := s.SetSpot(ctx, "r", bob.ID, model.Spot{Key: "k", Name: "Here"}, false, now)
	require.NoError(t, err)
	require.Greater(t, pinned.Rev, changed.Rev)
	look, err := s.LookAtRoom(ctx, "r", bob.ID, now)
	require.NoError(t, err)
	require.Equal(t, store.RoomLook{Room: pinned, Owner: ann.Public, Role: presence.MemberRole, Peers: 2}, look)

	left, err := s.Leave(ctx, "r", ann.ID, now)
	require.NoError(t, err)
	require.Equal(t, bob.ID, left.Owner, "the member who has been there longest")
	require.Equal(t, pinned.Spots, left.Spots)
	own := func(id presence.UserID) int {
		all, err := s.ListRooms(ctx, id, "", 10, now)
		require.NoError(t, err)
		return len(all)
	}
	require.Equal(t, 0, own(ann.ID))
	left, err = s.Leave(ctx, "r", bob.ID, now)
	require.NoError(t, err)
	require.Equal(t, bob.ID, left.Owner, "nobody else could own it")
	require.Equal(t, 1, own(bob.ID), "so it counts, and can be closed")
	for by, want := range map[presence.UserID]bool{bob.ID: true, store.Operator: false} {
		look, err = s.LookAtRoom(ctx, "r", by, now)
		require.NoError(t, err)
		require.Equal(t, want, look.Left)
	}
	joined, _, err := s.Join(ctx, "r", eve.ID, nil, now)
	require.NoError(t, err)
	require.Equal(t, eve.ID, joined.Owner)
	require.Equal(t, 0, own(bob.ID))
	_, err = s.LookAtRoom(ctx, "r", store.Operator, until)
	require.ErrorIs(t, err, store.ErrNotFound, "its time is over")
	n, err := s.EndRooms(ctx, until, 10)
	require.NoError(t, err)
	require.Equal(t, 1, n)
	s.room(t, ann.ID, "r", true)
}

func testInvites(t *testing.T, s *fixture) {
	ctx := t.Context()
	ann, bob := s.user(t), s.user(t)
	s.room(t, ann.ID, "r", false)
	invite := func(secretly string, role presence.Role, uses int) {
		require.NoError(t, s.Invite(ctx, "r", ann.ID, store.Invite{Secret: *secret(secretly), Role: role, Uses: uses, Until: now + 1000}, now))
	}
	invite("member", presence.MemberRole, 1)
	_, _, err := s.Join(ctx, "r", bob.ID, nil, now)
	require.ErrorIs(t, err, store.ErrForbidden)
	_, _, err = s.Join(ctx, "r", bob.ID, secret("member"), now+1000)
	require.ErrorIs(t, err, store.ErrInvite, "it has ended")
	_, stay, err := s.Join(ctx, "r", bob.ID, secret("member"), now)
	require.NoError(t, err)
	require.Equal(t, presence.MemberRole, stay.Role)

	sam := store.NewGuest{Invite: *secret("guest"), Token: *secret("sam"), Public: "guest~sam", Name: "Sam"}
	_, err = s.GuestComes(ctx, sam, now)
	require.ErrorIs(t, err, store.ErrInvite)
	invite("guest", presence.GuestRole, 0)
	came, err := s.GuestComes(ctx, sam, now)
	require.NoError(t, err)
	require.True(t, came.User.Guest())
	back, err := s.GuestReturns(ctx, sam.Token, now)
	require.NoError(t, err)
	require.Equal(t, came.User, back.User)
	require.Greater(t, back.Visit, came.Visit)
	public, err := s.Guest(ctx, came.User)
	require.NoError(t, err)
	require.Equal(t, sam.Public, public)
	found, err := s.FindGuest(ctx, sam.Public)
	require.NoError(t, err)
	require.Equal(t, model.Stay{User: came.User, Room: came.Room, ID: "r"}, found)
	_, err = s.FindGuest(ctx, "guest~nobody")
	require.ErrorIs(t, err, store.ErrNotFound)

	for _, who := range []presence.PublicID{sam.Public, bob.Public} {
		invite("before "+string(who), presence.GuestRole, 0)
		_, err = s.Kick(ctx, "r", ann.ID, who, now)
		require.NoError(t, err)
		_, err = s.GuestComes(ctx, store.NewGuest{Invite: *secret("before " + string(who)), Token: *secret("x"), Public: "guest~x"}, now)
		require.ErrorIs(t, err, store.ErrInvite, "who was kicked may know any of them")
	}
	_, err = s.GuestReturns(ctx, sam.Token, now)
	require.ErrorIs(t, err, store.ErrNotFound)
	invite("again", presence.GuestRole, 0)
	_, _, err = s.Join(ctx, "r", bob.ID, secret("again"), now)
	require.NoError(t, err, "an invite that is made later")
}

func testRevokeInvites(t *testing.T, s *fixture) {
	revoker := s.Database
	ctx := t.Context()
	ann, bob, eve := s.user(t), s.user(t), s.user(t)
	join := func(room presence.RoomID, user presence.UserID, invite *store.Secret) error {
		_, _, err := s.Join(ctx, room, user, invite, now)
		return err
	}
	s.room(t, ann.ID, "r", true)
	s.room(t, ann.ID, "other", false)
	require.NoError(t, join("r", bob.ID, nil))
	require.NoError(t, s.Invite(ctx, "r", bob.ID, store.Invite{Secret: *secret("old")}, now))
	require.NoError(t, s.Invite(ctx, "other", ann.ID, store.Invite{Secret: *secret("other")}, now))

	require.ErrorIs(t, revoker.RevokeInvites(ctx, "r", bob.ID, now), store.ErrForbidden)
	require.ErrorIs(t, revoker.RevokeInvites(ctx, "r", eve.ID, now), store.ErrNotFound)
	require.NoError(t, revoker.RevokeInvites(ctx, "r", ann.ID, now))

	_, err := s.GuestComes(ctx, store.NewGuest{Invite: *secret("old"), Token: *secret("x"), Public: "guest~x"}, now)
	require.ErrorIs(t, err, store.ErrInvite)
	require.ErrorIs(t, join("r", eve.ID, secret("old")), store.ErrInvite)
	require.ErrorIs(t, join("r", eve.ID, nil), store.ErrForbidden, "the link revealed the id")
	require.NoError(t, join("r", bob.ID, nil), "members stay")
	require.NoError(t, join("other", eve.ID, secret("other")))
	require.NoError(t, s.Invite(ctx, "r", ann.ID, store.Invite{Secret: *secret("new")}, now))
	require.NoError(t, join("r", eve.ID, secret("new")))
}

func testVisits(t *testing.T, s *fixture) {
	ctx := t.Context()
	ann, bob := s.user(t), s.user(t)
	r := s.room(t, ann.ID, "r", true)
	_, first, err := s.Join(ctx, "r", bob.ID, nil, now)
	require.NoError(t, err)
	back, err := s.Back(ctx, bob.ID, now)
	require.NoError(t, err)
	require.Len(t, back, 1)
	require.Greater(t, back[0].Visit, first.Visit)
	present := func() int {
		look, err := s.LookAtRoom(ctx, "r", store.Operator, now)
		require.NoError(t, err)
		return look.Peers
	}
	require.NoError(t, s.Absent(ctx, r.Key, map[presence.UserID]uint64{bob.ID: first.Visit}))
	require.Equal(t, 2, present(), "that visit was over before")
	last, err := s.LastVisit(ctx)
	require.NoError(t, err)
	require.Equal(t, back[0].Visit, last)
	require.NoError(t, s.Absent(ctx, r.Key, map[presence.UserID]uint64{bob.ID: last}))
	require.Equal(t, 1, present())
	back, err = s.Back(ctx, bob.ID, now)
	require.NoError(t, err)
	require.Empty(t, back)
	_, _, err = s.Join(ctx, "r", bob.ID, nil, now)
	require.NoError(t, err)
	require.NoError(t, s.EndVisits(ctx, last))
	require.Equal(t, 1, present(), "of those who have not come again since")

	_, one, err := s.ServeRoom(ctx, r.Key, now)
	require.NoError(t, err)
	_, two, err := s.ServeRoom(ctx, r.Key, now)
	require.NoError(t, err)
	require.Greater(t, two, one)
	_, _, err = s.ServeRoom(ctx, r.Key+1, now)
	require.ErrorIs(t, err, store.ErrNotFound)
}

func testCurbs(t *testing.T, s *fixture) {
	ctx := t.Context()
	ann, bob, eve := s.user(t), s.user(t), s.user(t)
	r := s.room(t, ann.ID, "r", true)
	for _, id := range []presence.UserID{bob.ID, eve.ID} {
		_, _, err := s.Join(ctx, "r", id, nil, now)
		require.NoError(t, err)
	}
	s.do(t, store.Befriend, ann.ID, bob.ID)
	curbs := func(of presence.UserID) []model.Curb {
		all, err := s.Curbs(ctx, r.Key, of)
		require.NoError(t, err)
		return all
	}
	require.Empty(t, curbs(ann.ID), "friends who show each other all, and strangers")
	f, err := s.SetShare(ctx, ann.ID, bob.ID, presence.Area, 0, nil)
	require.NoError(t, err)
	less := model.Curb{From: ann.ID, To: bob.ID, Share: f.Mine}
	require.Equal(t, []model.Curb{less}, curbs(ann.ID))
	require.Equal(t, []model.Curb{less}, curbs(bob.ID))
	s.do(t, store.Remove, bob.ID, ann.ID)
	require.Equal(t, []model.Curb{less}, curbs(ann.ID), "bob does not see more by ending it")
	require.Equal(t, []model.Curb{less}, curbs(bob.ID))
	none := model.Share{Mode: presence.None}
	from, to := model.Curb{From: eve.ID, To: ann.ID, Share: none}, model.Curb{From: ann.ID, To: eve.ID, Share: none}
	s.do(t, store.Shun, eve.ID, ann.ID)
	require.Equal(t, []model.Curb{from}, curbs(eve.ID), "eve does not see who the stranger is")
	require.Contains(t, curbs(ann.ID), from)
	s.do(t, store.Block, eve.ID, ann.ID)
	require.ElementsMatch(t, []model.Curb{from, to}, curbs(eve.ID))
}

func testRoomLimits(t *testing.T, s *fixture) {
	ctx := t.Context()
	ann, bob := s.user(t), s.user(t)
	for i := range model.MaxRooms {
		s.room(t, ann.ID, presence.RoomID(fmt.Sprint("r", i)), true)
		_, _, err := s.Join(ctx, presence.RoomID(fmt.Sprint("r", i)), bob.ID, nil, now)
		require.NoError(t, err)
	}
	_, _, err := s.CreateRoom(ctx, store.NewRoom{ID: "more", Owner: ann.ID, Until: now + 1}, now)
	require.ErrorIs(t, err, store.ErrTooMany)
	s.room(t, s.user(t).ID, "other", true)
	_, _, err = s.Join(ctx, "other", bob.ID, nil, now)
	require.ErrorIs(t, err, store.ErrTooMany)
	_, _, err = s.Join(ctx, "r0", s.user(t).ID, nil, now)
	require.NoError(t, err)
	_, _, err = s.Join(ctx, "r0", s.user(t).ID, nil, now)
	require.ErrorIs(t, err, store.ErrFull)

	e, err := s.Erase(ctx, ann.ID)
	require.NoError(t, err)
	require.Len(t, e.Rooms, model.MaxRooms)
	for _, r := range e.Rooms {
		require.Equal(t, bob.ID, r.Owner)
	}
	e, err = s.Erase(ctx, bob.ID)
	require.NoError(t, err)
	for _, r := range e.Rooms {
		_, err := s.LookAtRoom(ctx, r.ID, store.Operator, now)
		require.Equal(t, r.Owner == 0, err != nil, "a room that nobody may own goes")
	}
}
