package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"time"

	sqlite3 "modernc.org/sqlite/lib"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// acquire takes the writer lock, waiting as long as ctx lets it.
func (db *DB) acquire(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if db.isClosing() {
		return mapped(ctx, errClosed)
	}
	select {
	case db.lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-db.closing:
		return mapped(ctx, errClosed)
	}
}

func (db *DB) unlock() { <-db.lock }

// commit runs do in a transaction; the caller holds the writer lock. What has
// begun is not cancelled: a transaction is short, and one that was cut off in
// its commit would leave in doubt what became of it.
func (db *DB) commit(ctx context.Context, do func(ctx context.Context, tx *sql.Tx) error) error {
	return db.commitAs(ctx, db.o.Synchronous, do)
}

// tidy is commit for the keeper, which changes where rows are and not which
// there are. It does not wait for the disk: the WAL is in order, so a commit
// that does wait takes with it all that came before, and after a loss of power
// the keeper begins again where the file says.
func (db *DB) tidy(ctx context.Context, do func(ctx context.Context, tx *sql.Tx) error) error {
	return db.commitAs(ctx, "NORMAL", do)
}

func (db *DB) commitAs(ctx context.Context, synchronous string, do func(ctx context.Context, tx *sql.Tx) error) (err error) {
	defer func() {
		switch primary(err) {
		case sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR, sqlite3.SQLITE_READONLY:
			db.failed.Store(&failure{time.Now(), err})
		}
	}()
	ctx = context.WithoutCancel(ctx)
	if db.synchronous != synchronous {
		if _, err := db.conn.ExecContext(ctx, "PRAGMA synchronous = "+synchronous); err != nil {
			return mapped(ctx, err)
		}
		db.synchronous = synchronous
	}
	tx, err := db.conn.BeginTx(ctx, nil)
	if err != nil {
		return mapped(ctx, err)
	}
	if err := do(ctx, tx); err != nil {
		if undo := tx.Rollback(); undo != nil {
			err = errors.Join(err, undo)
		}
		return mapped(ctx, err)
	}
	if err := tx.Commit(); err != nil {
		// Some errors of a commit leave the transaction open, and it would be in
		// the way of the next. Where it is not open, this fails and that is right.
		_, _ = db.conn.ExecContext(ctx, "ROLLBACK")
		return mapped(ctx, err)
	}
	db.wrote()
	return nil
}

// failure is a commit that the disk did not take.
type failure struct {
	at  time.Time
	err error
}

// failedFor is how long a commit that failed counts. The history writer tries again sooner.
const failedFor = 15 * time.Second

// change is commit under the writer lock.
func (db *DB) change(ctx context.Context, do func(ctx context.Context, tx *sql.Tx) error) error {
	if err := db.acquire(ctx); err != nil {
		return err
	}
	defer db.unlock()
	return db.commit(ctx, do)
}

// snapshot runs do in a transaction that only reads and sees one state.
func (db *DB) snapshot(ctx context.Context, do func(tx *sql.Tx) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if db.isClosing() {
		return mapped(ctx, errClosed)
	}
	tx, err := db.read.BeginTx(ctx, nil)
	if err != nil {
		return mapped(ctx, err)
	}
	defer func() { _ = tx.Rollback() }()
	return mapped(ctx, do(tx))
}

type queryer = sqlstore.Queryer
