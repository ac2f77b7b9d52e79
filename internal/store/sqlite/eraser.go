package sqlite

import (
	"context"
	"database/sql"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// eraser is the goroutine that removes the history of erased users, in steps that
// let commits go between, until the table erasing is empty.
type eraser struct {
	woken job.Signal // notified when somebody was erased
	done  sync.WaitGroup
	// traces counts the deletions whose former pages the WAL may still hold. It is not 0 at
	// the start: the process before may have ended in between.
	traces atomic.Int64

	// For those who wait for the end of an erase.
	turn job.Signal            // notified when some were removed or a try failed
	err  atomic.Pointer[error] // of the last try; set before the first turn
}

func (e *eraser) start(ctx context.Context, db *DB) {
	e.traces.Store(1)
	e.done.Go(func() { e.loop(ctx, db) })
}

// eraseTogether is how many users' history is removed in one pass.
const eraseTogether = 64

func (e *eraser) loop(ctx context.Context, db *DB) {
	for {
		woken := e.woken.Next()
		users, err := db.erased(ctx)
		if err == nil && len(users) > 0 {
			err = db.removeHistory(ctx, users)
		}
		if traces := e.traces.Load(); err == nil && traces > 0 {
			var done bool
			if done, err = db.restartWAL(ctx, "TRUNCATE"); done {
				e.traces.Add(-traces)
			}
		}
		if ctx.Err() != nil {
			return
		}
		e.err.Store(&err)
		e.turn.Notify()
		var rest <-chan time.Time
		switch {
		case err != nil:
			db.o.Logger.Error("store: cannot delete the history of erased users; retrying", "err", err)
			rest = time.After(keeperPause)
		case e.traces.Load() > 0: // a query, such as a backup, reads the WAL
			rest = time.After(keeperPause)
		case len(users) > 0:
			continue
		}
		select {
		case <-rest:
		case <-woken:
		case <-ctx.Done():
			return
		}
	}
}

// erased returns some users whose history is left to be removed.
func (db *DB) erased(ctx context.Context) (ids []presence.UserID, err error) {
	ids, err = sqlstore.ScanColumn[presence.UserID](ctx, db.read, "SELECT user FROM erasing ORDER BY user LIMIT ?", eraseTogether)
	return ids, mapped(ctx, err)
}

// EraseHistory implements store.Erasures. The eraser does the work; this waits
// for it. It also trims the change log, which names the user, so readers of the log should
// have caught up.
func (db *DB) EraseHistory(ctx context.Context, id presence.UserID) error {
	switch trimmed, err := sqlstore.TrimErasure(ctx, db.relational, id); {
	case err != nil:
		return err
	case trimmed:
		db.eraser.traces.Add(1)
		db.eraser.woken.Notify()
	}
	for tries := 0; ; tries++ {
		turn := db.eraser.turn.Next()
		left, err := db.isErasing(ctx, id)
		switch {
		case err != nil || !left && db.eraser.traces.Load() == 0:
			return err
		case db.history.disabled != nil:
			return db.history.disabled
		case tries > 0:
			if err := *db.eraser.err.Load(); err != nil {
				return err
			}
		}
		select {
		case <-turn:
		case <-ctx.Done():
			return ctx.Err()
		case <-db.closing:
			return mapped(ctx, errClosed)
		}
	}
}

func (db *DB) isErasing(ctx context.Context, id presence.UserID) (left bool, err error) {
	err = db.snapshot(ctx, func(tx *sql.Tx) error {
		return tx.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM erasing WHERE user = ?)", int64(id)).Scan(&left)
	})
	return left, err
}
