package postgres

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// hideApart hides a user from everyone in the background, and in a transaction of its own.
func hideApart(t *testing.T, db *DB, id presence.UserID) chan error {
	return inBackground(func() error {
		return errOf(sqlstore.New(backend{db}, dialect).SetAll(t.Context(), id, presence.None, 0, nil))
	})
}

// holdRow locks a user's row, which stops a write of that user after its reservation.
func holdRow(t *testing.T, address string, id presence.UserID) *pgx.Conn {
	return connect(t, address, fmt.Sprintf(`BEGIN; SELECT FROM "user" WHERE id = %d FOR UPDATE`, id))
}

func cancelBlockedBy(t *testing.T, holder *pgx.Conn) {
	must(holder.Exec(t.Context(), "SELECT pg_cancel_backend(pid) FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid))"))
}

func TestG2_AWriteWaitsForAllEarlierReservations(t *testing.T) {
	t.Parallel()
	address := pgtest.URL(t)
	db := openChecked(t, address)
	for i, between := range []string{"nothing", "a rollback", "a skipped turn"} {
		t.Run(between, func(t *testing.T) {
			ctx := t.Context()
			ann, bob, cy := newUser(t, db, fmt.Sprint("ann", i)), newUser(t, db, fmt.Sprint("bob", i)), newUser(t, db, fmt.Sprint("cy", i))
			require.NoError(t, db.AddPushSubscription(ctx, store.PushSubscription{ID: between, User: bob}, now))
			start, asOf := must(db.LastChange(ctx)), must(db.Friends(ctx, cy)).AsOf
			annsRow, bobsRow := holdRow(t, address, ann), holdRow(t, address, bob)
			first := hideApart(t, db, ann)
			awaitBlocked(t, db, "transactionid", 1)
			var second chan error
			if between != "nothing" { // it reserves a revision, but neither takes it nor logs a change
				second = inBackground(func() error { return db.QueuePushTest(ctx, bob, now) })
				awaitBlocked(t, db, "transactionid", 2)
			}
			last := hideApart(t, db, cy)
			awaitBlocked(t, db, "advisory", 1)

			switch between {
			case "a rollback":
				cancelBlockedBy(t, bobsRow)
				require.ErrorIs(t, <-second, store.ErrUnavailable)
				awaitBlocked(t, db, "transactionid", 1)
			case "a skipped turn":
				must(bobsRow.Exec(ctx, "ROLLBACK"))
				require.NoError(t, <-second)
			}
			awaitBlocked(t, db, "advisory", 1)
			unchanged := must(db.Friends(ctx, cy))
			require.Equal(t, presence.Exact, unchanged.User.All.Mode)
			require.Equal(t, asOf, unchanged.AsOf)
			require.Equal(t, start, must(db.LastChange(ctx)))

			must(annsRow.Exec(ctx, "ROLLBACK"))
			require.NoError(t, <-first)
			require.NoError(t, <-last)
			entries := requireRisingRevisions(t, db, start)
			require.Len(t, entries, 2)
			require.Equal(t, []presence.UserID{ann, cy}, []presence.UserID{entries[0].Changes[0].Share.User, entries[1].Changes[0].Share.User})
		})
	}
}

func TestRevisionsRiseWhereverTheSequenceIs(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := openChecked(t, address)
	const counter = "(SELECT value FROM counter WHERE name = 'rev')"
	raise := func(by string) string { // without a reservation
		return db.lockSQL(exclusive, accountsKey) + "; UPDATE counter SET value = value + " + by + " WHERE name = 'rev'"
	}
	for i, statements := range []string{
		"ALTER SEQUENCE rev_reserved RESTART",
		"SELECT setval('rev_reserved', 1)",
		"SELECT setval('rev_reserved', " + counter + " + 1000)",
		raise("1000"),
		"SELECT setval('rev_reserved', " + counter + " + 1000);" + raise("10"),
		raise("(1::bigint << 31) - value - 1"), // the keys of the reservations' locks wrap around
		raise("(1::bigint << 32) - value - 1"),
	} {
		id := newUser(t, db, fmt.Sprint("u", i))
		holder := connect(t, address, "BEGIN;"+raise("0")+";"+statements)
		var before uint64
		require.NoError(t, holder.QueryRow(ctx, "SELECT "+counter).Scan(&before))
		hidden := hideApart(t, db, id)
		awaitBlocked(t, db, "advisory", 1)
		must(holder.Exec(ctx, "COMMIT"))
		require.NoError(t, <-hidden, statements)
		after := must(db.Friends(ctx, id))
		require.Greater(t, after.User.AllRev, before, statements)
		require.GreaterOrEqual(t, after.AsOf, after.User.AllRev, statements)
	}
}

func TestG3_AFrozenReservationIsEvicted(t *testing.T) {
	t.Parallel()
	for name, route := range map[string]func(testing.TB, string) string{
		"direct": func(_ testing.TB, address string) string { return address },
		"pooled": pgtest.Pooled,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, direct := t.Context(), pgtest.Role(t)
			address := route(t, direct)
			r := newRelay(t, address)
			frozen, db := open(t, r.url, patient), open(t, address, Options{})
			ann, bob := newUser(t, db, "ann"), newUser(t, db, "bob")
			const reservations = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND classid = 'counter'::regclass"
			const sessionLocks = "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND classid = 'rev_reserved'::regclass"
			r.locked(func() { r.trigger = "Freeze" })
			failed := inBackground(func() error { return errOf(frozen.SetCard(ctx, ann, model.CardChange{Name: new("Freeze")})) })
			eventually(t, func() (stopped bool) {
				r.locked(func() { stopped = r.frozen })
				return stopped
			})
			require.Equal(t, []int{1, 0}, []int{number(t, direct, reservations), number(t, direct, sessionLocks)})
			must(db.SetAll(ctx, bob, presence.None, 0, nil))
			require.Zero(t, number(t, direct, reservations))
			r.disconnect()
			require.ErrorIs(t, <-failed, store.ErrUnavailable)
			require.Empty(t, must(db.UserByID(ctx, ann)).Card.Name)

			// G7: this write is cancelled within reserve_revs, while it holds the session's lock.
			holder := connect(t, direct, "BEGIN; ALTER SEQUENCE rev_reserved CACHE 1")
			failed = hideApart(t, db, ann)
			awaitBlocked(t, db, "relation", 1)
			require.Equal(t, 1, number(t, direct, sessionLocks))
			cancelBlockedBy(t, holder)
			require.ErrorIs(t, <-failed, store.ErrUnavailable)
			require.Zero(t, number(t, direct, sessionLocks))
			must(holder.Exec(ctx, "ROLLBACK"))
			require.NoError(t, <-hideApart(t, db, ann))
		})
	}
}
