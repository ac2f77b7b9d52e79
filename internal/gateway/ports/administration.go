package ports

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// ErrSuspended means that the operator has suspended the user.
var ErrSuspended = errors.New("the user is suspended")

// ErrErased means that a list, or a token from before the erasure, would create an erased user again.
var ErrErased = errors.New("the user was erased")

// ListedUser is a row of the list of users.
type ListedUser struct {
	User      presence.PublicID
	Name      string
	Seen      presence.Millis // the last report that was stored; 0 = none
	Suspended bool
}

// Administration lists users and locks them out. Changes return ErrNotFound for an unknown user.
type Administration interface {
	// ListUsers returns up to limit users whose ids follow after, in byte order.
	ListUsers(ctx context.Context, after presence.PublicID, limit int) ([]ListedUser, error)
	// SimilarUser returns a user whose id differs from id only in case. It returns "" if
	// there is none, or if id itself exists.
	SimilarUser(ctx context.Context, id presence.PublicID) (presence.PublicID, error)
	// SetSuspended refuses all of a user's credentials, or accepts them again.
	SetSuspended(ctx context.Context, user presence.PublicID, suspended bool) error
	// RevokeAll ends a user's tokens, keys, invites and follow links, except the key or token with the
	// SHA-256 spare, which may be nil. It returns the names of the revoked keys, in order. Tokens issued
	// after it returns are valid.
	RevokeAll(ctx context.Context, user presence.PublicID, spare *[32]byte) ([]model.DeviceID, error)
	// Disconnect is RevokeAll that spares nothing.
	Disconnect(ctx context.Context, user presence.PublicID) error
}
