package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Keys issues, checks and revokes app and browser keys. Any call may fail with ErrUnavailable.
type Keys interface {
	// Check returns ErrNotFound for a revoked or unknown key.
	Check(ctx context.Context, key string) (model.DeviceKey, error)
	// Watch calls revoked within a second of the key's revocation on any node, until stop is
	// called. Call it before Check, so that no revocation falls between the two. revoked
	// must not block, and may be called more than once.
	Watch(key string, revoked func()) (stop func())
	// Add returns a new app key. ErrNotFound; ErrConflict if the name is taken; ErrTooMany.
	Add(ctx context.Context, user presence.PublicID, device model.DeviceID) (string, error)
	// List returns a user's keys, oldest first. ErrNotFound.
	List(ctx context.Context, user presence.PublicID) ([]model.DeviceKey, error)
	// Revoke returns ErrNotFound if there is no such user or device.
	Revoke(ctx context.Context, user presence.PublicID, device model.DeviceID) error
}

// InviteOptions configures SignIns.Invite.
type InviteOptions struct {
	KeepEarlier bool // the user's unused invites stay valid
}

// SignInInvite is an invite that the operator has created.
type SignInInvite struct {
	Secret   string
	Expires  presence.Millis
	Replaced int // unused invites that it has ended
}

// SignIns issues and redeems the invites that sign a browser in. ErrNotFound means an
// unknown user, or an invite that is used, expired or unknown.
type SignIns interface {
	Invite(ctx context.Context, user presence.PublicID, o InviteOptions) (SignInInvite, error)
	CancelInvites(ctx context.Context, user presence.PublicID) error
	// Preview does not use the invite up.
	Preview(ctx context.Context, invite string) (model.SignIn, error)
	// Redeem exchanges an invite for a browser key. ErrTooMany keeps the invite.
	Redeem(ctx context.Context, invite string, device model.DeviceID) (string, model.DeviceKey, error)
}
