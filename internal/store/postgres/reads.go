package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// ReadBatch implements sqlstore.BatchReader. It bypasses the rows of database/sql, each of
// which starts a goroutine.
func (b backend) ReadBatch(ctx context.Context, all []sqlstore.Query) error {
	return b.db.use(ctx, b.db.pool, func(ctx context.Context, s *session) error {
		return s.autocommit(ctx, func() error { return s.ReadBatch(ctx, all) })
	})
}

// ReadBatch implements sqlstore.BatchReader.
func (s *session) ReadBatch(ctx context.Context, all []sqlstore.Query) error {
	var batch pgx.Batch
	for _, q := range all {
		text, args := s.prepare(q.Text, q.Args)
		batch.Queue(text, args...).Query(func(rows pgx.Rows) error {
			for rows.Next() {
				if err := q.Each(rows); err != nil {
					return err
				}
			}
			return rows.Err()
		})
	}
	return s.native(func(c *pgx.Conn) error { return c.SendBatch(ctx, &batch).Close() })
}
