package sqlstore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// ok fails the test if the last result of a call is an error.
func (c *cleanup) ok(results ...any) {
	c.t.Helper()
	require.Nil(c.t, results[len(results)-1])
}

func TestS10_ARemovalOutlastsItsChoice(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, ann, bob := t.Context(), c.newUser("ann"), c.newUser("bob")
		c.ok(c.db.Do(ctx, store.Befriend, ann, bob, 1))
		c.ok(c.db.Do(ctx, store.Remove, ann, bob, 1))
		c.exec(fmt.Sprint("UPDATE choice SET made = ", time.Now().Add(-721*time.Hour).UnixMicro()))
		c.ok(c.db.TrimChanges(ctx, time.Hour))
		require.Zero(t, c.count("choice"))
		require.ErrorIs(t, errorOf(c.db.Do(ctx, store.Befriend, ann, bob, 1)), store.ErrRemoved)
	})
}

// The plain statements are those of release 0.7, which does not record who created an invite.
func TestRoomInvites_OfAnEarlierReleaseEndWithAnyMember(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, owner := t.Context(), c.newUser("owner")
		for i, end := range []func(presence.UserID){
			func(id presence.UserID) {
				c.exec(fmt.Sprint(`UPDATE "user" SET lockouts = lockouts + 1 WHERE id = `, uint64(id)))
			},
			func(id presence.UserID) { c.ok(c.db.RevokeAll(ctx, id, 1, nil)) },
			func(id presence.UserID) { c.ok(c.db.Erase(ctx, id)) },
		} {
			name := fmt.Sprint("n", i)
			member, outsider := c.newUser(presence.PublicID(name)), c.newUser(presence.PublicID(name+"x"))
			room, _, err := c.db.CreateRoom(ctx, store.NewRoom{ID: presence.RoomID(name), Owner: owner, Open: true, Capacity: 9, Until: 99}, 1)
			require.NoError(t, err)
			c.ok(c.db.Join(ctx, room.ID, member, nil, 1))
			for n, by := range []presence.UserID{member, owner, store.Operator} {
				c.ok(c.db.Invite(ctx, room.ID, by, store.Invite{Secret: store.Secret{byte(i), byte(n)}, Uses: n + 1}, 1))
			}
			c.exec(fmt.Sprintf("INSERT INTO invite (room, secret, role, until, uses) VALUES (%d, '%s', 0, 99, 4)", uint64(room.Key), name))
			left := fmt.Sprintf("SELECT uses FROM invite WHERE room = %d ORDER BY uses", uint64(room.Key))
			end(outsider)
			require.Len(t, c.list(left), 4)
			end(member)
			require.Equal(t, []string{"2", "3"}, c.list(left))
		}
	})
}

func TestFinishRestore_EndsWhatMayHaveEnded(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, ann, now := t.Context(), c.newUser("ann"), presence.Millis(time.Now().UnixMilli())
		db := c.db.(interface {
			CreateLink(context.Context, presence.UserID, followlink.Link, presence.Millis) error
			Links(context.Context, presence.UserID, presence.Millis) ([]followlink.Link, error)
			FinishRestore(context.Context, presence.Millis) (ending.Report, error)
		})
		c.ok(db.CreateLink(ctx, ann, followlink.Link{ID: "a", Until: now + 9}, now))
		c.ok(c.db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: ann, Capacity: 9, Until: now + 9}, now))
		c.ok(c.db.Invite(ctx, "r", ann, store.Invite{}, now))
		c.ok(c.db.GuestComes(ctx, store.NewGuest{Public: "guest~a"}, now))
		c.ok(c.db.AddSignIn(ctx, ann, store.Secret{}, now+9))
		c.ok(c.db.AddPushSubscription(ctx, store.PushSubscription{ID: "a", User: ann}, now))
		c.exec("INSERT INTO unclaimed VALUES (1)")

		report, err := db.FinishRestore(ctx, now)
		require.NoError(t, err)
		require.Equal(t, ending.Report{Unverified: true, Links: 1, Invites: 2, Guests: 1, Unalerted: []presence.PublicID{"ann"}}, report)
		links, err := db.Links(ctx, ann, now)
		require.NoError(t, err)
		require.Empty(t, links)
		c.ok(c.db.EndRooms(ctx, now, 9))
		for table, want := range map[string]int{"room": 1, "stay": 1, "invite": 0, "guest": 0, "sign_in": 0, "unclaimed": 0, "push_subscription": 0} {
			require.Equal(t, want, c.count(table), table)
		}
	})
}
