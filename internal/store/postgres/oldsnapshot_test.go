package postgres

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

var snapshotCommits = flag.Int("commits", 4500, "commits under an open snapshot")

// callMeter also counts the buffers of batches, polls and writes.
type callMeter struct{ bufferMeter }

func (m *callMeter) ReadBatch(ctx context.Context, all []sqlstore.Query) error {
	return m.Read(ctx, func(ctx context.Context, tx sqlstore.Tx) error { return tx.(*session).ReadBatch(ctx, all) })
}

func (m *callMeter) Poll(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return m.Read(ctx, do)
}

func (m *callMeter) Write(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	if w.Lock == sqlstore.OneRow || w.Lock == sqlstore.LeaseRow {
		w.Lock = sqlstore.Rows // the counts are valid only within a transaction
	}
	return m.backend.Write(ctx, w, m.counting(func(ctx context.Context, tx sqlstore.Tx) error {
		if err := do(ctx, tx); err != nil {
			return err
		}
		s := tx.(*session)
		defer s.Finish(nil)
		return s.Pipeline(ctx, s.last)
	}))
}

// callCosts returns the buffers of frequent calls. Each is the least of three, because a first call
// plans its statements, and the update that fills a page checks the primary key against all versions.
func callCosts(t *testing.T, db *DB) map[string]int {
	ctx, meter, serial := t.Context(), &callMeter{bufferMeter{backend: backend{db}}}, dialect
	serial.Owners = false
	metered, exclusive := sqlstore.New(meter, dialect), sqlstore.New(meter, serial)
	var id presence.UserID
	costs := map[string]int{}
	for name, call := range map[string]func(){
		"login":            func() { _, _, err := metered.LoginWithWatchlist(ctx, id); require.NoError(t, err) },
		"turn":             func() { must(metered.SetAll(ctx, id, presence.None, 0, nil)) },
		"exclusive commit": func() { must(exclusive.SetAll(ctx, id, presence.None, 0, nil)) },
		"other counter":    func() { must(metered.Raise(ctx, store.Sessions, 1)) },
		"lease":            func() { must(metered.Lease(ctx, "job", "node", time.Hour)) },
		"end of the log":   func() { _, _, err := metered.Changes(ctx, must(metered.LastChange(ctx))); require.NoError(t, err) },
	} {
		count := func() int {
			id, meter.buffers = newUser(t, db, rand.Text()), 0
			call()
			return meter.buffers
		}
		costs[name] = min(count(), count(), count())
	}
	return costs
}

// takeTurns commits n revisions on three connections. Some further turns are rolled back.
func takeTurns(t *testing.T, address string, n int) {
	var results []chan error
	for range 3 {
		conn := connect(t, address, "SET synchronous_commit = off")
		results = append(results, inBackground(func() error {
			return errOf(conn.Exec(t.Context(), fmt.Sprintf(`DO $$ BEGIN FOR i IN 1..%d LOOP
				IF i %% 50 = 0 THEN PERFORM await_turn(reserve_revs(1), 1); ROLLBACK; END IF;
				PERFORM await_turn(reserve_revs(1), 1);
				INSERT INTO change_log DEFAULT VALUES;
				COMMIT;
			END LOOP; END $$`, n/3)))
		}))
	}
	for _, result := range results {
		require.NoError(t, <-result)
	}
}

func TestG17_AnOldSnapshotDoesNotSlowLoginsOrCommits(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.Role(t)
	db, pooled := open(t, address, Options{}), open(t, pgtest.Pooled(t, address), Options{})
	ann := newUser(t, db, "ann")
	takeTurns(t, address, 450) // the log's index gets its second level
	for range 2 {              // PostgreSQL keeps a plan after five calls
		callCosts(t, db)
	}
	before := map[*DB]map[string]int{db: callCosts(t, db), pooled: callCosts(t, pooled)}
	const plainRev = "SELECT value FROM counter WHERE name = 'rev'"
	requireFlat := func(when string) {
		for db, usual := range before {
			costs := callCosts(t, db)
			t.Logf("%s, pooled=%t: %v; usually %v", when, db == pooled, costs, usual)
			for name, buffers := range costs {
				require.LessOrEqual(t, buffers, max(2*usual[name], 20), "%s %s", name, when)
			}
			require.EqualValues(t, number(t, address, plainRev), must(db.Login(ctx, ann)).AsOf)
		}
	}
	dumped, dump := number(t, address, plainRev), connect(t, address, snapshot+"; SELECT 1")

	// Once these rows are vacuumed, new versions of the counter lie before the old ones.
	filler := connect(t, address, "BEGIN; INSERT INTO counter (name, value) SELECT n, 0 FROM generate_series(1, 3000) n")
	takeTurns(t, address, *snapshotCommits)
	must(filler.Exec(ctx, "ROLLBACK"))
	requireFlat("after concurrent turns")

	must(filler.Exec(ctx, "VACUUM ANALYZE counter, change_log"))
	takeTurns(t, address, 600)
	requireFlat("after a vacuum")

	must(filler.Exec(ctx, "DO $$ BEGIN FOR i IN 1..400 LOOP UPDATE counter SET value = value + 1 WHERE name = 'rev'; END LOOP; END $$"))
	requireFlat("after updates by release 0.8")

	var old int
	require.NoError(t, dump.QueryRow(ctx, "SELECT value FROM counter WHERE ctid = rev_row()").Scan(&old))
	require.Equal(t, dumped, old)
	node := open(t, address, Options{Wait: true})
	eventually(t, func() bool {
		return testutil.ToFloat64(node.metrics.snapshotAge.WithLabelValues("store")) > float64(*snapshotCommits)
	})
}

func TestG17_AWrongPageDoesNotChangeTheRevision(t *testing.T) {
	t.Parallel()
	ctx, address := t.Context(), pgtest.URL(t)
	db := openChecked(t, address)
	pgtest.Exec(t, address, "INSERT INTO counter (name, value) SELECT n, 0 FROM generate_series(1, 400) n")
	var last uint64
	for i, statement := range []string{
		"SELECT setval('rev_pages', 1::bigint << 32 | 2)", "SELECT setval('rev_pages', 9223372036854775807)",
		"VACUUM FULL counter", "ALTER SEQUENCE rev_pages RESTART",
	} {
		id := newUser(t, db, fmt.Sprint("u", i))
		pgtest.Exec(t, address, statement)
		require.GreaterOrEqual(t, must(db.Login(ctx, id)).AsOf, last, statement)
		rev := must(db.SetAll(ctx, id, presence.None, 0, nil)).AllRev
		require.Greater(t, rev, last, statement)
		last = rev
	}
}
