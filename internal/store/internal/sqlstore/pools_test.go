package sqlstore_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const hourMillis = presence.Millis(3_600_000)

func (c *cleanup) newUser(public presence.PublicID) presence.UserID {
	u, _, err := c.db.Ensure(c.t.Context(), public, 1)
	require.NoError(c.t, err)
	return u.ID
}

// optIn returns the pool that results. Each change is made in a tick of its own.
func (c *cleanup) optIn(id presence.UserID, now presence.Millis, change model.MeetingChange) string {
	m, err := c.db.OptIn(c.t.Context(), id, store.OptIn{MeetingChange: change, Now: now, Tick: now - 1})
	require.NoError(c.t, err)
	return m.Pool
}

// The statements set the columns that release 0.6 sets.
func TestLastPool_FollowsTheWritesOfTheLastRelease(t *testing.T) {
	const sweep = "until = 0, pool = '', chosen = 0"
	onBoth(t, func(t *testing.T, c *cleanup) {
		for i, v := range []struct {
			writes []string
			pool   string
			end    presence.Millis
		}{
			{[]string{sweep}, "fair", 5000},
			{[]string{"until = 0, pool = '', chosen = 2000", "until = 0, pool = '', chosen = 9000", sweep}, "fair", 2000},
			{[]string{"until = -7000, pool = 'club', chosen = 2000", sweep}, "club", 7000},
			{[]string{"until = 7000, pool = '', chosen = 2000", sweep}, "", 7000},
		} {
			for late, want := range []string{v.pool, ""} {
				id, now := c.newUser(presence.PublicID(fmt.Sprint("u", i, "-", late))), v.end+24*hourMillis-1+presence.Millis(late)
				c.exec(fmt.Sprintf(`INSERT INTO meeting ("user", until, name, pool, chosen) VALUES (%d, -5000, '', 'fair', 1000)`, uint64(id)))
				for _, set := range v.writes {
					c.exec(fmt.Sprintf(`UPDATE meeting SET %s WHERE "user" = %d`, set, uint64(id)))
				}
				require.Equal(t, want, c.optIn(id, now, model.MeetingChange{Until: now + 1}), v.writes)
			}
		}
	})
}

func TestLastPoolsAndProfiles_AreDeletedWhenTheyExpire(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, now := t.Context(), presence.Millis(time.Now().UnixMilli())
		for _, hours := range []presence.Millis{23, 25, 47, 49} {
			name, end := fmt.Sprint("h", int64(hours)), now-hours*hourMillis
			c.optIn(c.newUser(presence.PublicID(name)), end-1000, model.MeetingChange{Until: end, Pool: &name, Name: &name})
		}
		require.NoError(t, c.db.SweepListings(ctx, now, now))
		require.NoError(t, c.db.TrimChanges(ctx, time.Hour))
		require.Equal(t, []string{"h23"}, c.list("SELECT last_pool || pool FROM meeting WHERE last_pool || pool <> ''"))
		require.Equal(t, []string{"h23", "h25", "h47"}, c.list("SELECT name FROM former_profile WHERE name <> '' ORDER BY name"))
	})
}

func TestStrangerProfiles_AreInOrder(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, e := t.Context(), store.Encounter{User: c.newUser("ann"), Other: c.newUser("bob"), ID: "id", Now: 77}
		c.optIn(e.User, 11, model.MeetingChange{Until: 99})
		c.optIn(e.User, 51, model.MeetingChange{})
		for i, card := range []string{"a", "a", "b", "c"} {
			c.optIn(e.Other, presence.Millis(11+10*i), model.MeetingChange{Until: 99, Card: &card})
		}
		c.exec("UPDATE meeting SET looked = 0") // as the sweep does
		_, err := c.db.BlockStranger(ctx, e, "", nil)
		require.NoError(t, err)
		all, looked, blocked, err := c.db.(interface {
			StrangerProfiles(context.Context, store.Encounter) ([]model.Meeting, presence.Millis, presence.Millis, error)
		}).StrangerProfiles(ctx, e)
		require.NoError(t, err)
		require.Equal(t, []model.Meeting{{Until: 10, Pool: "\n"}, {Until: 30, Card: "a"}, {Until: 40, Card: "b"}, {Until: 99, Card: "c"}}, all)
		require.Equal(t, []presence.Millis{50, 77}, []presence.Millis{looked, blocked})
	})
}

func TestKick_KeepsMessagesAway(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, now, kept := t.Context(), presence.Millis(time.Now().UnixMilli()-1), c.db
		ann, bob, eve := c.newUser("ann"), c.newUser("bob"), c.newUser("eve")
		ok := func(results ...any) { t.Helper(); require.Nil(t, results[len(results)-1]) }
		room, _, err := c.db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: ann, Open: true, Capacity: 9, Until: now + hourMillis, Keep: true}, now)
		require.NoError(t, err)
		all := []*presence.RoomMessage{{N: 1, User: "ann", Author: ann}, {N: 2, User: "bob", Author: bob}, {N: 3, User: "guest~sam"}}
		ok(kept.SaveRoomMessages(ctx, room.Key, 0, all, 0))
		ok(c.db.Join(fence.New(time.Hour, time.Now).Command(ctx, 0, func() bool { return false }), "r", eve, nil, now))
		ok(c.db.Leave(ctx, "r", eve, now))
		for _, who := range []presence.PublicID{"bob", "eve", "guest~sam", "guest~invented"} {
			ok(c.db.Kick(ctx, "r", ann, who, now))
		}
		require.Equal(t, []int{1, 3}, []int{c.count("room_message"), c.count("kicked")})
		ok(kept.SaveRoomMessages(ctx, room.Key, 0, all, 0))
		require.Equal(t, 1, c.count("room_message"), "a late write")

		c.exec(fmt.Sprintf("INSERT INTO room_message VALUES (%d, 2, %d, 'bob', '', 1, NULL, NULL, NULL)", uint64(room.Key), uint64(bob)))
		stored, err := kept.RoomMessages(ctx, room.Key)
		require.NoError(t, err)
		require.Equal(t, all[:1], stored, "as a restore leaves it")
		ok(c.db.Invite(ctx, "r", ann, store.Invite{}, now))
		ok(c.db.Join(ctx, "r", bob, &store.Secret{}, now))
		require.Equal(t, 1, c.count("room_message"), "after a new invite")
	})
}

func TestListings_AreDeletedWhenNoTickNeedsThem(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		ctx, lingers, leaves := t.Context(), c.newUser("lingers"), c.newUser("leaves")
		c.optIn(lingers, 1001, model.MeetingChange{Until: 9000, Linger: new(true)})
		c.optIn(leaves, 1001, model.MeetingChange{Until: 9000})
		c.ok(c.db.SaveListings(ctx, []model.Listing{
			{User: lingers, Since: 2000, Cell: 1, Heard: 1500}, {User: leaves, Since: 2000, Cell: 2, Heard: 1500},
		}, nil))
		require.Equal(t, 2, c.count("listing"))
		c.ok(c.db.SweepListings(ctx, 5000, 6000))
		require.Equal(t, []int{1, 0}, []int{c.count("listing WHERE cell = 1"), c.count("listing WHERE cell = 2")})
		c.ok(c.db.SweepListings(ctx, 9000, 10_000))
		require.Zero(t, c.count("listing"))
	})
}
