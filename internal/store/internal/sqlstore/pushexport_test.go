package sqlstore

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// EnqueuePush implements storetest.PushDatabase for the stores that embed DB.
func (db *DB) EnqueuePush(viewers []presence.UserID, about presence.UserID, a *model.Alert, now presence.Millis) error {
	return db.change(context.Background(), ofUsers(viewers...), func(ctx context.Context, tx Tx) error {
		return db.enqueuePush(ctx, tx, viewers, about, storedAlertOf(a, basis{}), now, true)
	})
}
