package store

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Leases elects one of the processes that share a database. Leases expire by the
// database's clock.
type Leases interface {
	// Lease acquires or renews the named lease for ttl. held is false while another
	// holder's lease has not expired.
	Lease(ctx context.Context, name, holder string, ttl time.Duration) (held bool, err error)
	// EndLease releases the lease if holder has it.
	EndLease(ctx context.Context, name, holder string) error
	// LeaseHolder returns the holder of the lease, or "" if it is free.
	LeaseHolder(ctx context.Context, name string) (string, error)
	// ListLeases returns all leases, also those that have expired and were never released.
	ListLeases(ctx context.Context) ([]Lease, error)
}

// Lease is a row of Leases.
type Lease struct {
	Name, Holder string
	Expired      bool
}

// SessionStep is the least distance between two results of NextSession for one user.
// A node may use the numbers in between without asking the store.
const SessionStep = 1_000_000

// SessionNumbers orders the sessions of a user across nodes whose clocks differ.
type SessionNumbers interface {
	// NextSession stores and returns the greater of atLeast and the previous result plus
	// SessionStep. user may be a guest. ErrNotFound.
	NextSession(ctx context.Context, user presence.UserID, atLeast model.Session) (model.Session, error)
}

// SessionReader tells a node which of its users have had a later session elsewhere.
type SessionReader interface {
	// LastSessions returns the last result of NextSession for each of these users who exists.
	LastSessions(ctx context.Context, users []presence.UserID) ([]LastSession, error)
}

// LastSession is the latest session of a user on any node; 0 = there has been none.
type LastSession struct {
	User    presence.UserID
	Session model.Session
}

// ShareExpiry replaces an expired share with the mode that follows it. The check and the
// update are one transaction, so a share that the user has just set is never overwritten.
type ShareExpiry interface {
	// ExpireAll expires how id shares with everyone, if it is due at now. ErrNotFound.
	ExpireAll(ctx context.Context, id presence.UserID, now presence.Millis) (u User, expired bool, err error)
	// ExpireShare expires how id shares with friend, if it is due at now. ErrNotFound.
	ExpireShare(ctx context.Context, id, friend presence.UserID, now presence.Millis) (f model.Friendship, expired bool, err error)
}

// Subscriptions replaces Events.Subscribe for nodes that share a database, whose
// configurations differ during a rolling restart.
type Subscriptions interface {
	// RenewWebhooks is Subscribe, except that it keeps webhooks that all does not list.
	RenewWebhooks(ctx context.Context, all []Webhook, now presence.Millis) error
	// ExpireWebhooks drops the webhooks last listed before a time. Their events are dropped
	// or passed on as by Subscribe.
	ExpireWebhooks(ctx context.Context, before presence.Millis) error
	// Subscribed reports whether the last RenewWebhooks found a webhook, of whichever node.
	Subscribed() bool
}

// UserResolver looks up many users with one query.
type UserResolver interface {
	// UserIDs returns the id of each user, in the same order; 0 if there is no such user.
	UserIDs(ctx context.Context, users []presence.PublicID) ([]presence.UserID, error)
}

// UserLister enumerates the users.
type UserLister interface {
	// ListUsers returns up to limit ids that are not less than from, in byte order.
	ListUsers(ctx context.Context, from presence.PublicID, limit int) ([]presence.PublicID, error)
}

// Replicated is a store whose reads may see commits that a failover could still lose.
type Replicated interface {
	// Sync returns once all that was visible when it was called would survive a failover.
	Sync(ctx context.Context) error
}
