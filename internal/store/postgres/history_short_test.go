package postgres

import (
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/s3test"
	"github.com/kith-nearby/kith/presence"
)

// requireShort checks which histories are whole, and that those equal the answers of Query.
func requireShort(t *testing.T, db *DB, q store.ShortQuery, whole ...bool) {
	t.Helper()
	histories, err := db.QueryShort(t.Context(), q)
	require.NoError(t, err)
	require.Len(t, histories, len(whole))
	for i, short := range histories {
		want := store.ShortHistory{Whole: whole[i]}
		if want.Whole {
			want.Rows = must(db.Query(t.Context(), store.HistoryQuery{User: q.Users[i], From: q.From, To: q.To, Limit: store.MaxPage})).Rows
		}
		require.Equal(t, want, short, "user %d", i)
	}
}

func TestQueryShortEqualsQueryInEachTier(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	db := withArchive(unconverted(t, pgtest.Empty(t)), s3test.New(t), time.Minute)
	w := newWalkers(t, db, 2)
	users := []presence.UserID{w.users[1], newUser(t, db, "idle"), w.users[0]}
	all := store.ShortQuery{Users: users, Limit: store.MaxPage}
	check := func() {
		t.Helper()
		requireShort(t, db, all, true, true, true)
		for _, r := range [][2]int{{14, 141}, {7, 8}, {50, 50}, {90, 20}} {
			requireShort(t, db, store.ShortQuery{Users: users, From: walk(r[0]).TS, To: walk(r[1]).TS, Limit: store.MaxPage}, true, true, true)
		}
	}
	w.addWith(db.appendOld, 60)
	check()
	w.add(60)
	w.add(5)
	check()
	require.NoError(t, db.PackHistory(ctx, true, silent))
	check()
	w.add(60) // with copies of packed fixes
	check()
	require.NoError(t, db.DeleteHistory(ctx, users[0], walk(30).TS, walk(40).TS))
	must(db.Prune(ctx, walk(10).TS, 1000))
	check()

	requireShort(t, db, store.ShortQuery{Users: users, Limit: 250}, true, true, false)
	requireShort(t, db, store.ShortQuery{Users: users, Limit: 100}, false)

	require.NoError(t, compact(ctx, db))
	w.add(200)
	requireShort(t, db, all, false, true, false)
	requireShort(t, db, store.ShortQuery{Users: users, From: walk(300).TS, Limit: store.MaxPage}, true, true, true)
}

func TestQueryShortHidesAUserWhoseRowsAreNotErasedYet(t *testing.T) {
	t.Parallel()
	db := open(t, pgtest.URL(t), Options{})
	w := newWalkers(t, db, 2)
	w.add(3)
	must(db.pool.Exec(`DELETE FROM "user" WHERE id = $1`, int64(w.users[0])))
	require.Empty(t, readAll(t, db, w.users[0]))
	requireShort(t, db, store.ShortQuery{Users: w.users, Limit: 100}, true, true)
}

func TestQueryShortSpansMorePartitionsThanOneWindow(t *testing.T) {
	t.Parallel()
	const days = 40
	db := withArchive(open(t, pgtest.URL(t), Options{}), s3test.New(t), time.Minute)
	users := newWalkers(t, db, 3).users
	for day := range days {
		now := time.UnixMilli(contractTime).AddDate(0, 0, day)
		db.history.now = func() time.Time { return now }
		var batches []*model.Batch
		for _, user := range users {
			batches = append(batches, &model.Batch{User: user, Fixes: []model.Fix{{TS: dayStart(dayOf(presence.Millis(now.UnixMilli())))}}})
		}
		require.NoError(t, db.Append(t.Context(), batches))
		require.NoError(t, db.PackHistory(t.Context(), true, silent))
	}
	require.GreaterOrEqual(t, (&walkers{db: db}).count("history_day"), days)
	requireShort(t, db, store.ShortQuery{Users: users, Limit: 3 * days}, true, true, true)
	requireShort(t, db, store.ShortQuery{Users: users, Limit: 3*days - 1}, true, true, false)

	for id := presence.UserID(1); len(users) < maxProbes/days+10; id++ {
		users = append(users, id)
	}
	histories := must(db.QueryShort(t.Context(), store.ShortQuery{Users: users, Limit: store.MaxPage}))
	require.LessOrEqual(t, len(histories), maxProbes/days+1)
}

func TestQueryShortSendsAsManyStatementsForManyUsersAsForOne(t *testing.T) {
	t.Parallel()
	var statements atomic.Int64
	db := open(t, pgtest.URL(t), Options{tracer: pgtest.Recorder(func(string) {
		if strings.Contains(string(debug.Stack()), ".QueryShort(") { // and not background work
			statements.Add(1)
		}
	})})
	w := newWalkers(t, db, 50)
	w.add(2)
	count := func(users int) int64 {
		statements.Store(0)
		requireShort(t, db, store.ShortQuery{Users: w.users[:users], Limit: 100}, slices.Repeat([]bool{true}, users)...)
		return statements.Load()
	}
	// A connection also reads its settings from time to time, which the least of several counts leaves out.
	one, many := min(count(1), count(1), count(1)), min(count(50), count(50), count(50))
	require.Positive(t, one)
	require.Equal(t, one, many)
}
