package ports

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// MaxMemberInvites bounds a user's unused invites for new users.
const MaxMemberInvites = 10

// OwnInvite is an invite that a browser has created.
type OwnInvite struct {
	Secret  string
	Expires presence.Millis
	User    presence.PublicID // the new user; "" = it signs in the browser's own user
}

// OwnInvites creates invites that end with a browser key. ErrNotFound
// means that the browser key is revoked, or that the user does not exist.
type OwnInvites interface {
	// InviteBrowser returns an invite for the user of a browser key.
	InviteBrowser(ctx context.Context, key string) (OwnInvite, error)
	// InviteMember creates a user who is a friend of the key's user, inviter. ErrForbidden if that is
	// disabled; ErrTooMany.
	InviteMember(ctx context.Context, key string, inviter presence.PublicID, name string) (OwnInvite, error)
}
