package sqlite

import (
	"context"
	"database/sql"
	"database/sql/driver"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// relational lets DB embed the shared store without exporting a field.
type relational = sqlstore.DB

// schedule lets background jobs sleep until they have work.
type schedule = job.Schedule

var dialect = sqlstore.Dialect{
	NowMillis: "CAST(unixepoch('subsec') * 1000 AS INTEGER)",
	RandomID:  "randomblob(16)",
	JSONArray: "jsonb_each(?1)",
	Among:     "IN (%s)",
	IndexedBy: true,
	Failed:    func(err error) bool { return primary(err) != 0 },
}

// backend implements sqlstore.Backend. The writer lock stands for every sqlstore.Lock.
type backend struct{ db *DB }

func (b backend) Write(ctx context.Context, w sqlstore.Write, do func(context.Context, sqlstore.Tx) error) error {
	if w.Bulk {
		release, err := b.db.checkpoints.holdBulk(ctx)
		if err != nil {
			return err
		}
		defer release()
		b.db.checkpoints.hadBulk.Store(true)
	}
	if err := b.db.acquire(ctx); err != nil {
		return err
	}
	defer b.db.unlock()
	defer job.Commits(b.db).Notify()
	defer b.db.stmts.trim(maxWriterStatements)
	if w.Lock == sqlstore.Accounts || w.Lock == sqlstore.Everything {
		b.db.cards.Store(nil)
		defer b.db.cards.Store(new(cardCache))
	}
	commit := b.db.commit
	if w.Unsynced {
		commit = b.db.tidy
	}
	err := commit(ctx, func(ctx context.Context, tx *sql.Tx) error {
		return do(ctx, &prepared{tx: tx, conn: b.db.conn, stmts: b.db.stmts, background: w.Background})
	})
	if err == nil && w.Committed != nil {
		w.Committed()
	}
	return err
}

func (b backend) Snapshot(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return b.withReader(ctx, b.db.read, func(ctx context.Context, conn *sql.Conn) error {
		if _, err := conn.ExecContext(ctx, "BEGIN"); err != nil {
			return err
		}
		defer func() {
			if _, err := conn.ExecContext(ctx, "ROLLBACK"); err != nil {
				// Discard the connection: it might keep serving this snapshot.
				_ = conn.Raw(func(any) error { return driver.ErrBadConn })
			}
		}()
		return do(ctx, conn)
	})
}

func (b backend) Read(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return b.withReader(ctx, b.db.read, func(ctx context.Context, conn *sql.Conn) error { return do(ctx, conn) })
}

func (b backend) Poll(ctx context.Context, do func(context.Context, sqlstore.Tx) error) error {
	return b.withReader(ctx, b.db.poll, func(ctx context.Context, conn *sql.Conn) error { return do(ctx, conn) })
}

// AdmitLogin keeps one reader from the reads of friends.
func (b backend) AdmitLogin(ctx context.Context) (done func(), err error) {
	select {
	case b.db.logins <- struct{}{}:
		return func() { <-b.db.logins }, nil
	case <-ctx.Done():
		return nil, mapped(ctx, ctx.Err())
	}
}

// withReader runs do on a connection of pool. ctx limits only the wait for it: the
// queries are short, and making one cancellable costs two goroutines.
func (b backend) withReader(ctx context.Context, pool *sql.DB, do func(context.Context, *sql.Conn) error) error {
	if b.db.isClosing() {
		return mapped(ctx, errClosed)
	}
	conn, err := pool.Conn(ctx)
	if err != nil {
		return mapped(ctx, err)
	}
	defer func() { _ = conn.Close() }()
	return mapped(ctx, do(context.WithoutCancel(ctx), conn))
}

func (b backend) UserCreated(id presence.UserID) { b.db.history.exists(id) }

func (b backend) UserErased(id presence.UserID) {
	b.db.history.forget(id)
	b.db.eraser.woken.Notify()
}
