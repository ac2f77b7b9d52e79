package ports

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// MaxMemberInvites bounds a user's unused invites for new users.
const MaxMemberInvites = 10

// ErrNotFriend refuses the introduction of somebody who is not the caller's friend.
var ErrNotFriend = errors.New("not a friend of the caller")

// OwnInvite is an invite that a browser has created.
type OwnInvite struct {
	Secret  string
	Expires presence.Millis
	User    presence.PublicID // the new user; "" = it signs in the browser's own user
}

// OwnInvites creates invites that end with a browser key, and introduces friends. ErrNotFound
// means that the browser key is revoked, or that the user does not exist.
type OwnInvites interface {
	// InviteBrowser returns an invite for the user of a browser key.
	InviteBrowser(ctx context.Context, key string) (OwnInvite, error)
	// InviteMember creates a user who is a friend of the key's user, inviter. ErrForbidden if that is
	// disabled; ErrTooMany.
	InviteMember(ctx context.Context, key string, inviter presence.PublicID, name string) (OwnInvite, error)

	// InviteIntroducing is InviteMember with introductions. It returns ErrNotFriend unless all friends are the inviter's.
	InviteIntroducing(ctx context.Context, key string, inviter presence.PublicID, name string, friends []presence.PublicID) (OwnInvite, error)
	// InviterName returns the name of the user who created an invite for a new user, or "".
	InviterName(ctx context.Context, invite string) (string, error)
	// IntroducedBy returns the people that an unused invite introduces.
	IntroducedBy(ctx context.Context, invite string) ([]model.Person, error)
	// Answer sends the new user's requests to some of them, and dismisses the others. An offer
	// whose answer fails stays open.
	Answer(ctx context.Context, user presence.UserID, ask, dismiss []presence.PublicID)

	// Introduce offers a a friend request to b, which shows a name and no position. It returns
	// ErrNotFriend unless both are friends of via, and ErrForbidden if it is disabled.
	Introduce(ctx context.Context, via presence.UserID, a, b presence.PublicID) error
	// Introductions lists the friend requests that the user is offered.
	Introductions(ctx context.Context, user presence.UserID) ([]model.Person, error)
	// Dismiss deletes an offer, if it exists.
	Dismiss(ctx context.Context, user presence.UserID, other presence.PublicID) error
}
