package invites

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

const introductionLifetime = 30 * 24 * time.Hour

// IntroductionStore keeps the friend requests that users are offered.
type IntroductionStore interface {
	Introduce(ctx context.Context, via, user presence.UserID, others []presence.UserID, invited bool, expires presence.Millis) error
	Introductions(ctx context.Context, user presence.UserID, now presence.Millis) ([]model.Person, error)
	InviterName(ctx context.Context, invite store.Secret) (string, error)
	InviteIntroductions(ctx context.Context, invite store.Secret, now presence.Millis) ([]model.Person, error)
	DismissIntroduction(ctx context.Context, user presence.UserID, other presence.PublicID) error
}

// introducible returns the ids of some friends of via, if via may introduce them.
func (s Service) introducible(ctx context.Context, via presence.UserID, friends ...presence.PublicID) ([]presence.UserID, error) {
	switch {
	case !s.Members:
		return nil, ports.ErrForbidden
	case s.Accounts.NoClientFriends:
		return nil, ports.ErrBackendFriends
	}
	ids, err := s.Accounts.Names.Resolve(ctx, friends)
	for i := 0; i < len(ids) && err == nil; i++ {
		_, err = s.Accounts.Store.Friend(ctx, via, ids[i])
	}
	if errors.Is(err, store.ErrNotFound) {
		return nil, ports.ErrNotFriend
	}
	return ids, account.GatewayError(err)
}

// stored hastens the notice of a successful write, and maps the error of another.
func (s Service) stored(ctx context.Context, err error) error {
	if err == nil {
		_ = s.Sync(ctx) // otherwise a later poll delivers it
	}
	return account.GatewayError(err)
}

// Introduce implements ports.OwnInvites.
func (s Service) Introduce(ctx context.Context, via presence.UserID, a, b presence.PublicID) error {
	ids, err := s.introducible(ctx, via, a, b)
	if err != nil {
		return err
	}
	return s.stored(ctx, s.Store.Introduce(ctx, via, ids[0], ids[1:], false, s.after(introductionLifetime)))
}

// Introductions implements ports.OwnInvites.
func (s Service) Introductions(ctx context.Context, user presence.UserID) ([]model.Person, error) {
	all, err := s.Store.Introductions(ctx, user, s.after(0))
	return all, account.GatewayError(err)
}

// Dismiss implements ports.OwnInvites.
func (s Service) Dismiss(ctx context.Context, user presence.UserID, other presence.PublicID) error {
	return s.stored(ctx, s.Store.DismissIntroduction(ctx, user, other))
}

// InviteIntroducing implements ports.OwnInvites.
func (s Service) InviteIntroducing(ctx context.Context, key string, inviter presence.PublicID, name string, friends []presence.PublicID) (ports.OwnInvite, error) {
	via, err := s.Accounts.Store.User(ctx, inviter)
	if err != nil {
		return ports.OwnInvite{}, account.GatewayError(err)
	}
	ids, err := s.introducible(ctx, via.ID, friends...)
	if err != nil {
		return ports.OwnInvite{}, err
	}
	return s.inviteMember(ctx, key, inviter, name, func(ctx context.Context, user presence.UserID) error {
		return account.GatewayError(s.Store.Introduce(ctx, via.ID, user, ids, true, s.after(introductionLifetime)))
	})
}

// IntroducedBy implements ports.OwnInvites.
func (s Service) IntroducedBy(ctx context.Context, invite string) ([]model.Person, error) {
	all, err := s.Store.InviteIntroductions(ctx, hash(invite), s.after(0))
	return all, account.GatewayError(err)
}

// InviterName implements ports.OwnInvites.
func (s Service) InviterName(ctx context.Context, invite string) (string, error) {
	name, err := s.Store.InviterName(ctx, hash(invite))
	return name, account.GatewayError(err)
}

// Answer implements ports.OwnInvites. The invite is used up by now, so no failure may keep the
// browser from getting its key.
func (s Service) Answer(ctx context.Context, user presence.UserID, ask, dismiss []presence.PublicID) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	for _, other := range ask {
		_ = s.Accounts.Friend(ctx, user, ports.OpRequest, other)
	}
	for _, other := range dismiss {
		_ = s.Store.DismissIntroduction(ctx, user, other)
	}
}
