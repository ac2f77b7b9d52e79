package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/internal/store"
)

// Statement is a statement that can be sent together with others.
type Statement struct {
	Query string
	Args  []any
	Into  []any // for a query of at most one row; unchanged if there is none
}

// Pipeliner is a Tx that runs several statements, in order, in one round trip.
type Pipeliner interface {
	Pipeline(ctx context.Context, all []Statement) error
}

// loggedTx is a transaction under Accounts or Owners that can take revisions and log changes.
type loggedTx struct {
	Tx
	db      *DB
	changes []store.Change
	pending []Statement // sent by flush
	sent    int         // statements that may have written

	rev               uint64 // the last that it has taken; see loadRev
	friendships, kept batch  // rows that a wave writes last, with one statement per table

	// Only under Owners:
	shared         SharedTx
	held           map[Owner]bool
	base, reserved uint64 // its revisions follow base
}

func (l *loggedTx) self() *loggedTx { return l }

// loggedOf returns the loggedTx that tx is or embeds, or nil.
func loggedOf(tx Tx) *loggedTx {
	if l, ok := tx.(interface{ self() *loggedTx }); ok {
		return l.self()
	}
	return nil
}

// ExecContext implements Tx.
func (l *loggedTx) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	l.sent++
	return l.Tx.ExecContext(ctx, query, args...)
}

// later queues a write.
func (l *loggedTx) later(query string, args ...any) {
	l.pending = append(l.pending, Statement{Query: query, Args: args})
}

// flush runs the queued writes, and then more.
func (l *loggedTx) flush(ctx context.Context, more ...Statement) error {
	all := append(l.pending, more...)
	l.pending, l.sent = nil, l.sent+len(all)
	if p, ok := l.Tx.(Pipeliner); ok && len(all) > 1 {
		return p.Pipeline(ctx, all)
	}
	for _, s := range all {
		if err := s.run(ctx, l.Tx); err != nil {
			return err
		}
	}
	return nil
}

// runEach runs statements that have the same argument, in one round trip.
func runEach(ctx context.Context, tx Tx, arg any, statements ...string) error {
	writes := loggedTx{Tx: tx}
	if l := loggedOf(tx); l != nil {
		writes.Tx, l.sent = l.Tx, l.sent+len(statements)
	}
	for _, q := range statements {
		writes.later(q, arg)
	}
	return writes.flush(ctx)
}

func (s Statement) run(ctx context.Context, tx Tx) (err error) {
	if s.Into == nil {
		_, err = tx.ExecContext(ctx, s.Query, s.Args...)
	} else if err = tx.QueryRowContext(ctx, s.Query, s.Args...).Scan(s.Into...); errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	return err
}
