package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// HistoryDeleter deletes parts of a user's history.
type HistoryDeleter interface {
	// DeleteHistory deletes the user's rows with from <= TS < to; 0 has no special meaning.
	// When it returns nil the deletion is durable, and no query returns a row that was in
	// the range when it was called. Rows appended later are stored, even if they equal
	// deleted ones. After an error some rows may be gone, and the call can be repeated.
	DeleteHistory(ctx context.Context, user presence.UserID, from, to presence.Millis) error
}

// DeviceHistoryDeleter deletes the history of one device.
type DeviceHistoryDeleter interface {
	// DeleteDeviceHistory is DeleteHistory for the rows whose device equals device.
	DeleteDeviceHistory(ctx context.Context, user presence.UserID, device model.DeviceID, from, to presence.Millis) error
}
