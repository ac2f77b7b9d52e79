package sqlstore

import "context"

// deleteBatch runs a statement in a transaction of its own, and returns the number of rows that it deleted.
func (db *DB) deleteBatch(ctx context.Context, w Write, query string, args ...any) (int, error) {
	var n int64
	if err := db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
		result, err := tx.ExecContext(ctx, query, args...)
		if err == nil {
			n, err = result.RowsAffected()
		}
		return err
	}); err != nil {
		return 0, err
	}
	return int(n), nil
}
