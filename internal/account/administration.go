package account

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// noteTimeout limits how long an unreachable node delays a lockout.
const noteTimeout = 200 * time.Millisecond

// Administration implements ports.Administration. Accounts.Committed must be set, and must
// apply lockouts to sockets and actors.
type Administration struct {
	Accounts *Accounts
	Store    store.Administration
}

// ListUsers implements ports.Administration.
func (a Administration) ListUsers(ctx context.Context, after presence.PublicID, limit int) ([]ports.ListedUser, error) {
	page, err := a.Store.UserPage(ctx, after, limit)
	users := make([]ports.ListedUser, len(page))
	for i, u := range page {
		users[i] = ports.ListedUser{User: u.Public, Name: u.Card.Name, Seen: u.Seen, Suspended: u.Access.Suspended}
	}
	return users, GatewayError(err)
}

// SimilarUser implements ports.Administration.
func (a Administration) SimilarUser(ctx context.Context, id presence.PublicID) (presence.PublicID, error) {
	similar, err := a.Store.SimilarUsers(ctx, []presence.PublicID{id})
	return similar[id], GatewayError(err)
}

// SetSuspended implements ports.Administration.
func (a Administration) SetSuspended(ctx context.Context, user presence.PublicID, suspended bool) error {
	if suspended {
		return a.lockOut(ctx, user, a.Store.Suspend)
	}
	u, err := a.Accounts.Store.User(ctx, user)
	if err == nil {
		err = a.Store.Unsuspend(ctx, u.ID)
	}
	if err != nil || !u.Access.Suspended {
		return GatewayError(err)
	}
	return a.Accounts.publish(ctx, &store.Change{Unsuspended: u.ID})
}

// Disconnect implements ports.Administration.
func (a Administration) Disconnect(ctx context.Context, user presence.PublicID) error {
	_, err := a.RevokeAll(ctx, user, nil)
	return err
}

// RevokeAll implements ports.Administration. iat has a precision of one second, so it refuses
// all tokens of the current second, and returns when the next has begun.
func (a Administration) RevokeAll(ctx context.Context, user presence.PublicID, spare *[32]byte) (revoked []model.DeviceID, err error) {
	var notBefore presence.Millis
	err = a.lockOut(ctx, user, func(ctx context.Context, id presence.UserID) (l store.Lockout, err error) {
		notBefore = ending.NotBefore(a.Accounts.Now())
		l, revoked, err = a.Store.RevokeAll(ctx, id, notBefore, (*store.Secret)(spare))
		return l, err
	})
	if err != nil {
		return nil, err
	}
	return revoked, GatewayError(a.Accounts.await(ctx, notBefore))
}

// await returns once new tokens are valid again, which takes at most a second.
func (a *Accounts) await(ctx context.Context, notBefore presence.Millis) error {
	wait := time.UnixMilli(int64(notBefore)).Sub(a.Now())
	if wait <= 0 {
		return nil
	}
	select {
	case <-time.After(min(wait, time.Second)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (a Administration) lockOut(ctx context.Context, user presence.PublicID, write func(context.Context, presence.UserID) (store.Lockout, error)) error {
	u, err := a.Accounts.Store.User(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	ctx, cancel := writing(ctx)
	defer cancel()
	brief, stop := context.WithTimeout(ctx, noteTimeout)
	defer stop()
	_ = a.Accounts.note(brief, a.Accounts.millis(), u.ID, presence.None) // the actor is about to end; without this, last_seen is earlier
	l, err := write(ctx, u.ID)
	if err != nil {
		return GatewayError(err)
	}
	return a.Accounts.publish(ctx, &store.Change{Lockout: &l})
}
