package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/kith-nearby/kith/internal/store/internal/sqlstore"
)

// Pipeline implements sqlstore.Pipeliner.
func (s *session) Pipeline(ctx context.Context, all []sqlstore.Statement) error {
	var batch pgx.Batch
	for _, st := range all {
		query, args := s.prepare(st.Query, st.Args)
		queued := batch.Queue(query, args...)
		if st.Into == nil {
			continue
		}
		queued.QueryRow(func(row pgx.Row) error {
			if err := row.Scan(st.Into...); !errors.Is(err, pgx.ErrNoRows) {
				return err
			}
			return nil
		})
	}
	return s.native(func(c *pgx.Conn) error { return c.SendBatch(ctx, &batch).Close() })
}
