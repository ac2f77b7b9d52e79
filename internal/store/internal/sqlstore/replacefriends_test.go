package sqlstore_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/internal/testkit/sqlmeter"
	"github.com/kith-nearby/kith/presence"
)

func TestReplaceFriends_VerifiesTheListThatFriendsReturns(t *testing.T) {
	onBoth(t, func(t *testing.T, c *cleanup) {
		u := c.chooser()
		require.NoError(t, errorOf(c.db.SetShare(t.Context(), u.me, u.friend, presence.Area, second(9), nil)))
		me, err := c.db.UserByID(t.Context(), u.me)
		require.NoError(t, err)
		read, err := c.db.Friends(t.Context(), u.me)
		require.NoError(t, err)
		var verified map[presence.PublicID]*model.Friendship
		ctx := fence.Require(t.Context(), func(friends map[presence.PublicID]*model.Friendship) bool {
			verified = friends
			return false
		})
		require.ErrorIs(t, errorOf(c.db.ReplaceFriends(ctx, me.Public, nil)), fence.ErrOutdated)
		require.Len(t, verified, 1)
		require.Equal(t, read.Friends[0].Mine, verified[read.Friends[0].Public].Mine)
		require.Equal(t, 2, c.count("friendship"))
	})
}

// openWithStars opens a SQLite store with the user "me", and some users who have n other friends each.
func openWithStars(t *testing.T, file string, stars []presence.PublicID, n int) *sqlite.DB {
	db, err := sqlite.Open(t.Context(), file, sqlite.Options{Synchronous: "NORMAL"})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	_, _, err = db.Ensure(t.Context(), "me", 1)
	require.NoError(t, err)
	_, err = db.ImportFriends(t.Context(), func(yield func(store.Pair, error) bool) {
		for i := range n * len(stars) {
			if !yield(store.Pair{A: stars[i/n], B: presence.PublicID(fmt.Sprint("fan", i%n))}, nil) {
				return
			}
		}
	}, 1, nil)
	require.NoError(t, err)
	return db
}

func TestReplaceFriends_CountsTheFriendsOfFriendsBeforeItsTransaction(t *testing.T) {
	stars := []presence.PublicID{"ann", "bob", "cyd"}
	stepsOfWriter := func(friends int) int64 {
		file := sqlitetest.File(t)
		meter := sqlmeter.Watch(t, file)
		db := openWithStars(t, file, stars, friends)
		var before int64
		ctx := fence.Require(t.Context(), func(map[presence.PublicID]*model.Friendship) bool { // it runs in the transaction
			before = meter.Steps.Load()
			return true
		})
		r, err := db.ReplaceFriends(ctx, "me", stars)
		require.NoError(t, err)
		require.Equal(t, len(stars), r.Added)
		return meter.Steps.Load() - before
	}
	require.Less(t, stepsOfWriter(4000), 2*stepsOfWriter(400))
}

func TestReplaceFriends_SkipsAUserWhoReachesTheLimitAfterTheCount(t *testing.T) {
	file, stars := sqlitetest.File(t), []presence.PublicID{"ann"}
	var duringCount atomic.Pointer[func()]
	sqlmeter.Record(t, file, func(statement string) {
		if strings.Contains(statement, "count(*) FROM friendship") {
			if interfere := duringCount.Swap(nil); interfere != nil {
				(*interfere)()
			}
		}
	})
	db := openWithStars(t, file, stars, store.MaxFriends-1)
	_, _, err := db.Ensure(t.Context(), "rival", 1)
	require.NoError(t, err)
	var rival store.Replacement
	duringCount.Store(new(func() { rival, _ = db.ReplaceFriends(t.Context(), "rival", stars) }))

	r, err := db.ReplaceFriends(t.Context(), "me", stars)
	require.NoError(t, err)
	require.Equal(t, 1, rival.Added)
	require.Equal(t, stars, r.Skipped)
}
