package store

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// FriendSync keeps friendships in step with those of an application's backend.
type FriendSync interface {
	// ReplaceFriends makes friends the only friends of user, in one transaction. It acts as
	// Befriend and Separate do, and ignores duplicates. Errors: ErrNotFound if user does not
	// exist, ErrSelf, and ErrTooMany for more than MaxFriends entries.
	ReplaceFriends(ctx context.Context, user presence.PublicID, friends []presence.PublicID) (Replacement, error)
	// EraseSelf is Erase at the user's own request: webhooks get the end of each friendship.
	EraseSelf(ctx context.Context, id presence.UserID, now presence.Millis) (Erased, error)
}

// Replacement is the result of ReplaceFriends.
type Replacement struct {
	Added, Removed int
	// Skipped lists, in the order given, those who do not exist, block or are blocked by
	// the user, or already have MaxFriends, and those with whom a friendship was removed (S10).
	Skipped []presence.PublicID
	Changes []Change // as logged, with the removals first
}
