package sqlstore

import (
	"context"
	"database/sql"
)

// ScanRows returns the rows of a query. fields returns a row's destinations.
func ScanRows[T any](ctx context.Context, q Queryer, fields func(*T) []any, query string, args ...any) (all []T, err error) {
	each := collect(&all, fields, query).Each
	err = ScanAll(ctx, q, func(rows *sql.Rows) error { return each(rows) }, query, args...)
	return all, err
}

// ScanColumn returns the values of a one-column query.
func ScanColumn[T any](ctx context.Context, q Queryer, query string, args ...any) ([]T, error) {
	return ScanRows(ctx, q, onlyField[T], query, args...)
}

func onlyField[T any](value *T) []any { return []any{value} }

// ScanMap adds the rows of a two-column query to a map.
func ScanMap[K comparable, V any](ctx context.Context, q Queryer, into map[K]V, query string, args ...any) error {
	return ScanAll(ctx, q, func(rows *sql.Rows) error {
		var key K
		var value V
		err := rows.Scan(&key, &value)
		into[key] = value
		return err
	}, query, args...)
}

// readRows is ScanRows outside a transaction.
func readRows[T any](ctx context.Context, db *DB, fields func(*T) []any, query string, args ...any) (all []T, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) (err error) {
		all, err = ScanRows(ctx, tx, fields, query, args...)
		return err
	})
	return all, err
}

// readColumn is ScanColumn outside a transaction.
func readColumn[T any](ctx context.Context, db *DB, query string, args ...any) ([]T, error) {
	return readRows(ctx, db, onlyField[T], query, args...)
}

// readValue is readRow for a one-column query.
func readValue[T any](ctx context.Context, db *DB, query string, args ...any) (T, error) {
	return readRow(ctx, db, onlyField[T], query, args...)
}

// readRow returns the single row of a query. Without a row it returns store.ErrNotFound.
func readRow[T any](ctx context.Context, db *DB, fields func(*T) []any, query string, args ...any) (value T, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return found(tx.QueryRowContext(ctx, query, args...).Scan(fields(&value)...))
	})
	return value, err
}

// execOnly returns the body of a transaction that runs one statement.
func execOnly(query string, args ...any) func(context.Context, Tx) error {
	return Statement{Query: query, Args: args}.run
}

// Affected runs a statement and returns the number of rows that it changed.
func Affected(ctx context.Context, tx Tx, query string, args ...any) (int64, error) {
	result, err := tx.ExecContext(ctx, query, args...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// execAll runs statements that have the same arguments. Unlike runEach, it sends them one by one.
func execAll(ctx context.Context, tx Tx, args []any, statements ...string) error {
	for _, q := range statements {
		if _, err := tx.ExecContext(ctx, q, args...); err != nil {
			return err
		}
	}
	return nil
}
