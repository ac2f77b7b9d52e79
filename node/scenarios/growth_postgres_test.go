package scenarios

import (
	"database/sql"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// scannedRows returns how many rows PostgreSQL's scans have returned from the tables of rooms and users.
func (g *growth) scannedRows() (n int64) {
	db, err := sql.Open("pgx", g.cfg.Store.URL)
	require.NoError(g.t, err)
	defer db.Close()
	require.NoError(g.t, db.QueryRowContext(g.t.Context(), `SELECT sum(pg_stat_get_tuples_returned(oid))::bigint FROM pg_class
		WHERE relnamespace = current_schema()::regnamespace AND relname ~ '^(room|stay|user|friendship)'`).Scan(&n))
	return n
}

// A member opens and closes the app. PostgreSQL's planner may read a whole room or table where SQLite
// looks up one row, and its choice depends on statistics that a room which has just filled lacks.
func TestGrowthOnPostgres(t *testing.T) {
	t.Parallel()
	type crowd struct {
		*growth
		watcher *rawClient
		rows    []int64 // running totals
	}
	var crowds []*crowd
	for _, statistics := range []string{
		`ANALYZE room, stay, room_position, "user", friendship`,
		`ALTER TABLE stay SET (autovacuum_enabled = off); ALTER TABLE room_position SET (autovacuum_enabled = off)`,
	} {
		for _, members := range []int{100, 1000} {
			g := &growth{town: planTown(t, 1, nil)}
			onPostgres(t)(&g.cfg)
			crowds = append(crowds, &crowd{growth: g, watcher: g.keptRoom(members, 2)[0]})
			g.seed(statistics)
		}
	}
	for round := range growthRounds + 1 {
		var visits sync.WaitGroup
		for _, c := range crowds {
			visits.Go(func() { c.visit(c.watcher, crowdUser(20+round)) })
		}
		visits.Wait()
		time.Sleep(11 * time.Second) // an idle session reports its counts after ten seconds
		for _, c := range crowds {
			c.rows = append(c.rows, c.scannedRows())
		}
	}
	costs := func(c *crowd) (sorted []int64) {
		for i, total := range c.rows[1:] {
			sorted = append(sorted, total-c.rows[i])
		}
		slices.Sort(sorted)
		return sorted
	}
	for i, name := range []string{"with statistics", "without statistics"} {
		// The lowest cost leaves out the room's periodic reading of all members. A late report
		// of counts would make it too low for a baseline.
		small, large := costs(crowds[2*i])[growthRounds/2], costs(crowds[2*i+1])[0]
		t.Logf("rows %s: %d at 100, and %d at 1000", name, small, large)
		assert.Positive(t, small, name)
		assert.LessOrEqual(t, large, 2*small, name)
	}
}
