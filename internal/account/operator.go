package account

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// PutUser implements ports.Operator.
func (a *Accounts) PutUser(ctx context.Context, user presence.PublicID, change ports.UserChange) (bool, error) {
	u, created, err := a.ensure(ctx, user)
	if err == nil && change.Share != nil {
		err = a.restrict(ctx, u.ID, change.Share)
	}
	if err == nil && created { // the id may have been erased in this second
		err = a.await(ctx, u.Access.NotBefore)
	}
	switch {
	case err != nil:
		return created, GatewayError(err)
	case change.Card != (model.CardChange{}):
		return created, a.SetCard(ctx, u.ID, change.Card)
	case created:
		return true, nil
	}
	return false, a.confirm(ctx, u.ID, func() (store.User, error) { return a.Store.User(ctx, user) })
}

// restrict sets how a user shares with everyone, unless that would reveal more.
func (a *Accounts) restrict(ctx context.Context, user presence.UserID, share *ports.ShareChoice) error {
	defer a.ordered(user, 0)()
	ctx, cancel := writing(a.dated(ctx))
	defer cancel()
	_ = a.note(ctx, a.millis(), user, share.Mode) // as in setShare
	u, err := a.Store.RestrictAll(ctx, user, share.Mode, share.Until, share.Then)
	switch {
	case errors.Is(err, fence.ErrReveals):
		return ports.ErrRevealsMore
	case err != nil:
		return err
	}
	return a.publish(ctx, sharedWithAll(&u))
}

// GetUser reads a user.
func (a *Accounts) GetUser(ctx context.Context, user presence.PublicID) (ports.UserInfo, error) {
	u, err := a.Store.User(ctx, user)
	if err != nil {
		return ports.UserInfo{}, GatewayError(err)
	}
	return ports.UserInfo{User: u.Public, Created: u.Created, Self: ports.Self{Share: u.All, Card: u.Card, Access: u.Access}}, nil
}

// SetFriends makes or ends a friendship. Neither user gets a notice, since the operator
// did it.
func (a *Accounts) SetFriends(ctx context.Context, x, y presence.PublicID, friends bool) error {
	one, err := a.Store.User(ctx, x)
	if err != nil {
		return GatewayError(err)
	}
	other, err := a.Store.User(ctx, y)
	if err != nil {
		return GatewayError(err)
	}
	op := store.Separate
	if friends {
		op = store.Befriend
	}
	err = a.change(ctx, op, one, other)
	if !friends && errors.Is(err, ports.ErrNotFound) {
		return nil // one blocks the other, so they are no friends
	}
	return err
}

// Friends lists the friendships of a user.
func (a *Accounts) Friends(ctx context.Context, user presence.PublicID) ([]ports.FriendInfo, error) {
	u, err := a.Store.User(ctx, user)
	if err != nil {
		return nil, GatewayError(err)
	}
	r, err := a.Store.Friends(ctx, u.ID)
	if err != nil {
		return nil, GatewayError(err)
	}
	out := make([]ports.FriendInfo, len(r.Friends))
	for i, f := range r.Friends {
		out[i] = ports.FriendInfo{User: f.Public, Share: f.Mine}
	}
	return out, nil
}
