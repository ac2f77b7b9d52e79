package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// DeviceKeys stores the hashes of app and browser keys. Erasing a user revokes them.
type DeviceKeys interface {
	// AddAppKey returns ErrNotFound, ErrTaken if a key of the user has this name, or ErrTooMany.
	AddAppKey(ctx context.Context, user presence.UserID, device model.DeviceID, key Secret, now presence.Millis) error
	// DeviceKey returns ErrNotFound for a revoked or unknown key.
	DeviceKey(ctx context.Context, key Secret) (model.DeviceKey, error)
	// DeviceKeys lists a user's keys, oldest first.
	DeviceKeys(ctx context.Context, user presence.UserID) ([]model.DeviceKey, error)
	// TouchKey sets LastSeen. A power failure may undo it.
	TouchKey(ctx context.Context, key Secret, now presence.Millis) error
	// RevokeKey deletes a key. ErrNotFound.
	RevokeKey(ctx context.Context, user presence.UserID, device model.DeviceID) error
}

// DroppedPoints stores how many points of each device were dropped, and why.
type DroppedPoints interface {
	// AddDrops adds to the totals of devices, with at most one entry for each. A user keeps the
	// MaxDrops newest totals. Adding or revoking an app key resets the total of its device.
	AddDrops(ctx context.Context, drops map[presence.UserID][]model.Drop) error
	// Drops returns a user's totals in order of device.
	Drops(ctx context.Context, user presence.UserID) ([]model.Drop, error)
}

// MaxDrops bounds the devices of a user whose dropped points are counted. It exceeds
// model.MaxDeviceKeys because a user token can name any device.
const MaxDrops = 64

// Revocations lets a node find out which of the keys in use were revoked.
type Revocations interface {
	// RevokedKeys returns those of keys that are not stored, in any order.
	RevokedKeys(ctx context.Context, keys []Secret) ([]Secret, error)
}

// MaxSignIns bounds a user's unused invites. One more replaces the oldest.
const MaxSignIns = 20

// SignIns stores the hashes of invites that sign a browser in.
type SignIns interface {
	// AddSignIn returns ErrNotFound if the user does not exist.
	AddSignIn(ctx context.Context, user presence.UserID, invite Secret, expires presence.Millis) error
	// ReplaceSignIns is AddSignIn that also deletes the user's unused invites. It counts those that had not expired.
	ReplaceSignIns(ctx context.Context, user presence.UserID, invite Secret, expires, now presence.Millis) (replaced int, err error)
	// SignIn returns ErrNotFound for a used, expired or unknown invite.
	SignIn(ctx context.Context, invite Secret, now presence.Millis) (model.SignIn, error)
	// RedeemSignIn atomically replaces an invite with a browser key. A name that is taken
	// gets a number. ErrNotFound; ErrTooMany, which keeps the invite.
	RedeemSignIn(ctx context.Context, invite, key Secret, device model.DeviceID, now presence.Millis) (model.DeviceKey, error)
	// CancelSignIns deletes a user's unused invites.
	CancelSignIns(ctx context.Context, user presence.UserID) error
}
