package ports

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// HistoryDeleter is implemented by Histories that can delete.
type HistoryDeleter interface {
	// DeleteHistory durably deletes a user's fixes from from up to, but not including, to.
	// ErrNotFound, ErrUnavailable.
	DeleteHistory(ctx context.Context, user presence.PublicID, from, to presence.Millis) error
}
