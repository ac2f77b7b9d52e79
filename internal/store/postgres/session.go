package postgres

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"
)

// session is a connection lent to one call. It implements sqlstore.Tx.
type session struct {
	db      *DB
	conn    *sql.Conn
	timeout *time.Timer // restarted by each statement
	detach  func() bool // stops the caller's context from cancelling the session
	*connState
	ordering
	unchanged bool // a statement has affected no row
}

// use runs do on a connection of pool and maps its error.
func (db *DB) use(caller context.Context, pool *pool, do func(context.Context, *session) error) error {
	if caller.Err() != nil {
		return mapped(caller.Err())
	}
	if db.life.Err() != nil {
		return errClosed
	}
	if err := db.barred.Load(); err != nil && pool != db.control {
		return err
	}
	ctx, cancel := context.WithCancelCause(db.life)
	defer cancel(nil)
	s := &session{
		db:      db,
		timeout: time.AfterFunc(db.o.Timeout, func() { cancel(errTimeout) }),
		detach:  context.AfterFunc(caller, func() { cancel(mapped(caller.Err())) }),
	}
	defer s.timeout.Stop()
	defer s.detach()
	var err error
	if s.conn, err = db.acquire(ctx, pool); err == nil {
		defer func() { s.release(ctx, err) }()
		_ = s.native(func(c *pgx.Conn) error { // cannot fail before the first statement
			s.connState = stateOf(c.PgConn())
			return nil
		})
		s.unreplicated = false
		if err = do(ctx, s); s.unreplicated {
			err = errUnreplicated
		}
	}
	switch {
	case err == nil:
		return nil
	case db.life.Err() != nil:
		return errClosed
	case ctx.Err() != nil && (caller.Err() != nil || !atLimit(err)): // a limit says more than "timed out"
		return context.Cause(ctx)
	}
	return db.noteDenial(mapped(err))
}

// release rolls back an open transaction and returns the connection to its pool. It
// discards a connection to a read-only server, so that the next one can find the primary.
func (s *session) release(ctx context.Context, failure error) {
	_ = s.native(func(c *pgx.Conn) error {
		if c.PgConn().TxStatus() != 'I' {
			if _, err := c.Exec(ctx, "ROLLBACK"); err != nil {
				return driver.ErrBadConn
			}
		}
		if c.IsClosed() || hasCode(mapped(failure), codeReadOnly) {
			return driver.ErrBadConn
		}
		return nil
	})
	_ = s.conn.Close()
}

func (s *session) native(do func(*pgx.Conn) error) error {
	return s.conn.Raw(func(c any) error { return do(c.(*stdlib.Conn).Conn()) })
}

// script runs statements without arguments in one round trip.
func (s *session) script(ctx context.Context, statements ...string) error {
	s.timeout.Reset(s.db.o.Timeout)
	_, err := s.conn.ExecContext(ctx, strings.Join(statements, ";"))
	return err
}

// Statements that start a transaction.
const (
	readWrite = "BEGIN ISOLATION LEVEL READ COMMITTED"
	snapshot  = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"
)

// begin returns the statements that open a transaction. Like those of durableCommit, each
// can also be sent in a pipeline.
func (s *session) begin(start string) []string {
	if s.pooled {
		return []string{start, s.db.overrides(s.connState)}
	}
	return []string{start}
}

// durableCommit ends a transaction whose success promises durability (G5).
var durableCommit = []string{awaitStandby, "COMMIT"}

// autocommit runs statements that need no transaction. It opens one if nothing else can
// override the role's settings.
func (s *session) autocommit(ctx context.Context, do func() error) error {
	if !s.badDefaults {
		return do()
	}
	return s.inTransaction(ctx, do)
}

func (s *session) inTransaction(ctx context.Context, do func() error) error {
	if err := s.script(ctx, s.begin(readWrite)...); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	return s.script(ctx, "COMMIT")
}

func (s *session) prepare(query string, args []any) (string, []any) {
	s.timeout.Reset(s.db.o.Timeout)
	cached, ok := s.db.statements.Load(query)
	if !ok {
		cached, _ = s.db.statements.LoadOrStore(query, translate(query, args))
	}
	st := cached.(*statement)
	values := make([]any, len(st.args))
	for i, from := range st.args {
		values[i], _ = bind(args[from])
	}
	return st.text, values
}

func (s *session) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	query, args = s.prepare(query, args)
	result, err := s.conn.ExecContext(ctx, query, args...)
	if err == nil {
		n, _ := result.RowsAffected() // pgx never fails here
		s.unchanged = s.unchanged || n == 0
	}
	return result, err
}

func (s *session) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	query, args = s.prepare(query, args)
	return s.conn.QueryContext(ctx, query, args...)
}

func (s *session) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	query, args = s.prepare(query, args)
	return s.conn.QueryRowContext(ctx, query, args...)
}
