package sqlstore_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

type loginStore interface {
	store.Database
	store.Logins
	store.Arrivals
	store.Geofences
	store.AlertChoices
	LoginWithoutNames(context.Context, presence.UserID) (store.Login, *model.Watchlist, error)
	HoldCalls(string) (func() int, func(context.Context) error)
}

// distinctUsers creates users that differ in every part of a login. The result also has
// one of them twice, and one that does not exist.
func (c *cleanup) distinctUsers() (all []store.User) {
	t, ctx, db := c.t, c.t.Context(), c.db.(loginStore)
	for i, public := range []presence.PublicID{"ann", "NULL", "o'b", "1", "Ann", "a|b", "bob", "cy"} {
		u, _, err := db.Ensure(ctx, public, 1)
		require.NoError(t, err)
		for n := range i % 3 {
			require.NoError(t, db.SavePlace(ctx, u.ID, n, model.Place{Days: 1, Last: 1}))
			_, _, err = db.PutGeofence(ctx, u.ID, model.Geofence{ID: model.PlaceID(fmt.Sprint("p", i, "-", 9-n)), Radius: 100}, &model.Fence{}, 1)
			require.NoError(t, err)
		}
		for _, friend := range all[i/2:] {
			require.NoError(t, errorOf(db.Do(ctx, store.Befriend, u.ID, friend.ID, 1)))
			require.NoError(t, db.Choose(ctx, u.ID, model.AlertChoice{Friend: friend.Public, Near: true}))
		}
		all = append(all, u)
	}
	c.exec(`UPDATE place SET lat = "user", lng = number; UPDATE "user" SET name = 'name ' || id;
		INSERT INTO kept ("user", friend, mode, until, then_mode) SELECT id, 1, 2, id, 0 FROM "user" WHERE id > 4`)
	return append(all, all[2], store.User{ID: 999, Public: "\x00\",\"ann\\"})
}

// inOneBatch queues n calls, and returns the functions that send them and that wait for them.
func (c *cleanup) inOneBatch(queue string, n int, call func(int)) (send func(context.Context) error, wait func()) {
	queued, send := c.db.(loginStore).HoldCalls(queue)
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() { call(i) })
	}
	require.Eventually(c.t, func() bool { return queued() >= n }, time.Minute, time.Millisecond)
	return send, calls.Wait
}

func results(all ...any) []any { return all }

func TestSharedReadsEqualSeparateOnes(t *testing.T) {
	onDrivers(t, []string{"sqlite", "pgx", "pooled"}, func(t *testing.T, c *cleanup) {
		ctx, db, users := t.Context(), c.db.(loginStore), c.distinctUsers()
		reads := map[string][]func(store.User) []any{
			"logins": {
				func(u store.User) []any { return results(db.Login(ctx, u.ID)) },
				func(u store.User) []any { return results(db.LoginWithoutNames(ctx, u.ID)) },
			},
			"lookups": {
				func(u store.User) []any { return results(db.User(ctx, u.Public)) },
				func(u store.User) []any { return results(db.Arrival(ctx, u.ID)) },
				func(u store.User) []any { return results(db.Places(ctx, u.ID)) },
				func(u store.User) []any { return results(db.Cards(ctx, []presence.PublicID{u.Public, "absent"})) },
			},
		}
		compare := func(sender context.Context, queue, meanwhile string) error {
			read := func(i int) []any { return reads[queue][i/len(users)](users[i%len(users)]) }
			got := make([][]any, len(users)*len(reads[queue]))
			send, wait := c.inOneBatch(queue, len(got), func(i int) { got[i] = read(i) })
			c.exec(meanwhile)
			err := send(sender)
			wait()
			for i := range got {
				require.Equal(t, read(i), got[i], "%s, call %d", queue, i)
			}
			return err
		}
		cancelled, cancel := context.WithCancel(ctx)
		cancel()
		for queue := range reads {
			require.NoError(t, compare(ctx, queue, "UPDATE place SET lng = lng + 1"))
			require.Error(t, compare(cancelled, queue, "UPDATE place SET lng = lng + 1"))
			require.Error(t, compare(ctx, queue, `UPDATE place SET lng = 1e12 WHERE "user" = 5`), "one user's row cannot be read")
			c.exec("UPDATE place SET lng = number")
		}
	})
}

func TestSharedSessionNumbersSkipALockedUser(t *testing.T) {
	onDrivers(t, []string{"pgx", "pooled"}, func(t *testing.T, c *cleanup) {
		ctx, users := t.Context(), c.distinctUsers()
		holder, err := c.sql.BeginTx(ctx, nil)
		require.NoError(t, err)
		defer func() { _ = holder.Rollback() }()
		require.NoError(t, errorOf(holder.Exec(`SELECT FROM "user" WHERE id = $1 FOR UPDATE`, users[0].ID)))
		least := func(i int) model.Session { return model.Session(users[i].ID) << 40 }
		got, returned := make([]model.Session, len(users)), make(chan int, len(users))
		send, wait := c.inOneBatch("sessions", len(users), func(i int) {
			var err error
			got[i], err = c.db.NextSession(ctx, users[i].ID, least(i))
			assert.Equal(t, pick(i == len(users)-1, store.ErrNotFound, nil), err)
			returned <- i
		})
		require.NoError(t, send(ctx))
		for range users[1:] {
			require.NotZero(t, <-returned)
		}
		require.NoError(t, holder.Rollback())
		wait()
		for _, i := range []int{0, 1, 3, 4, 5, 6, 7} {
			require.Equal(t, least(i), got[i])
		}
		require.ElementsMatch(t, []model.Session{least(2), least(2) + store.SessionStep}, []model.Session{got[2], got[8]})
		require.Equal(t, 3, c.count(`(SELECT DISTINCT xmin::text FROM "user") commits`), "the batch, the locked user and the repeated one")
	})
}

func TestLoginReadsFriendsAtTheLimitsOfPacking(t *testing.T) {
	onDrivers(t, []string{"sqlite"}, func(t *testing.T, c *cleanup) {
		want := []model.Friendship{{Friend: 2}, {Friend: 3, Rev: 1 << 36}, {Friend: 1<<27 - 1, Rev: 1<<36 - 1}, {Friend: 1 << 27, Rev: 5}}
		c.exec("INSERT INTO user (id, public, created) VALUES (1, 'ann', 1)")
		for _, f := range want {
			c.exec(fmt.Sprintf("INSERT INTO friendship (user, friend, rev) VALUES (1, %d, %d)", f.Friend, f.Rev))
		}
		l, _, err := c.db.(loginStore).LoginWithoutNames(t.Context(), 1)
		require.NoError(t, err)
		require.Equal(t, want, l.Friends)
	})
}
