package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Tracker is a device that reports over HTTP, and when it did last. It has no connection,
// so it does not notice a restart of the node and may say nothing for long after one.
type Tracker struct {
	User   presence.UserID
	Device model.DeviceID
	TS     presence.Millis // of the fix that it reported, which is in history
	Heard  presence.Millis // when it reported
	Rests  presence.Millis // see model.Batch
	Every  presence.Millis // see model.Batch

	Home    Home          // the node that serves the user; 0 on a single node
	Session model.Session // of the user at Home; 0 = unknown
}

// Trackers keeps the last one of each user.
type Trackers interface {
	// SaveTrackers keeps those that are later than what is known of their users.
	SaveTrackers(ctx context.Context, all []Tracker) error
	// Trackers returns at most limit of users above after, in order of User, that reported
	// after since.
	Trackers(ctx context.Context, since presence.Millis, after presence.UserID, limit int) ([]Tracker, error)
}
