package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/store"
)

// The server's timeouts cannot keep G3. None applies while it waits for the rest of a
// statement or for the client to read a result, and each connection that a frozen process
// has queued for a lock would start a timeout of its own. So waiting processes terminate
// the transactions of the frozen one.
const (
	stalledAfter = 2500 * time.Millisecond
	evictEvery   = 400 * time.Millisecond
)

// sameStore selects the rows of pg_stat_activity that belong to handles on this store.
const sameStore = "datname = current_database() AND application_name LIKE concat('kith ', " + currentSchema + ", ' %')"

// evictStalled finds connections of this store and role that
// block another while the server waits for their client. It terminates them and, unless
// they are this handle's, all other transactions of their handle.
//
// It also terminates this handle's connections that wait for the standby long after their
// call has ended. The driver cancels that wait, but its request can be lost or come too early.
const evictStalled = `WITH ours AS MATERIALIZED (
		SELECT pid, application_name, wait_event_type, wait_event, state_change, xact_start FROM pg_stat_activity
		WHERE usename = session_user AND ` + sameStore + `
	), stalled AS (
		SELECT * FROM ours WHERE wait_event_type = 'Client' AND state_change < now() - ?1 * interval '1 millisecond'
			AND pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM ours WHERE wait_event_type = 'Lock')
	)
	SELECT count(pg_terminate_backend(pid)) FROM ours WHERE pid IN (SELECT pid FROM stalled)
		OR xact_start IS NOT NULL AND application_name <> ?2
			AND application_name IN (SELECT application_name FROM stalled)
		OR application_name = ?2 AND wait_event = 'SyncRep' AND state_change < now() - ?3 * interval '1 millisecond'`

func (db *DB) evictLoop() {
	for busy := false; task.Tick(db.life, evictEvery/2); {
		writers := 0
		for _, p := range db.pools() {
			p.regrow()
			writers += len(p.writers)
		}
		// One sighting is not enough, since periodic writes share this instant.
		if again := busy && writers > 0; !again {
			busy = writers > 0
			continue
		}
		busy = false
		var evicted int
		err := db.use(db.life, db.control, func(ctx context.Context, s *session) error {
			return s.QueryRowContext(ctx, evictStalled, stalledAfter.Milliseconds(), db.applicationName(), 2*db.o.Timeout.Milliseconds()).Scan(&evicted)
		})
		db.report("store: cannot check for stalled transactions", err)
		if evicted > 0 {
			db.o.Logger.Warn("store: terminated the transactions of a stalled node", "connections", evicted)
		}
	}
}

// report logs a failure of background work. Outages are left to the callers of the store.
func (db *DB) report(message string, err error) {
	if err != nil && db.life.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
		db.o.Logger.Error(message, "err", err)
	}
}
