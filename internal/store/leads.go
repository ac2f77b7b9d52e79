package store

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// Lead records which of a user's devices determines their position.
type Lead struct {
	User  presence.UserID
	Saved presence.Millis
	State string // opaque to the store; it holds no position
}

// Leads keeps the latest Lead of each user. Logins reads it.
type Leads interface {
	// SaveLeads stores the leads of distinct users. It skips those that are older than
	// the stored one, and those of users who do not exist.
	SaveLeads(ctx context.Context, all []Lead) error
}
