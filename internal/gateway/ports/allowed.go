package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Allowed is what a socket needs to tell its user what they allow.
type Allowed interface {
	// Rules reads the user's rules from the store.
	Rules(ctx context.Context, user presence.UserID) (*model.Rules, error)
	// WatchExposure has a model.Exposure pushed to conn, now and on every change. The first one
	// returns rules, which may be nil. It does not block.
	WatchExposure(user presence.UserID, conn model.ConnID, rules *model.Rules)
	// Withholds reports whether the user's reports are kept from their actor, because the store has refused a restriction.
	Withholds(user presence.UserID) bool
}
