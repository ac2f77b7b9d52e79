package postgres

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/task"
)

const tableLocksEvery = 5 * time.Second

// selectLockedTables lists the tables on which another program holds a lock that conflicts with
// writes. A request that is still waiting counts too, because writes queue behind it. Partitions
// are left out: maintenance of old history blocks no user.
const selectLockedTables = `SELECT coalesce(string_agg(DISTINCT c.relname::text, ' '), '')
	FROM pg_locks l JOIN pg_class c ON c.oid = l.relation LEFT JOIN pg_stat_activity a ON a.pid = l.pid
	WHERE l.locktype = 'relation' AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
		AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
		AND c.relnamespace::integer = ` + currentSchema + ` AND c.relkind IN ('r', 'p') AND NOT c.relispartition
		AND coalesce(a.application_name, '') NOT LIKE 'kith %'`

// tableLockLoop reports the tables that are locked at two checks in a row. Pings do not show such a lock.
func (db *DB) tableLockLoop() {
	for before := []string(nil); task.Tick(db.life, tableLocksEvery); {
		var names string
		if db.read(db.life, db.control, func(ctx context.Context, tx sqlstore.Tx) error {
			return tx.QueryRowContext(ctx, selectLockedTables).Scan(&names)
		}) != nil {
			continue
		}
		locked := strings.Fields(names)
		for _, table := range before {
			if slices.Contains(locked, table) {
				db.metrics.tableLocked.WithLabelValues(table).Set(1)
			} else {
				db.metrics.tableLocked.DeleteLabelValues(table)
			}
		}
		before = locked
	}
}
