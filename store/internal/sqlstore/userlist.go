package sqlstore

import (
	"context"
	"database/sql"

	"github.com/kith-nearby/kith/presence"
)

// ListUsers implements store.UserLister.
func (db *DB) ListUsers(ctx context.Context, from presence.PublicID, limit int) (users []presence.PublicID, err error) {
	err = db.backend.Read(ctx, func(ctx context.Context, tx Tx) error {
		return ScanAll(ctx, tx, func(rows *sql.Rows) error {
			var user presence.PublicID
			err := rows.Scan(&user)
			users = append(users, user)
			return err
		}, "SELECT public FROM user WHERE public >= ? ORDER BY public LIMIT ?", string(from), limit)
	})
	return users, err
}
