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

// DeviceHistoryDeleter is implemented by Histories that can delete the fixes of one device.
type DeviceHistoryDeleter interface {
	// DeleteDeviceHistory is DeleteHistory for the fixes of one device.
	DeleteDeviceHistory(ctx context.Context, user presence.PublicID, device presence.DeviceID, from, to presence.Millis) error
}

// FixAwaiter is implemented by Histories whose node may delay the commit of a fix.
type FixAwaiter interface {
	// AwaitFixes returns once the user's delayed fixes on this node are in history, or after a second.
	AwaitFixes(ctx context.Context, user presence.UserID)
}
