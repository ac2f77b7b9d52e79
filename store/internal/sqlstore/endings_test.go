package sqlstore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// ok fails the test if the last result of a call is an error.
func (c *cleanup) ok(results ...any) {
	c.t.Helper()
	require.Nil(c.t, results[len(results)-1])
}

func TestImport_SkipsRecentRemovals(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, ann := t.Context(), c.newUser("ann")
		others := []presence.PublicID{"removed", "removing", "separated", "unblocked", "earlier", "expired", "unlisted", "friend"}
		ids := map[presence.PublicID]presence.UserID{}
		for _, name := range others {
			ids[name] = c.newUser(name)
		}
		importAll := func(ctx context.Context) int {
			stats, err := c.db.ImportFriends(ctx, func(yield func(store.Pair, error) bool) {
				for i := 0; i < len(others) && yield(store.Pair{A: "ann", B: others[i]}, nil); i++ {
				}
			}, 1, nil)
			require.NoError(t, err)
			return stats.Friends
		}
		importAll(ctx)
		c.ok(c.db.Do(ctx, store.Remove, ann, ids["removed"], 1))
		c.ok(c.db.Do(ctx, store.Remove, ids["removing"], ann, 1))
		c.ok(c.db.Do(ctx, store.Request, ann, ids["removing"], 1))
		c.ok(c.db.Do(ctx, store.Block, ann, ids["unblocked"], 1))
		c.ok(c.db.Do(ctx, store.Unblock, ann, ids["unblocked"], 1))
		for _, name := range []presence.PublicID{"separated", "earlier", "expired"} {
			c.ok(c.db.Do(ctx, store.Separate, ann, ids[name], 1))
		}
		c.ok(c.db.(store.FriendSync).ReplaceFriends(ctx, "ann", []presence.PublicID{"friend"}))
		c.exec(fmt.Sprintf("UPDATE choice SET subject = 'friend %d ' WHERE subject = 'ended %[1]d'", uint64(ids["earlier"]))) // as release 0.7 records it
		c.exec(fmt.Sprintf("UPDATE choice SET made = %d WHERE other = %d", time.Now().Add(-721*time.Hour).UnixMicro(), uint64(ids["expired"])))

		var skipped int
		require.Equal(t, 1, importAll(ending.SkipRemoved(ctx, &skipped)))
		require.Equal(t, 6, skipped)
		require.Equal(t, 6, importAll(ctx))

		const records = "choice WHERE subject LIKE 'ended %'"
		require.Equal(t, 6, c.count(records))
		c.ok(c.db.TrimChanges(ctx, time.Hour))
		require.Equal(t, 5, c.count(records))
		c.ok(c.db.Erase(ctx, ann))
		require.Zero(t, c.count(records))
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
			func(id presence.UserID) { c.ok(c.db.(memberInvites).RevokeAllKeys(ctx, id, nil)) },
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
		c.ok(c.db.(store.Push).AddPushSubscription(ctx, store.PushSubscription{ID: "a", User: ann}, now))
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
