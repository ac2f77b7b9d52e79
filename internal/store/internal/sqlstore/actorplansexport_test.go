package sqlstore

import (
	"context"
	"database/sql"
)

// Explaining returns a DB on the same backend that also explains each query of its reads.
// seen gets the rows of the plan.
func (db *DB) Explaining(explain string, seen func(*sql.Rows) error) *DB {
	return New(explainingBackend{db.backend, explain, seen}, db.dialect)
}

type explainingBackend struct {
	Backend
	explain string
	seen    func(*sql.Rows) error
}

func (b explainingBackend) Read(ctx context.Context, do func(context.Context, Tx) error) error {
	return b.Backend.Read(ctx, func(ctx context.Context, tx Tx) error { return do(ctx, explainingTx{tx, b}) })
}

type explainingTx struct {
	Tx
	backend explainingBackend
}

func (tx explainingTx) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	if err := ScanAll(ctx, tx.Tx, tx.backend.seen, tx.backend.explain+" "+query, args...); err != nil {
		return nil, err
	}
	return tx.Tx.QueryContext(ctx, query, args...)
}
