package postgres

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// Clock returns the server's time.
func (db *DB) Clock(ctx context.Context) (now presence.Millis, err error) {
	err = db.use(ctx, db.control, func(ctx context.Context, s *session) error {
		return s.QueryRowContext(ctx, "SELECT "+dialect.NowMillis).Scan(&now)
	})
	return now, err
}
