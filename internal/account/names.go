package account

import (
	"context"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Names resolves public ids to inner ids. It caches nothing, because another node may
// erase a user and create the same public id again.
type Names struct{ users store.UserResolver }

func NewNames(users store.UserResolver) *Names { return &Names{users: users} }

// Resolve returns the inner ids of all names with one query, in the same order; 0 = no such user.
func (n *Names) Resolve(ctx context.Context, all []presence.PublicID) ([]presence.UserID, error) {
	return n.users.UserIDs(ctx, all)
}
