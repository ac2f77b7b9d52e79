package sqlstore

import (
	"context"
	"database/sql"
	"errors"

	"github.com/kith-nearby/kith/store"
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

// loggedTx is a transaction that holds the Accounts lock.
type loggedTx struct {
	Tx
	db      *DB
	changes []store.Change
	pending []Statement // sent by flush

	// While a wave runs:
	rev               uint64 // the counter
	friendships, kept batch  // rows that are written last, with one statement per table
}

// later queues a write.
func (l *loggedTx) later(query string, args ...any) {
	l.pending = append(l.pending, Statement{Query: query, Args: args})
}

// nextRev is the function nextRev for the members of a wave.
func (l *loggedTx) nextRev() uint64 {
	l.rev++
	return l.rev
}

// flush runs the queued writes, and then more.
func (l *loggedTx) flush(ctx context.Context, more ...Statement) error {
	all := append(l.pending, more...)
	l.pending = nil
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

func (s Statement) run(ctx context.Context, tx Tx) (err error) {
	if s.Into == nil {
		_, err = tx.ExecContext(ctx, s.Query, s.Args...)
	} else if err = tx.QueryRowContext(ctx, s.Query, s.Args...).Scan(s.Into...); errors.Is(err, sql.ErrNoRows) {
		return nil
	}
	return err
}
