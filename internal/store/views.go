package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Home identifies the process that is responsible for a stored view. 0 is unknown: nodes
// of release bac7e9d record none.
type Home int64

// View is a user's stored view.
type View struct {
	Near
	Homes []Home // of its pairs, without duplicates
}

// StoredViews lets each node of a cluster audit its own part of what Events has recorded.
// Only pairs that are near count.
type StoredViews interface {
	// PublishFrom is Events.Publish, and makes home responsible for the pairs.
	PublishFrom(ctx context.Context, home Home, all []*model.Transition, most int) (events int, err error)
	// Views returns the views of those users who have one, in order.
	Views(ctx context.Context, users []presence.UserID) ([]View, error)
	// MoveViews makes home responsible for the views of users.
	MoveViews(ctx context.Context, home Home, users []presence.UserID) error
	// ViewHomes returns the homes that are responsible for a pair, in order.
	ViewHomes(ctx context.Context) ([]Home, error)
	// Viewers returns at most limit users after after with a pair of home, in order.
	Viewers(ctx context.Context, home Home, after presence.UserID, limit int) ([]presence.UserID, error)
}
