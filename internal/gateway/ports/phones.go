package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Phones remembers what devices without a connection have reported.
type Phones interface {
	// LastFix returns the newest fix in history that says where a device is. ErrNotFound, ErrUnavailable.
	LastFix(ctx context.Context, user presence.UserID, device model.DeviceID) (model.Fix, error)
	// Repeats reports whether a fix that has just arrived is a heartbeat: it has the time of the
	// device's newest fix, and is neither an immediate retry nor part of a backlog. ErrUnavailable.
	Repeats(ctx context.Context, user presence.UserID, device model.DeviceID, fix *model.Fix) (bool, error)
	// AddDrop adds to a device's total. Drops shows it on every node at once, or within a
	// second if the user causes many.
	AddDrop(ctx context.Context, user presence.UserID, drop model.Drop)
	// Drops returns the totals of a user's devices. ErrUnavailable.
	Drops(ctx context.Context, user presence.UserID) ([]model.Drop, error)
	// DateHeartbeat returns the time to give a heartbeat that repeats fix. The heartbeat may be late,
	// or overtake queued points. ErrUnavailable.
	DateHeartbeat(ctx context.Context, user presence.UserID, fix *model.Fix) (presence.Millis, error)
	// LastFixMayBeWithheld reports whether a restriction has ended since the user's last fix over HTTP. ErrUnavailable.
	LastFixMayBeWithheld(ctx context.Context, user presence.UserID) (bool, error)
}
