package sqlstore_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/visibility"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type invitingStore interface {
	cleanedStore
	store.KeptRooms
	store.Greetings
	SomeRoomMembers(ctx context.Context, key model.RoomKey, members, viewers []presence.UserID, now presence.Millis) ([]model.RoomMember, error)
}

// invitedRoom is a private room with keep. olga owns it, and the operator has invited kim and max.
type invitedRoom struct {
	*cleanup
	store          invitingStore
	key            model.RoomKey
	olga, kim, max presence.UserID
	now            presence.Millis
}

func newInvitedRoom(c *cleanup) *invitedRoom {
	r := &invitedRoom{cleanup: c, store: c.db.(invitingStore), now: second(0)}
	r.olga = r.user("olga")
	room, _, err := c.db.CreateRoom(c.t.Context(), store.NewRoom{ID: "r", Owner: r.olga, Capacity: 100, Until: second(3600), Here: true, Keep: true}, r.now)
	r.ok(err)
	r.key = room.Key
	r.kim, r.max = r.join("kim", r.invite(store.Operator)), r.join("max", r.invite(store.Operator))
	return r
}

func inInvitedRoom(t *testing.T, run func(*testing.T, *invitedRoom)) {
	onBoth(t, func(t *testing.T, c *cleanup) { run(t, newInvitedRoom(c)) })
}

func (r *invitedRoom) ok(results ...any) {
	r.t.Helper()
	require.Nil(r.t, results[len(results)-1])
}

func (r *invitedRoom) user(name presence.PublicID) presence.UserID {
	u, _, err := r.db.Ensure(r.t.Context(), name, 1)
	r.ok(err)
	return u.ID
}

func randomSecret() store.Secret { return sha256.Sum256([]byte(rand.Text())) }

func (r *invitedRoom) invite(by presence.UserID) *store.Secret {
	secret := randomSecret()
	r.ok(r.db.Invite(r.t.Context(), "r", by, store.Invite{Secret: secret, Role: presence.MemberRole}, r.now))
	return &secret
}

func (r *invitedRoom) join(name presence.PublicID, invite *store.Secret) presence.UserID {
	user := r.user(name)
	r.ok(r.db.Join(r.t.Context(), "r", user, invite, r.now))
	return user
}

func (r *invitedRoom) guest(invite *store.Secret) presence.UserID {
	s, err := r.db.GuestComes(r.t.Context(), store.NewGuest{Invite: *invite, Token: randomSecret(), Public: presence.PublicID(presence.GuestPrefix + rand.Text())}, r.now)
	r.ok(err)
	return s.User
}

func (r *invitedRoom) leave(user presence.UserID) { r.ok(r.db.Leave(r.t.Context(), "r", user, r.now)) }

func (r *invitedRoom) do(op store.Op, a, b presence.UserID) {
	r.t.Helper()
	r.now += 1000
	r.ok(r.db.Do(r.t.Context(), op, a, b, r.now))
}

// live returns what a viewer may see of a position of kim. The readings of both must agree.
func (r *invitedRoom) live(viewer presence.UserID, taken presence.Millis) presence.Mode {
	var limits [2][]model.Share
	for i, reader := range []presence.UserID{r.kim, viewer} {
		curbs, err := r.db.Curbs(r.t.Context(), r.key, reader)
		r.ok(err)
		for _, c := range curbs {
			if c.From == r.kim && c.To == viewer {
				limits[i] = append(limits[i], c.Share)
			}
		}
	}
	require.ElementsMatch(r.t, limits[0], limits[1])
	return visibility.Pair{Limits: limits[0]}.ModeOf(taken, r.now)
}

// save stores a position of kim as her actor does, with the latest revision.
func (r *invitedRoom) save(taken presence.Millis) {
	_, stay, err := r.db.Join(r.t.Context(), "r", r.kim, nil, r.now)
	r.ok(err)
	at := &presence.Position{At: geo.Point{Lat: 1, Lng: 2}, TS: taken}
	r.ok(r.store.SaveRoomPositions(r.t.Context(), []*model.KeptPosition{{Room: r.key, User: r.kim, Rev: stay.Visit, Taken: r.now, Exact: at}}))
}

// kept returns what a viewer may see of the stored position. If that is less, the viewer's entry must find it too.
func (r *invitedRoom) kept(viewer presence.UserID) presence.Mode {
	mode := func(all []model.RoomMember, err error) presence.Mode {
		r.ok(err)
		if i := slices.IndexFunc(all, func(m model.RoomMember) bool { return m.User == r.kim }); i >= 0 {
			require.NotNil(r.t, all[i].Exact)
			return all[i].Curbs[viewer]
		}
		return presence.Exact
	}
	listed := mode(r.store.RoomMembers(r.t.Context(), r.key, nil, r.now))
	require.Equal(r.t, listed, mode(r.store.SomeRoomMembers(r.t.Context(), r.key, nil, []presence.UserID{viewer}, r.now)))
	return listed
}

// sees checks a new position of kim, both live and stored.
func (r *invitedRoom) sees(want presence.Mode, viewers ...presence.UserID) {
	r.t.Helper()
	r.now += 1000
	r.save(r.now)
	for i, viewer := range viewers {
		require.Equal(r.t, want, r.live(viewer, r.now), "live, viewer %d", i)
		require.Equal(r.t, want, r.kept(viewer), "kept, viewer %d", i)
	}
}

func TestInviters_EachRestrictionIsInheritedAndOutlastsTheInviter(t *testing.T) {
	share := func(mode presence.Mode, until presence.Millis) func(*invitedRoom) {
		return func(r *invitedRoom) {
			r.do(store.Befriend, r.kim, r.max)
			r.ok(r.db.SetShare(r.t.Context(), r.kim, r.max, mode, until, new(presence.Exact)))
		}
	}
	for name, c := range map[string]struct {
		restrict func(*invitedRoom)
		want     presence.Mode
	}{
		"block":             {func(r *invitedRoom) { r.do(store.Block, r.kim, r.max) }, presence.None},
		"block of stranger": {func(r *invitedRoom) { r.do(store.Shun, r.kim, r.max) }, presence.None},
		"his block":         {func(r *invitedRoom) { r.do(store.Block, r.max, r.kim) }, presence.Exact},
		"none":              {share(presence.None, 0), presence.None},
		"timed area":        {share(presence.Area, second(600)), presence.Area},
		"former friend":     {func(r *invitedRoom) { share(presence.Area, 0)(r); r.do(store.Remove, r.max, r.kim) }, presence.Area},
	} {
		t.Run(name, func(t *testing.T) {
			inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
				ben := r.join("ben", r.invite(r.max))
				c.restrict(r)
				sam, second := r.guest(r.invite(r.max)), r.guest(r.invite(ben))
				r.sees(c.want, ben, sam, second)
				r.sees(presence.Exact, r.olga, r.guest(r.invite(r.olga)), r.guest(r.invite(store.Operator)))
				r.leave(r.max)
				r.ok(r.db.Erase(t.Context(), ben))
				r.sees(c.want, sam, second)
				r.ok(r.db.Erase(t.Context(), r.max))
				r.sees(c.want, sam, second)
				r.user("max")
				r.sees(c.want, sam, second)
			})
		})
	}
}

func TestInviters_OnlyAnotherWayInEndsTheChain(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		r.do(store.Block, r.kim, r.max)
		his := r.invite(r.max)
		r.leave(r.max)
		ben := r.join("ben", his)
		r.join("ben", r.invite(r.olga)) // a peer uses no invite
		r.sees(presence.None, ben)

		own := r.invite(ben)
		r.leave(ben)
		r.sees(presence.None, r.guest(own))
		r.sees(presence.None, r.join("ben", own))

		cyd := r.join("cyd", own)
		r.leave(ben)
		r.sees(presence.None, r.join("ben", r.invite(cyd)), cyd)

		r.leave(ben)
		r.sees(presence.Exact, r.join("ben", r.invite(r.olga)))
		r.sees(presence.None, cyd)
	})
}

func TestInviters_AnOwnerWhoLeavesKeepsThem(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		r.do(store.Block, r.kim, r.max)
		ben := r.join("ben", r.invite(r.max))
		r.leave(r.kim)
		guestRole := randomSecret()
		r.ok(r.db.Invite(t.Context(), "r", r.olga, store.Invite{Secret: guestRole}, r.now))
		r.join("kim", &guestRole)
		for _, user := range []presence.UserID{r.max, r.olga, ben} {
			r.leave(user)
		}
		r.sees(presence.None, r.guest(r.invite(ben)), r.join("ben", nil))
	})
}

func TestInviters_HerOwnInvitesAndFriendsAreExempt(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		r.leave(r.kim)
		r.join("kim", r.invite(r.max))
		r.do(store.Block, r.kim, r.max)
		lea := r.join("lea", r.invite(r.kim))
		r.sees(presence.Exact, r.kim, lea, r.guest(r.invite(lea)))

		fay := r.join("fay", r.invite(r.max))
		r.sees(presence.None, fay)
		r.do(store.Befriend, r.kim, fay)
		require.Equal(t, presence.None, r.kept(fay), "it was stored before the friendship")
		r.sees(presence.Exact, fay)
		r.sees(presence.None, r.guest(r.invite(fay)))
		r.do(store.Remove, fay, r.kim)
		r.sees(presence.None, fay)

		r.leave(r.max)
		r.join("max", r.invite(r.kim))
		r.sees(presence.None, r.guest(r.invite(r.max)))
	})
}

func TestInviters_AnEndedRestrictionAppliesToItsTime(t *testing.T) {
	erase := func(r *invitedRoom) { r.ok(r.db.Erase(r.t.Context(), r.max)) }
	lift := func(r *invitedRoom) {
		r.now += 1000
		blocks, err := r.store.StrangerBlocks(r.t.Context(), r.kim)
		r.ok(err)
		r.ok(r.store.LiftBlock(r.t.Context(), r.kim, blocks[0].ID, r.now))
	}
	for name, steps := range map[string][]func(*invitedRoom){
		"lifted":                       {lift},
		"lifted and erased":            {lift, erase},
		"erased and lifted":            {erase, lift},
		"lifted, erased and come back": {lift, erase, func(r *invitedRoom) { r.user("max") }},
	} {
		for _, afterwards := range []presence.Mode{presence.Exact, presence.Area} {
			t.Run(fmt.Sprint(name, " to ", afterwards), func(t *testing.T) {
				inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
					r.do(store.Befriend, r.kim, r.max)
					r.ok(r.db.SetShare(t.Context(), r.kim, r.max, afterwards, 0, nil))
					sam := r.guest(r.invite(r.max))
					r.ok(r.store.BlockStranger(t.Context(), store.Encounter{User: r.kim, Other: r.max, ID: "stranger", Now: r.now}, "", nil))
					r.sees(presence.None, sam)
					restricted := r.now
					for _, step := range steps {
						step(r)
					}
					require.Equal(t, presence.None, r.live(sam, restricted))
					require.Equal(t, presence.None, r.kept(sam))
					r.now += presence.AreaTick // the time of an area is rounded down
					r.sees(afterwards, sam)
				})
			})
		}
	}
}

// Her actor has no record of that block, so it stores its position again.
func TestInviters_APositionFromTheBlockOfAnErasedUserIsNotKept(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		sam := r.guest(r.invite(r.max))
		r.do(store.Block, r.kim, r.max)
		restricted := r.now
		r.do(store.Unblock, r.kim, r.max)
		r.ok(r.db.Erase(t.Context(), r.max))
		r.now += 1000
		r.save(restricted)
		require.Equal(t, presence.None, r.kept(sam))
	})
}

func TestInviters_HerBlockIsLoggedAlsoIfHeHasBlockedHer(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		r.do(store.Block, r.max, r.kim)
		before, err := r.db.LastChange(t.Context())
		r.ok(err)
		r.do(store.Shun, r.kim, r.max)
		entries, _, err := r.db.Changes(t.Context(), before)
		r.ok(err)
		require.Len(t, entries, 1)
		require.True(t, slices.ContainsFunc(entries[0].Changes, func(c store.Change) bool { return c.Withdrawal != nil && c.Withdrawal.User == r.kim }))
	})
}

func TestInviters_AChainIsBounded(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		r.do(store.Block, r.kim, r.max)
		early, last := r.invite(r.join("ben", r.invite(r.olga))), r.max
		for i := range 15 {
			last = r.join(presence.PublicID(fmt.Sprint("link", i)), r.invite(last))
		}
		r.leave(r.user("ben"))
		ben := r.join("ben", r.invite(last))
		r.sees(presence.None, ben)
		require.ErrorIs(t, r.db.Invite(t.Context(), "r", ben, store.Invite{Secret: randomSecret()}, r.now), store.ErrForbidden)
		_, _, err := r.db.Join(t.Context(), "r", r.user("cyd"), early, r.now)
		require.ErrorIs(t, err, store.ErrInvite)
	})
}

func TestInviters_RowsEndWithTheStayOrTheRoom(t *testing.T) {
	inInvitedRoom(t, func(t *testing.T, r *invitedRoom) {
		sam, ben := r.guest(r.invite(r.max)), r.join("ben", r.invite(r.max))
		r.guest(r.invite(ben))
		r.leave(sam)
		r.ok(r.db.Erase(t.Context(), ben))
		require.Equal(t, 2, r.count("stay_inviter"))
		r.ok(r.db.CloseRoom(t.Context(), "r", r.olga, r.now))
		require.Zero(t, r.count("stay_inviter"))
	})
}
