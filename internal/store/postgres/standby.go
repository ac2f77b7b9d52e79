package postgres

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
)

// awaitStandby makes the commit of its transaction wait for the synchronous standby (G5).
// The server waits only if a transaction has both an id and WAL before its commit record.
// A transactional message provides both and needs no table. WAL is replicated in order,
// so the wait also covers every commit that the transaction has seen.
const awaitStandby = "SELECT pg_logical_emit_message(true, 'kith', '') WHERE current_setting('synchronous_standby_names') <> ''"

var errUnreplicated = fmt.Errorf("%w: the synchronous standby has not confirmed the write", store.ErrUnavailable)

// noteCancelledWait catches the warning with which the server reports success for a commit
// whose wait was cancelled. The warning has no SQLSTATE of its own, and its text is translated.
func noteCancelledWait(c *pgconn.PgConn, n *pgconn.Notice) {
	if n.Routine == "SyncRepWaitForLSN" && n.SeverityUnlocalized == "WARNING" {
		stateOf(c).unreplicated = true
	}
}

// Sync returns once everything that was visible when it was called is on the synchronous
// standby, if there is one. It fails if the server restarts or fails over meanwhile.
func (db *DB) Sync(ctx context.Context) error {
	var before, after string
	// This read does not queue behind writers, which may last until after a failover.
	if err := db.use(ctx, db.control, func(ctx context.Context, s *session) error {
		return s.QueryRowContext(ctx, "SELECT "+serverStart).Scan(&before)
	}); err != nil {
		return err
	}
	err := db.write(ctx, db.pool, func(ctx context.Context, s *session) error {
		if err := s.script(ctx, s.begin(readWrite)...); err != nil {
			return err
		}
		if err := s.QueryRowContext(ctx, "SELECT "+serverStart).Scan(&after); err != nil {
			return err
		}
		return s.script(ctx, durableCommit...)
	})
	if err == nil && before != after {
		return errUnreplicated
	}
	return err
}

const (
	standbyCheckEvery = 5 * time.Second
	// standbyPatience is how long the standby may take to confirm a probe.
	standbyPatience = 4 * time.Second
)

// selectStandbyWaits finds the commits that are waiting for the standby, among those that the role may see.
const selectStandbyWaits = "SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND state_change < now() - interval '2 seconds'"

// lacksStandby holds if no standby can confirm commits, given that they wait for one. It writes nothing.
// The sync_state of every standby is null for an ordinary role.
const lacksStandby = "(NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IS DISTINCT FROM 'async') OR EXISTS (" + selectStandbyWaits + "))"

// standbyLoop reports a synchronous standby that confirms no commits. Pings do not show that, and
// pg_stat_replication hides a standby's state from an ordinary role, so it commits a probe.
func (db *DB) standbyLoop(missing prometheus.Gauge) {
	for task.Tick(db.life, standbyCheckEvery) {
		if db.holds("SELECT current_setting('synchronous_standby_names') <> ''") {
			db.probeStandby(missing)
		} else {
			missing.Set(0)
		}
	}
}

func (db *DB) probeStandby(missing prometheus.Gauge) {
	waiting, ended := context.WithCancel(db.life)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		// A probe can also be slow because it queues behind writes that wait for locks.
		if task.Pause(waiting, standbyPatience) && db.holds("SELECT EXISTS ("+selectStandbyWaits+" AND "+sameStore+")") {
			missing.Set(1)
		}
	})
	err := db.Sync(db.life)
	ended()
	if watcher.Wait(); err == nil {
		missing.Set(0)
	}
}

// holds runs a query for one boolean. It returns false if the query fails; pings report an outage.
func (db *DB) holds(query string) (yes bool) {
	err := db.use(db.life, db.control, func(ctx context.Context, s *session) error {
		return s.QueryRowContext(ctx, query).Scan(&yes)
	})
	return err == nil && yes
}
