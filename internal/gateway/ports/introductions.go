package ports

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/presence"
)

// ErrNotFriend refuses the introduction of somebody who is not the caller's friend.
var ErrNotFriend = errors.New("not a friend of the caller")

// Introductions is an optional extension of OwnInvites. An introduction offers a user a friend request
// to a friend's friend. It shows a name, and no position.
type Introductions interface {
	// Introduce offers a a request to b. It returns ErrNotFriend unless both are friends of via, and
	// ErrForbidden if it is disabled.
	Introduce(ctx context.Context, via presence.UserID, a, b presence.PublicID) error
	// Introductions lists the friend requests that the user is offered.
	Introductions(ctx context.Context, user presence.UserID) ([]presence.Person, error)
	// Dismiss deletes an offer, if it exists.
	Dismiss(ctx context.Context, user presence.UserID, other presence.PublicID) error
}

// IntroducingInvites is an optional extension of OwnInvites, for invites that carry introductions.
type IntroducingInvites interface {
	// InviteIntroducing is InviteMember. It returns ErrNotFriend unless all friends are the inviter's.
	InviteIntroducing(ctx context.Context, key string, inviter presence.PublicID, name string, friends []presence.PublicID) (OwnInvite, error)
	// InviterName returns the name of the user who created an invite for a new user, or "".
	InviterName(ctx context.Context, invite string) (string, error)
	// IntroducedBy returns the people that an unused invite introduces.
	IntroducedBy(ctx context.Context, invite string) ([]presence.Person, error)
	// Answer sends the new user's requests to some of them, and dismisses the others. An offer
	// whose answer fails stays open.
	Answer(ctx context.Context, user presence.UserID, ask, dismiss []presence.PublicID)
}
