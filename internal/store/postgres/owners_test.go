package postgres

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// forgetful is a backend that does not lock one of the owners of each write.
type forgetful struct {
	backend
	index int
}

func (f forgetful) Write(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	w.Owners, w.TryOwners = slices.Delete(slices.Concat(w.Owners, w.TryOwners), f.index, f.index+1), nil
	return f.backend.Write(ctx, w, do)
}

func TestAWriteWithTooFewOwnersFails(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := openChecked(t, address)
	ann, bob := newUser(t, db, "ann"), newUser(t, db, "bob")
	_, _, err := db.CreateRoom(ctx, store.NewRoom{ID: "r", Owner: ann, Open: true, Capacity: 9, Until: now + 1}, now)
	require.NoError(t, err)
	without := func(index int) *sqlstore.DB { return sqlstore.New(forgetful{backend{db}, index}, dialect) }

	require.ErrorContains(t, errOf(without(1).Do(ctx, store.Block, ann, bob, now)), "INSERT on blocked lacks the lock: user 2")
	require.ErrorContains(t, errOf(without(0).SetAll(ctx, ann, presence.None, 0, nil)), "UPDATE on user lacks the lock: user 1")
	require.ErrorContains(t, without(0).SavePlace(ctx, ann, 0, model.Place{}), "INSERT on place lacks the lock: user 1")
	_, _, err = without(0).Ensure(ctx, "cy", now)
	require.ErrorContains(t, err, "INSERT on user lacks the lock: name")
	for index, lock := range []string{"user 2", "room 1"} {
		_, _, err = without(index).Join(ctx, "r", bob, nil, now)
		require.ErrorContains(t, err, "INSERT on stay lacks the lock: "+lock)
	}
	require.ErrorContains(t, errOf(without(0).HideIn(ctx, "r", ann, true, now)), "UPDATE on stay lacks the lock: user 1")

	for _, c := range []struct {
		lock               sqlstore.Lock
		statement, missing string
	}{
		{sqlstore.Owners, "UPDATE counter SET value = value + 1 WHERE name = 'rev'", "turn"},
		{sqlstore.Owners, "INSERT INTO change_log (revoked) SELECT CAST(reserve_revs(1) AS text)", "turn"},
		{sqlstore.Owners, "UPDATE user SET seen = 1 WHERE id = 1", "user 1"},
		{sqlstore.OneRow, "UPDATE user SET seen = 1, name = 'Ann' WHERE id = 1", "shared accounts, user 1"},
	} {
		err := backend{db}.Write(ctx, sqlstore.Write{Lock: c.lock}, func(ctx context.Context, tx sqlstore.Tx) error {
			return errOf(tx.ExecContext(ctx, c.statement))
		})
		require.ErrorContains(t, err, "lacks the lock: "+c.missing, c.statement)
	}
	require.Equal(t, 11, number(t, address, "SELECT last_value FROM missing_locks"))
	pgtest.Exec(t, address, "ALTER SEQUENCE missing_locks RESTART")
}

// holdUser takes a user's lock on a connection that is exempt from eviction.
func holdUser(t *testing.T, address string, db *DB, id presence.UserID) *pgx.Conn {
	return connect(t, address, "BEGIN;"+db.lockSQL(exclusive, sqlstore.FirstUser+int(id)))
}

// inBackground returns a channel with the result of call.
func inBackground(call func() error) chan error {
	result := make(chan error, 1)
	go func() { result <- call() }()
	return result
}

// awaitBlocked waits until n connections of db wait for an advisory lock, or for a row ("transactionid").
func awaitBlocked(t *testing.T, db *DB, event string, n int) {
	t.Helper()
	eventually(t, func() bool {
		return connections(db, db, "wait_event = '"+event+"' AND pg_blocking_pids(pid) <> '{}'") == n
	})
}

func TestALockedUserDelaysNoOthers(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db, other := open(t, address, Options{}), open(t, address, Options{})
	ann, bob, cy := newUser(t, db, "ann"), newUser(t, db, "bob"), newUser(t, db, "cy")
	holder := holdUser(t, address, db, ann)
	hidden := inBackground(func() error { return errOf(db.SetAll(ctx, ann, presence.None, 0, nil)) })
	awaitBlocked(t, db, "advisory", 1)

	require.True(t, must(db.Do(ctx, store.Befriend, bob, cy, now)).Became)
	last := must(other.Do(ctx, store.Block, cy, bob, now))
	require.True(t, last.Ended)
	require.Empty(t, hidden)
	must(holder.Exec(ctx, "ROLLBACK"))
	require.NoError(t, <-hidden)
	require.Greater(t, must(db.UserByID(ctx, ann)).AllRev, last.A.Rev)
}

func TestAnSOSWaitsOnlyForItsOwnLocks(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := open(t, address, Options{Timeout: time.Minute})
	for name, waiter := range map[string]func(ana, carl presence.UserID) error{
		"hide":    func(_, carl presence.UserID) error { return errOf(db.SetAll(ctx, carl, presence.None, 0, nil)) },
		"request": func(ana, carl presence.UserID) error { return errOf(db.Do(ctx, store.Request, carl, ana, now)) },
		"batch": func(ana, carl presence.UserID) error {
			return db.SaveTrackers(ctx, []store.Tracker{{User: ana}, {User: carl}})
		},
	} {
		ana, carl := newUser(t, db, "ana"+name), newUser(t, db, "carl"+name)
		brief, long := holdUser(t, address, db, ana), holdUser(t, address, db, carl)
		waiting := inBackground(func() error { return waiter(ana, carl) })
		awaitBlocked(t, db, "advisory", 1)
		call, cancel := context.WithTimeout(ctx, 20*time.Second)
		sos := inBackground(func() error {
			return errOf(db.SetSOS(call, &model.Observation{User: ana, On: true}, store.AlertRules{Now: now}))
		})
		<-time.After(200 * time.Millisecond)
		must(brief.Exec(ctx, "ROLLBACK"))
		require.NoError(t, <-sos, name)
		cancel()
		must(long.Exec(ctx, "ROLLBACK"))
		require.NoError(t, <-waiting, name)
	}
}

// The lock table may have no room for so many owners, so the SOS takes the accounts lock instead.
func TestAnSOSReachesMoreFriendsThanAWriteCanLock(t *testing.T) {
	t.Parallel()
	const friends = 520
	ctx, address := t.Context(), pgtest.URL(t)
	db := openChecked(t, address)
	ann := newUser(t, db, "ann")
	pgtest.Exec(t, address, fmt.Sprintf(`INSERT INTO "user" (public, created) SELECT 'u' || n, 1 FROM generate_series(1, %d) n;
		INSERT INTO friendship ("user", friend, rev) SELECT 1, id, 1 FROM "user" WHERE id > 1 UNION ALL SELECT id, 1, 1 FROM "user" WHERE id > 1;
		INSERT INTO push_subscription (id, "user", device, endpoint, p256dh, auth, created, service) SELECT public, id, '', '', '', '', 1, '' FROM "user"`, friends))
	holdUser(t, address, db, ann+1)
	for i, on := range []bool{true, false} {
		require.Equal(t, friends, must(db.SetSOS(ctx, &model.Observation{User: ann, On: on}, store.AlertRules{Now: now, Push: true})))
		require.Equal(t, (i+1)*friends, number(t, address, "SELECT count(*) FROM push_message"))
	}
}

func TestWaitingCountsEventsWhoseWebhookWasLocked(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := openChecked(t, address)
	ann, bob := newUser(t, db, "ann"), newUser(t, db, "bob")
	require.NoError(t, db.Subscribe(ctx, hooks, now))
	publish := func(near bool) {
		must(db.Publish(ctx, []*model.Transition{{User: ann, Friend: bob, Near: near, At: now}}, 100))
	}
	requireWaiting := func(want, inColumn int) []store.Event {
		t.Helper()
		due, all, err := db.Waiting(ctx, 0, 10)
		require.NoError(t, err)
		require.Len(t, due, 1)
		require.Equal(t, []int{want, inColumn}, []int{all, number(t, address, "SELECT waiting FROM webhook")})
		return due
	}
	const lock = "BEGIN; SELECT FROM webhook FOR UPDATE"
	holder := connect(t, address, lock)
	publish(true)
	publish(false)
	require.NoError(t, db.Settle(ctx, 0, requireWaiting(2, 0), nil))
	requireWaiting(1, 0)
	must(holder.Exec(ctx, "ROLLBACK"))
	publish(true)
	requireWaiting(2, 2)

	must(holder.Exec(ctx, lock))
	publish(false)
	must(holder.Exec(ctx, "ROLLBACK"))
	require.NoError(t, db.RenewWebhooks(ctx, hooks, now))
	requireWaiting(3, 3)
}

func TestSweepsWaitNeitherForARowNorForTheAccountsLock(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := openChecked(t, address)
	ann, bob := newUser(t, db, "ann"), newUser(t, db, "bob")
	expired := map[string]string{
		"choice":         `("user", subject, key, protective, late, made) SELECT id, '', '', 0, 0, 1`,
		"stranger_quota": `("user", greeted, expires) SELECT id, '', 1`,
		"former_profile": `("user", last, name, card, pool) SELECT id, 1, '', '', ''`,
		"lookout":        "SELECT id, 0, 0, 1, 0",
		"arrival":        "SELECT id, 1, 0, 'a', 0, 0, ''",
	}
	fill := `INSERT INTO geofence ("user", id, name, lat, lng, radius, created, rev, side, ts, shares) SELECT id, 'a', '', 0, 0, 0, 0, 0, 0, 0, 0 FROM "user";
		INSERT INTO alert_choice ("user", friend, near, places, silent, battery) SELECT id, 3 - id, 0, 0, 1, 0 FROM "user";`
	lock, left := `BEGIN; SELECT FROM alert_choice WHERE "user" = 1 FOR UPDATE;`, `SELECT "user" FROM alert_choice WHERE due = 0`
	for table, rows := range expired {
		fill += "INSERT INTO " + table + " " + rows + ` FROM "user";`
		lock += "SELECT FROM " + table + ` WHERE "user" = 1 FOR UPDATE;`
		left += ` UNION ALL SELECT "user" FROM ` + table
	}
	pgtest.Exec(t, address, fill)
	holdAccounts(t, db)
	holder := connect(t, address, lock)
	checks := make([]store.Silence, 2)
	for i, id := range []presence.UserID{ann, bob} {
		checks[i].Viewer.ID, checks[i].Friend.Friend, checks[i].Due = id, ann+bob-id, now
	}
	sweep := func() (all, locked int) {
		require.NoError(t, db.TrimChanges(ctx, -time.Hour))
		require.NoError(t, db.ExpirePlaceEvents(ctx, now))
		require.NoError(t, db.SettleSilences(ctx, checks, now))
		require.NoError(t, db.pool.QueryRow(`SELECT count(*), count(*) FILTER (WHERE "user" = 1) FROM (`+left+") r").Scan(&all, &locked))
		return all, locked
	}
	all, locked := sweep()
	require.Equal(t, []int{len(expired) + 1, len(expired) + 1}, []int{all, locked})
	must(holder.Exec(ctx, "ROLLBACK"))
	all, _ = sweep()
	require.Zero(t, all)
}

func TestMetricsHaveValues(t *testing.T) {
	t.Parallel()
	db, registry := open(t, pgtest.URL(t), Options{Wait: true}), prometheus.NewPedanticRegistry()
	registry.MustRegister(db.Metrics()...)
	newUser(t, db, "ann")
	values := map[string]float64{}
	eventually(t, func() bool {
		for _, family := range must(registry.Gather()) {
			for _, m := range family.GetMetric() {
				name := family.GetName()
				for _, label := range m.GetLabel() {
					name += " " + label.GetValue()
				}
				values[name] = m.GetGauge().GetValue() + m.GetHistogram().GetSampleSum()
			}
		}
		return len(values) == 5
	})
	require.Contains(t, values, "kith_store_standby_missing store")
	for _, name := range []string{"kith_store_wait_seconds lock", "kith_store_wait_seconds turn", "kith_store_xid_age store"} {
		require.Positive(t, values[name], name)
	}
}
