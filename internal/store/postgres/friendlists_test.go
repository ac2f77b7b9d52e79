package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/pressly/goose/v3"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// wrongLists counts, in one snapshot, the users whose list (%s) differs from the table, and the wrong rows of sos_friend.
const wrongLists = `SELECT (SELECT count(*) FROM "user" u WHERE %s IS DISTINCT FROM
		(SELECT coalesce(string_agg(entry, ',' ORDER BY friend), '') FROM friendship f, friend_entry(u.id, friend) entry WHERE f."user" = u.id))
	+ (SELECT count(*) FROM sos_friend FULL JOIN (SELECT friend AS "user", "user" AS caller FROM sos JOIN friendship USING ("user")) want USING ("user", caller)
		WHERE sos_friend IS NULL OR want IS NULL)`

// awaitLists waits until no change is pending, and requires that the stored lists equal the table.
func awaitLists(t *testing.T, db *DB) {
	t.Helper()
	r := rivals{dbs: [2]*DB{db}}
	require.Eventually(t, func() bool {
		return r.count("(SELECT FROM friend_pending UNION ALL SELECT FROM counter WHERE name = 'unlisted') work") == 0
	}, time.Minute, 20*time.Millisecond)
	var wrong int
	require.NoError(t, db.pool.QueryRow(fmt.Sprintf(wrongLists, `coalesce((SELECT entries FROM friend_list WHERE "user" = u.id), '')`)).Scan(&wrong))
	require.Zero(t, wrong)
	require.Zero(t, r.count(`friend_list l WHERE friends <> (SELECT count(*) FROM friendship WHERE "user" = l."user")`))
}

// randomChange makes one change among a dozen users. It may be refused, or fail in a crash.
func randomChange(ctx context.Context, db *DB, random *rand.Rand) {
	name := func() presence.PublicID { return presence.PublicID(fmt.Sprint("u", random.IntN(12))) }
	a, _, _ := db.Ensure(ctx, name(), now)
	b, _, _ := db.Ensure(ctx, name(), now)
	switch n := random.IntN(40); {
	case n == 0:
		_, _ = db.Erase(ctx, a.ID)
	case n < 5:
		_, _ = db.ImportFriends(ctx, func(yield func(store.Pair, error) bool) {
			for i := 0; i < 6 && yield(store.Pair{A: name(), B: name()}, nil); i++ {
			}
		}, now, nil)
	case n < 10:
		_, _ = db.SetSOS(ctx, &model.Observation{Kind: model.SOSAlert, User: a.ID, On: n < 8}, store.AlertRules{Now: now})
	case n < 20:
		_ = db.Seen(ctx, []store.Sighting{{User: a.ID, At: presence.Millis(random.IntN(1000))}})
		_, _ = db.SetShare(ctx, a.ID, b.ID, presence.Mode(random.IntN(3)), 0, nil)
	default:
		_, _ = db.Do(ending.Restore(ctx), [...]store.Op{store.Befriend, store.Befriend, store.Remove, store.Block, store.Unblock, store.Unblock}[random.IntN(6)], a.ID, b.ID, now)
	}
}

func TestG11_ListsEqualTheTable(t *testing.T) {
	t.Parallel()
	address := pgtest.URL(t)
	checker, victim := open(t, address, Options{}), open(t, address, Options{})
	ctx, stop := context.WithCancel(t.Context())
	var writers, folders sync.WaitGroup
	defer folders.Wait()
	defer writers.Wait()
	defer stop()
	for i, db := range []*DB{checker, victim, victim} {
		writers.Go(func() {
			for n, random := 0, rand.New(rand.NewPCG(1, uint64(i))); n < 120 && ctx.Err() == nil; n++ {
				randomChange(ctx, db, random)
				if users, _, _ := db.pendingLists(ctx, 0); n%2 == 0 {
					_ = db.foldLists(ctx, users[len(users)/2:])
				}
			}
		})
	}
	folders.Go(func() {
		writers.Wait()
		stop()
	})
	for round := 0; ctx.Err() == nil; round++ {
		var wrong int
		require.NoError(t, checker.pool.QueryRow(fmt.Sprintf(wrongLists, "friend_entries(u.id)")).Scan(&wrong))
		require.Zero(t, wrong, "round %d", round)
		if round%8 == 0 { // a crash in the middle of a transaction
			must(checker.pool.Exec(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = $1 AND xact_start IS NOT NULL LIMIT 1`, victim.applicationName()))
		}
	}
	awaitLists(t, checker)
	r := rivals{dbs: [2]*DB{checker}}
	require.NotZero(t, r.count("friendship WHERE mode <> 0"))
	for i := range 12 {
		u := newUser(t, checker, fmt.Sprint("u", i))
		friends := must(checker.Friends(t.Context(), u)).Friends
		require.Len(t, friends, r.count(`friendship WHERE "user" = $1`, u))
		for _, f := range friends {
			require.Equal(t, must(checker.Friend(t.Context(), u, f.Friend)), f)
		}
	}
}

func TestG11_AnUpgradeBuildsTheLists(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Empty(t)
	p := must(goose.NewProvider(goose.DialectPostgres, must(sql.Open("pgx", address)), must(fs.Sub(migrations, "migrations")), goose.WithTableName("kith_version")))
	must(p.UpTo(ctx, 10))
	require.NoError(t, p.Close())
	pgtest.Exec(t, address, `INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(1, 300) n;
		INSERT INTO friendship ("user", friend, rev) SELECT a.id, b.id, 1 FROM "user" a JOIN "user" b ON abs(a.id - b.id) IN (1, 2);
		INSERT INTO sos VALUES (5, 1, '', '', '{}')`)

	db := open(t, address, Options{})
	require.Len(t, must(db.Friends(ctx, 3)).Friends, 4)
	require.True(t, must(db.Arrival(ctx, 3)).SOS)
	require.False(t, must(db.Arrival(ctx, 2)).SOS)
	awaitLists(t, db)
}

// The friends are read before the lock is taken, so the arrival must notice what has changed since.
func TestAnArrivalIsNotToldToAFriendWhoWasBlockedWhileItWaited(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{})
	cy, ann, bob := newUser(t, db, "cy"), newUser(t, db, "ann"), newUser(t, db, "bob") // the arrival locks cy first
	must(db.Do(ctx, store.Befriend, ann, bob, now))
	must(db.Do(ctx, store.Befriend, ann, cy, now))
	require.NoError(t, db.Choose(ctx, cy, model.AlertChoice{Friend: "ann", Places: true}))
	_, _, err := db.PutGeofence(ctx, ann, model.Geofence{ID: "home", Radius: 100}, &model.Fence{}, now)
	require.NoError(t, err)
	awaitLists(t, db)
	rev := must(db.Watchlist(ctx, ann)).Fences[0].Rev
	arrival := &model.Observation{Kind: model.PlaceAlert, User: ann, Place: "home", Rev: rev, On: true, TS: now, Shares: model.ShareRev(rev), Everywhere: true}

	holder := connect(t, address, "BEGIN;"+db.lockSQL(exclusive, sqlstore.FirstUser+int(cy))) // the store would evict one of its own connections
	done := make(chan error, 1)
	go func() { done <- db.Observe(ctx, []*model.Observation{arrival}, store.AlertRules{Now: now}) }()
	r := rivals{dbs: [2]*DB{db}}
	require.Eventually(t, func() bool {
		return r.count("pg_locks l JOIN pg_database d ON d.oid = l.database WHERE datname = current_database() AND NOT granted AND classid = $1 AND objid = $2", db.schema, sqlstore.FirstUser+int(cy)) > 0
	}, time.Minute, 5*time.Millisecond)
	must(db.Do(ctx, store.Block, ann, bob, now))
	require.NoError(t, db.foldLists(ctx, []int64{int64(ann)}))
	must(holder.Exec(ctx, "ROLLBACK"))
	require.NoError(t, <-done)
	require.Equal(t, 1, r.count("crossing WHERE viewers = $1", fmt.Sprintf(",%d,", cy)))
}

func TestTheLimitOfFriendsCountsPendingChangesExactly(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{})
	hub := newUser(t, db, "hub")
	connect(t, address, "BEGIN;"+db.lockSQL(exclusive, eraseKey)) // keeps the changes pending
	pgtest.Exec(t, address, fmt.Sprintf(`WITH made AS (INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(3, %[2]d) n RETURNING id)
		INSERT INTO friendship ("user", friend, rev) SELECT %[1]d, id, 1 FROM made`, hub, store.MaxFriends))
	pgtest.Exec(t, address, fmt.Sprintf(`DELETE FROM friend_pending WHERE "user" = %[1]d;
		INSERT INTO friend_list VALUES (%[1]d, 0, repeat('a 1 1,', %[2]d) || 'a 1 1')`, hub, store.MaxFriends-3))

	ann := newUser(t, db, "ann")
	must(db.Do(ctx, store.Befriend, hub, ann, now))
	must(db.SetShare(ctx, hub, ann, presence.Area, 0, nil)) // pending, but no new friend
	require.True(t, must(db.Do(ctx, store.Befriend, newUser(t, db, "bob"), hub, now)).Became)
	for _, op := range []store.Op{store.Befriend, store.Request} {
		_, err := db.Do(ctx, op, hub, newUser(t, db, "cy"), now)
		require.ErrorIs(t, err, store.ErrTooMany)
	}
}

// Other writes wait for these rows, because so many friends need the accounts lock.
func TestEndingManyFriendshipsNotesEachOncePerList(t *testing.T) {
	t.Parallel()
	const friends = 520
	for name, end := range map[string]func(*DB, presence.UserID) error{
		"list":    func(db *DB, _ presence.UserID) error { return errOf(db.ReplaceFriends(t.Context(), "hub", nil)) },
		"erasure": func(db *DB, hub presence.UserID) error { return errOf(db.Erase(t.Context(), hub)) },
	} {
		address := pgtest.URL(t)
		db := openChecked(t, address)
		hub := newUser(t, db, "hub")
		pgtest.Exec(t, address, fmt.Sprintf(`INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(1, %d) n;
			INSERT INTO friendship ("user", friend, rev, mode, their_mode)
			SELECT 1, id, 1, 0, 2 FROM "user" WHERE id > 1 UNION ALL SELECT id, 1, 1, 2, 0 FROM "user" WHERE id > 1`, friends))
		const noted = "SELECT pg_sequence_last_value(pg_get_serial_sequence('friend_pending', 'version')::regclass)"
		before := number(t, address, noted)
		require.NoError(t, end(db, hub), name)
		require.Equal(t, 2*friends, number(t, address, noted)-before, name)
		require.Zero(t, number(t, address, "SELECT count(*) FROM friendship"), name)
		require.Equal(t, friends, number(t, address, "SELECT count(*) FROM (SELECT mode FROM kept UNION ALL SELECT mode FROM barred) s WHERE mode = 2"), name)
	}
}

// A long list counts the friends of new friends before it waits for the accounts lock.
func TestALongListSkipsAUserWhoReachesTheLimitWhileItWaits(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{Timeout: time.Minute})
	hub, last := newUser(t, db, "hub"), newUser(t, db, "last")
	newUser(t, db, "ann")
	pgtest.Exec(t, address, fmt.Sprintf(`WITH made AS (INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(2, %[2]d) n RETURNING id)
		INSERT INTO friendship ("user", friend, rev) SELECT %[1]d, id, 1 FROM made UNION ALL SELECT id, %[1]d, 1 FROM made`, hub, store.MaxFriends))
	names := []presence.PublicID{"hub"}
	for i := range 600 {
		names = append(names, presence.PublicID(fmt.Sprint("u", i+2)))
	}
	holder := connect(t, address, "BEGIN;"+db.lockSQL(exclusive, accountsKey))
	var r store.Replacement
	replaced := inBackground(func() (err error) {
		r, err = db.ReplaceFriends(ctx, "ann", names)
		return err
	})
	awaitBlocked(t, db, "advisory", 1)
	must(holder.Exec(ctx, fmt.Sprintf(`INSERT INTO friendship ("user", friend, rev) VALUES (%[1]d, %[2]d, 1), (%[2]d, %[1]d, 1);
		UPDATE counter SET value = value + 1 WHERE name = 'rev'; COMMIT`, hub, last)))
	require.NoError(t, <-replaced)
	require.Equal(t, []presence.PublicID{"hub"}, r.Skipped)
	require.Equal(t, 600, r.Added)
}
