package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/store"
)

// FillQueues makes the queues of all webhooks count as full.
func (db *DB) FillQueues() error {
	return db.backend.Write(context.Background(), Write{Lock: Accounts}, func(ctx context.Context, tx Tx) error {
		_, err := tx.ExecContext(ctx, "UPDATE webhook SET waiting = ?", int64(store.MaxFriendshipEvents))
		return err
	})
}
