package sqlstore

import (
	"context"
	"database/sql"
	"sync"
	"time"

	"github.com/kith-nearby/kith/store"
)

// Row is the current row of a result.
type Row interface{ Scan(dest ...any) error }

// Query is a read that can be sent together with others.
type Query struct {
	Text string
	Args []any
	Each func(Row) error
}

// BatchReader is a Backend or a Tx for which a round trip costs more than a small query.
type BatchReader interface {
	// ReadBatch runs the queries in order, in one round trip. Each may see a later state.
	ReadBatch(ctx context.Context, all []Query) error
}

// readBatch runs the queries on one connection.
func (db *DB) readBatch(ctx context.Context, all ...Query) error {
	if b, ok := db.backend.(BatchReader); ok {
		return b.ReadBatch(ctx, all)
	}
	return db.backend.Read(ctx, func(ctx context.Context, tx Tx) error { return readAll(ctx, tx, all...) })
}

// readAll runs the queries in order.
func readAll(ctx context.Context, tx Tx, all ...Query) error {
	if b, ok := tx.(BatchReader); ok && len(all) > 0 {
		return b.ReadBatch(ctx, all)
	}
	for _, q := range all {
		if err := ScanAll(ctx, tx, func(rows *sql.Rows) error { return q.Each(rows) }, q.Text, q.Args...); err != nil {
			return err
		}
	}
	return nil
}

// collect returns a query that appends its rows to all. fields returns a row's destinations.
func collect[T any](all *[]T, fields func(*T) []any, text string, args ...any) Query {
	return Query{text, args, func(row Row) error {
		*all = append(*all, *new(T))
		return row.Scan(fields(&(*all)[len(*all)-1])...)
	}}
}

const (
	maxLookups = 64 // per batch
	// lookupPatience is how long a batch waits for the one before it, whose connection may hang.
	lookupPatience = 10 * time.Millisecond
)

// lookups sends concurrent small reads together. Those that arrive while a batch is in the
// database form the next one, which its first caller sends. A read is sent after it was
// called, so it sees every commit that a read of its own would see.
type lookups struct {
	turn chan struct{} // holds one token while a batch is in the database

	mu   sync.Mutex
	next *lookupBatch // nil = none is accepting queries
}

type lookupBatch struct {
	queries   []Query
	done      chan struct{}
	err       error
	abandoned bool // it failed because its sender's context ended
}

// lookUp returns the rows of a query that takes a few index lookups.
func lookUp[T any](ctx context.Context, db *DB, fields func(*T) []any, text string, args ...any) ([]T, error) {
	if _, ok := db.backend.(BatchReader); ok && ctx.Err() == nil {
		var shared []T // a batch may still write to it after ctx has ended
		switch again, err := db.share(ctx, collect(&shared, fields, text, args...)); {
		case err == nil:
			return shared, nil
		case !again:
			return nil, err
		}
	}
	var all []T
	if err := db.readBatch(ctx, collect(&all, fields, text, args...)); err != nil {
		return nil, err
	}
	return all, nil
}

// lookUpOne is lookUp for a query of one row. Without a row it returns store.ErrNotFound.
func lookUpOne[T any](ctx context.Context, db *DB, fields func(*T) []any, text string, args ...any) (one T, err error) {
	all, err := lookUp(ctx, db, fields, text, args...)
	switch {
	case err != nil:
		return one, err
	case len(all) == 0:
		return one, store.ErrNotFound
	}
	return all[0], nil
}

// share runs q in the next batch. again is true if the error is another caller's.
func (db *DB) share(ctx context.Context, q Query) (again bool, err error) {
	l := &db.lookups
	l.mu.Lock()
	b := l.next
	first := b == nil || len(b.queries) == maxLookups
	if first {
		b = &lookupBatch{done: make(chan struct{})}
		l.next = b
	}
	b.queries = append(b.queries, q)
	l.mu.Unlock()
	if first {
		return false, db.send(ctx, b)
	}
	select {
	case <-b.done:
		return b.abandoned, b.err
	case <-ctx.Done():
		return false, cancelled(ctx)
	}
}

func (db *DB) send(ctx context.Context, b *lookupBatch) error {
	l := &db.lookups
	defer close(b.done)
	if l.await() {
		defer func() { <-l.turn }()
	}
	l.mu.Lock()
	if l.next == b {
		l.next = nil
	}
	l.mu.Unlock()
	b.err, b.abandoned = store.ErrUnavailable, true // in case of a panic
	b.err = db.readBatch(ctx, b.queries...)
	b.abandoned = b.err != nil && ctx.Err() != nil
	return b.err
}

// await takes the turn, or returns false after lookupPatience.
func (l *lookups) await() bool {
	select {
	case l.turn <- struct{}{}:
		return true
	default:
	}
	select {
	case l.turn <- struct{}{}:
		return true
	case <-time.After(lookupPatience):
		return false
	}
}
