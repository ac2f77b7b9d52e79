package ports

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/presence"
)

// ErrBackendFriends refuses a client's request or acceptance of a friendship.
var ErrBackendFriends = fmt.Errorf("%w: only the backend creates friendships", ErrForbidden)

// ErrNoFriendship answers a share with one user who is not a friend. It is the same for a user who
// does not exist, and for one who blocks the caller.
var ErrNoFriendship = fmt.Errorf("%w: the two users are not friends", ErrNotFound)

// ErrRemoved refuses the operator a friendship that one of its users has ended.
var ErrRemoved = errors.New("one of the two users has ended this friendship")

// FriendLists lets the operator replace all friendships of a user.
type FriendLists interface {
	// ReplaceFriends makes friends the user's only friends, in one transaction. ErrNotFound.
	ReplaceFriends(ctx context.Context, user presence.PublicID, friends []presence.PublicID) (Replacement, error)
}

// Replacement is the result of ReplaceFriends.
type Replacement struct {
	Added, Removed int
	Skipped        []presence.PublicID // unknown, blocked, removed by a user, or at the friend limit
}
