package store

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// ErrSuspended is returned when a key or an invite of a suspended user is created or an invite is used.
var ErrSuspended = errors.New("store: the user is suspended")

// Lockout is a user's access after a suspension or a disconnect.
type Lockout struct {
	User   presence.UserID
	Access model.Access
}

// ListedUser is a user with the time of the last report that was written; 0 = none.
type ListedUser struct {
	User
	Seen presence.Millis
}

// Administration lists users and locks them out. Changes return ErrNotFound for an unknown user.
type Administration interface {
	// UserPage returns up to limit users whose ids follow after, in byte order.
	UserPage(ctx context.Context, after presence.PublicID, limit int) ([]ListedUser, error)
	// SimilarUsers maps each of ids that is not a user to a user whose id differs only in case, if any.
	SimilarUsers(ctx context.Context, ids []presence.PublicID) (map[presence.PublicID]presence.PublicID, error)
	// Suspend sets Access.Suspended, and Unsuspend clears it.
	Suspend(ctx context.Context, id presence.UserID) (Lockout, error)
	Unsuspend(ctx context.Context, id presence.UserID) error
	// RevokeAll raises Access.NotBefore, and deletes the user's keys, unused invites, follow links and push
	// subscriptions. The key or token with the hash spare, unless that is nil, stays valid. It returns the
	// names of the deleted keys, in order.
	RevokeAll(ctx context.Context, id presence.UserID, notBefore presence.Millis, spare *Secret) (Lockout, []model.DeviceID, error)
	// Lockouts returns the access of those users who have ever been locked out.
	Lockouts(ctx context.Context, ids []presence.UserID) ([]Lockout, error)
}
