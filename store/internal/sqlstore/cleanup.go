package sqlstore

import (
	"context"
	"fmt"
)

// cleanupBatch is the number of rows that a cleanup changes in one transaction.
const cleanupBatch = 1000

// inBatches runs a statement on successive ranges of an indexed key, each in a transaction of its
// own. rows is a table with a WHERE clause, over which the ranges are counted. The statement must
// end in a WHERE clause. Both can use args, from ?3 on.
func (db *DB) inBatches(ctx context.Context, w Write, rows, key, statement string, args ...any) error {
	limit := fmt.Sprintf("SELECT coalesce((SELECT %s FROM %s AND %[1]s > ?1 ORDER BY %[1]s LIMIT 1 OFFSET %[3]d), ?2)", key, rows, cleanupBatch-1)
	inRange := fmt.Sprintf(" AND %s > ?1 AND %[1]s <= ?2", key)
	if statement += inRange; w.Lock == Rows {
		statement += db.skippingLocked(rows + inRange)
	}
	for after, last := int64(-1), int64(0); after != end; after = last {
		if err := db.backend.Write(ctx, w, func(ctx context.Context, tx Tx) error {
			err := tx.QueryRowContext(ctx, limit, append([]any{after, end}, args...)...).Scan(&last)
			if err == nil {
				_, err = tx.ExecContext(ctx, statement, append([]any{after, last}, args...)...)
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// trimExpired is inBatches with a time as ?3. It leaves rows that are being changed to its next call.
func (db *DB) trimExpired(ctx context.Context, rows, key, statement string, before int64) error {
	found, err := lookUp(ctx, db, func(n *int) []any { return []any{n} }, "SELECT 1 FROM "+rows+" LIMIT ?1 OFFSET ?2", 1, 0, before)
	if err != nil || len(found) == 0 {
		return err
	}
	return db.inBatches(ctx, Write{Lock: Rows, Background: true, Unsynced: true}, rows, key, statement, before)
}
