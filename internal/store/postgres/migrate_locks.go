package postgres

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

// While a migration waits for a lock, the calls of running nodes queue behind it.
const (
	briefLockWait = 250 * time.Millisecond
	// longLockWait is for autovacuum, which yields only to a request that has waited for
	// deadlock_timeout, 1 s by default, and for the transactions of busy nodes.
	longLockWait = 1500 * time.Millisecond

	maxLockPause   = 15 * time.Second
	remindInterval = 30 * time.Second
)

// blocker is a transaction that has made a migration wait.
type blocker struct {
	pid                      int // 0 = unknown
	application, role, vxact string
	lasting                  bool // it is neither autovacuum nor an ordinary call of a node
}

func (b blocker) String() string {
	switch {
	case b.pid == 0:
		return "another transaction"
	case b.role == "":
		return fmt.Sprintf("autovacuum (pid %d)", b.pid)
	}
	return fmt.Sprintf("application %q of role %s (pid %d)", b.application, b.role, b.pid)
}

// findBlocker reads only what PostgreSQL shows of every role's sessions, and no query text (G4).
const findBlocker = `SELECT pid, coalesce(application_name, ''), coalesce(usename::text, ''), l.virtualxid,
		usename IS NOT NULL AND (application_name LIKE 'kith %' AND xact_start > now() - interval '5 s') IS NOT TRUE AS lasting
	FROM pg_stat_activity JOIN pg_locks l USING (pid)
	WHERE pid = ANY (pg_blocking_pids(?::integer)) AND l.locktype = 'virtualxid' AND l.virtualxid = l.virtualtransaction ORDER BY lasting DESC LIMIT 1`

// lockAttempt is one try of a transaction that needs locks.
type lockAttempt struct {
	db      *DB
	wait    time.Duration
	stop    func()  // ends the watcher
	blocker blocker // the last that it saw; read it after stop
}

// begin limits the transaction's waits for locks, and starts to record the blocking session.
func (a *lockAttempt) begin(ctx context.Context, conn *sql.Conn) error {
	var pid int
	if err := conn.QueryRowContext(ctx, "SELECT pg_backend_pid() WHERE set_config('lock_timeout', $1, true) <> ''",
		strconv.FormatInt(a.wait.Milliseconds(), 10)).Scan(&pid); err != nil {
		return err
	}
	a.stop = task.Start(ctx, task.Every(briefLockWait/4, func(ctx context.Context) {
		var b blocker
		if a.db.use(ctx, a.db.control, func(ctx context.Context, s *session) error {
			return s.QueryRowContext(ctx, findBlocker, pid).Scan(&b.pid, &b.application, &b.role, &b.vxact, &b.lasting)
		}) == nil {
			a.blocker = b
		}
	}))
	return nil
}

// retryLocks repeats a transaction until it gets its locks. It does not try again while a lasting
// blocker, such as pg_dump, is still there. Without Options.Wait it gives up after three timeouts.
func (db *DB) retryLocks(ctx context.Context, try func(*lockAttempt) error) error {
	began, wait := time.Now(), briefLockWait
	for pause := briefLockWait; ; pause = min(2*pause, maxLockPause) {
		a := &lockAttempt{db: db, wait: wait, stop: func() {}}
		err := try(a)
		if a.stop(); !hasCode(err, codeLockTimeout, codeDeadlock) {
			return err
		}
		var logged time.Time
		for first := true; first || a.blocker.lasting && db.isRunning(ctx, a.blocker); first = false {
			if !db.o.Wait && time.Since(began) > 3*db.o.Timeout {
				return fmt.Errorf("a migration needs a lock that %v holds: try again when that has ended, or run kith migrate, which waits for it", a.blocker)
			}
			if time.Since(logged) > remindInterval {
				logged = time.Now()
				db.o.Logger.Warn("a migration needs a lock; it has released its own, and will try again", "blocker", a.blocker.String())
			}
			if !task.Pause(ctx, pause) {
				return ctx.Err()
			}
		}
		if wait = longLockWait; a.blocker.lasting {
			wait = briefLockWait
		}
	}
}

// isRunning reports whether a blocker's transaction is known to be open.
func (db *DB) isRunning(ctx context.Context, b blocker) (open bool) {
	return db.use(ctx, db.control, func(ctx context.Context, s *session) error {
		return s.QueryRowContext(ctx, "SELECT EXISTS (SELECT FROM pg_locks WHERE pid = ? AND virtualtransaction = ?)", b.pid, b.vxact).Scan(&open)
	}) == nil && open
}
