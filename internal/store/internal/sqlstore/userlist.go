package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// ListUsers implements store.UserLister.
func (db *DB) ListUsers(ctx context.Context, from presence.PublicID, limit int) (users []presence.PublicID, err error) {
	return readColumn[presence.PublicID](ctx, db, "SELECT public FROM user WHERE public >= ? ORDER BY public LIMIT ?", string(from), limit)
}
