package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
)

// The server's timeouts cannot keep G3. None applies while it waits for the rest of a
// statement or for the client to read a result, and each connection that a frozen process
// has queued for a lock would start a timeout of its own. So waiting processes terminate
// the transactions of the frozen one.
const (
	stalledAfter = 2500 * time.Millisecond
	evictEvery   = 200 * time.Millisecond
	// A process looks only while one of its writes has lasted for this part of Options.Timeout,
	// and at most once in that time. Reading the state of all connections is expensive on a busy server.
	overdueShare = 50
)

// sameStore selects the rows of pg_stat_activity that belong to handles on this store.
const sameStore = "datname = current_database() AND application_name LIKE concat('kith ', " + currentSchema + ", ' %')"

// evictStalled finds connections of this store and role that
// block another while the server waits for their client, and returns them as suspects. It
// terminates those that are also in the list ?4 and, unless they are this handle's, all other
// transactions of their handle. One look is not enough: the server reads wait_event_type later
// than state_change, so a connection whose long wait for a lock has just ended seems stalled.
//
// It also terminates this handle's connections that wait for the standby long after their
// call has ended. The driver cancels that wait, but its request can be lost or come too early.
const evictStalled = `WITH ours AS MATERIALIZED (
		SELECT pid, application_name, wait_event_type, wait_event, state_change, xact_start FROM pg_stat_activity
		WHERE usename = session_user AND ` + sameStore + `
	), idle AS MATERIALIZED (
		SELECT * FROM ours WHERE wait_event_type = 'Client' AND xact_start IS NOT NULL AND state_change < now() - ?1 * interval '1 millisecond'
	), suspects AS MATERIALIZED (
		SELECT *, concat(pid, '@', extract(epoch FROM state_change)) AS mark FROM idle
		WHERE pid IN (SELECT unnest(pg_blocking_pids(pid)) FROM ours WHERE wait_event_type = 'Lock' AND EXISTS (TABLE idle))
	), stalled AS (
		SELECT * FROM suspects WHERE mark = ANY (string_to_array(?4, ' '))
	)
	SELECT count(pg_terminate_backend(pid)), (SELECT coalesce(string_agg(mark, ' '), '') FROM suspects) FROM ours WHERE pid IN (SELECT pid FROM stalled)
		OR xact_start IS NOT NULL AND application_name <> ?2
			AND application_name IN (SELECT application_name FROM stalled)
		OR application_name = ?2 AND wait_event = 'SyncRep' AND state_change < now() - ?3 * interval '1 millisecond'`

// watchWrite counts a write in db.overdue from when it becomes overdue until ended is called.
func (db *DB) watchWrite() (ended func()) {
	timer := time.AfterFunc(db.o.Timeout/overdueShare, func() { db.overdue.Add(1) })
	return func() {
		if !timer.Stop() {
			db.overdue.Add(-1)
		}
	}
}

func (db *DB) evictLoop() {
	for pause := time.Duration(0); task.Tick(db.life, evictEvery); {
		for _, p := range db.pools() {
			p.regrow()
			p.limitIdleTime()
		}
		if pause -= evictEvery; pause > 0 || db.overdue.Load() <= 0 {
			continue
		}
		pause = db.o.Timeout / overdueShare
		evicted, suspects, err := db.evict("")
		if suspects != "" {
			var more int
			more, _, err = db.evict(suspects)
			evicted += more
		}
		db.report("store: cannot check for stalled transactions", err)
		if evicted > 0 {
			db.o.Logger.Warn("store: terminated the transactions of a stalled node", "connections", evicted)
		}
	}
}

func (db *DB) evict(earlier string) (evicted int, suspects string, err error) {
	err = db.use(db.life, db.control, func(ctx context.Context, s *session) error {
		return s.QueryRowContext(ctx, evictStalled, stalledAfter.Milliseconds(), db.applicationName(), 2*db.o.Timeout.Milliseconds(), earlier).Scan(&evicted, &suspects)
	})
	return evicted, suspects, err
}

// report logs a failure of background work. Outages are left to the callers of the store.
func (db *DB) report(message string, err error) {
	if err != nil && db.life.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
		db.o.Logger.Error(message, "err", err)
	}
}
