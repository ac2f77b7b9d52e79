package postgres

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// bufferMeter is a backend that counts the buffers which reads fetch from tables and indexes.
type bufferMeter struct {
	backend
	buffers int
}

func (m *bufferMeter) Read(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return m.Snapshot(ctx, m.counting(do))
}

func (m *bufferMeter) counting(do func(context.Context, sqlstore.Tx) error) func(context.Context, sqlstore.Tx) error {
	const fetched = "SELECT sum(pg_stat_get_xact_blocks_fetched(oid))::bigint FROM pg_class WHERE relnamespace = " + currentSchema
	return func(ctx context.Context, tx sqlstore.Tx) error {
		var before, after int
		if err := tx.QueryRowContext(ctx, fetched).Scan(&before); err != nil {
			return err
		}
		if err := do(ctx, tx); err != nil {
			return err
		}
		err := tx.QueryRowContext(ctx, fetched).Scan(&after)
		m.buffers += after - before
		return err
	}
}

// listingCosts returns the buffers of three operations, beside so many people who linger in one pool.
func listingCosts(t *testing.T, people int) map[string]int {
	const tick, start = presence.Millis(300_000), presence.Millis(1_800_000_000_000)
	ctx, db := t.Context(), open(t, pgtest.URL(t), Options{})
	run := func(statements ...string) {
		require.NoError(t, backend{db}.Write(ctx, sqlstore.Write{Lock: sqlstore.OneRow}, func(ctx context.Context, tx sqlstore.Tx) error {
			for _, s := range statements {
				if _, err := tx.ExecContext(ctx, s); err != nil {
					return err
				}
			}
			return nil
		}))
	}
	// The rows have only the columns of release 0.6. The small pools have the lowest and the highest ids.
	run(fmt.Sprintf("INSERT INTO user (id, public, created) SELECT i, 'u' || i, 1 FROM generate_series(1, %d) i", people+8),
		fmt.Sprintf(`INSERT INTO meeting (user, until, name, pool, linger, chosen) SELECT id, CASE pool WHEN '' THEN 1 ELSE -1 END * (%d + id), '', pool, 1, %d
			FROM (SELECT id, CASE WHEN id <= 4 THEN '' WHEN id > %d THEN 'small' ELSE 'large' END AS pool FROM user) u`, start+100*tick, start, people+4),
		fmt.Sprintf("INSERT INTO listing (user, since, cell, lat, lng, heard) SELECT id, %d, 1, 0, 0, %[1]d - id FROM user", start))
	meter := &bufferMeter{backend: backend{db}}
	metered, now := sqlstore.New(meter, dialect), start+3*tick
	sweep := func() { require.NoError(t, metered.SweepListings(ctx, now-tick, now)) }
	read := func(pool string, want int) {
		listed, err := metered.ListedInPool(ctx, 1, pool, now, 0)
		require.NoError(t, err)
		require.Len(t, listed, want)
	}
	sweep()
	// This removes dead rows as VACUUM would, if the transactions of other tests allowed it.
	run("CREATE TABLE swept AS SELECT * FROM listing", "TRUNCATE listing", "INSERT INTO listing SELECT * FROM swept", "ANALYZE user, meeting, listing")
	for range 6 { // PostgreSQL may then keep a plan that suits the large pool
		read("large", people)
	}
	costs := map[string]int{}
	for name, operation := range map[string]func(){
		"idle sweep": sweep, "small pool": func() { read("small", 4) }, "small public": func() { read("", 4) },
	} {
		operation() // prepares the statements
		meter.buffers = 0
		operation()
		costs[name] = meter.buffers
	}
	return costs
}

func TestListings_BuffersDoNotGrowWithTheCrowd(t *testing.T) {
	t.Parallel()
	few, many := listingCosts(t, 500), listingCosts(t, 5000)
	t.Logf("buffers: %v and %v", few, many)
	for name, buffers := range few {
		require.Positive(t, buffers, name)
		require.LessOrEqual(t, many[name], 2*buffers, name)
	}
}
