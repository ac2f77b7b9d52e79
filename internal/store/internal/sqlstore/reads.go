package sqlstore

import (
	"context"
	"database/sql"
	"slices"

	"github.com/kith-nearby/kith/internal/store"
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
	// With Dialect.Lateral, the rows are those of pgx.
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

// readCalls runs a batch of a callQueue.
func (db *DB) readCalls(ctx context.Context, calls [][]Query) error {
	if db.dialect.Lateral {
		return db.readBatch(ctx, merge(calls)...)
	}
	all := slices.Concat(calls...)
	if _, ok := db.backend.(BatchReader); ok || len(all) == 1 {
		return db.readBatch(ctx, all...)
	}
	// In a transaction, SQLite takes its locks once, and no commit empties its page cache.
	return db.backend.Snapshot(ctx, func(ctx context.Context, tx Tx) error { return readAll(ctx, tx, all...) })
}

// lookUp returns the rows of a query that takes a few index lookups. With one argument, it must suit lateral.
func lookUp[T any](ctx context.Context, db *DB, fields func(*T) []any, text string, args ...any) ([]T, error) {
	return share(ctx, db.lookups, func(all *[]T) []Query { return []Query{collect(all, fields, text, args...)} })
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
