package ports

import (
	"context"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/presence"
)

// ErrNoLink means that the user has no active link with an id.
var ErrNoLink = fmt.Errorf("%w: no such link", ErrNotFound)

// FollowLinks manages the links by which people without an account follow a user.
type FollowLinks interface {
	// Create returns a new link and its URL, which has the secret. ErrTooMany.
	Create(ctx context.Context, user presence.UserID, name string, lifetime time.Duration) (link followlink.Link, url string, err error)
	List(ctx context.Context, user presence.UserID) ([]followlink.Link, error)
	// End is a protective choice. ErrNoLink.
	End(ctx context.Context, user presence.UserID, id string) error
}

// Viewers admits the viewers of follow links.
type Viewers interface {
	// Watch admits a new viewer by a link's secret, or an earlier one by token. ErrInvite, ErrNoSeat.
	Watch(ctx context.Context, secret, token string) (viewer Guest, sharer presence.RoomPeer, err error)
}

// ViewerToken is how the token of a viewer begins.
const ViewerToken = GuestToken + followlink.SecretPrefix
