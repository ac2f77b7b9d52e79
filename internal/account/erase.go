package account

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// Erase removes a user with all data, at the user's own request.
func (a *Accounts) Erase(ctx context.Context, user presence.UserID) error {
	read := func() (store.User, error) { return a.Store.UserByID(ctx, user) }
	u, err := read()
	if errors.Is(err, store.ErrNotFound) {
		return cmp.Or(a.confirm(ctx, 0, read), GatewayError(err))
	}
	remove := func(ctx context.Context, id presence.UserID) (store.Erased, error) {
		return a.Store.EraseSelf(ctx, id, a.millis())
	}
	return a.erase(ctx, remove, u, err)
}

// EraseUser is Erase by name, for the operator. If the user is erased already, and part of the history is
// left, it waits until that is erased too.
func (a *Accounts) EraseUser(ctx context.Context, user presence.PublicID) error {
	read := func() (store.User, error) { return a.Store.User(ctx, user) }
	u, err := read()
	if !errors.Is(err, store.ErrNotFound) {
		return a.erase(ctx, a.Store.Erase, u, err)
	}
	if err := a.confirm(ctx, 0, read); err != nil {
		return err
	}
	id, err := a.Store.Erasing(ctx, user)
	if err != nil {
		return GatewayError(err)
	}
	if err := a.publish(ctx, &store.Change{}); err != nil { // the earlier call may have failed before this step
		return err
	}
	return a.eraseHistory(ctx, id)
}

type eraser func(context.Context, presence.UserID) (store.Erased, error)

// erase removes the user and tells all friends, and then erases the history, which may
// take long. If the history fails, the caller gets the error and may call again. The
// user is already gone for everybody else, and the store goes on erasing by itself.
func (a *Accounts) erase(ctx context.Context, remove eraser, u store.User, err error) error {
	if err != nil {
		return GatewayError(err)
	}
	if err := a.eraseIdentity(ctx, remove, u); err != nil {
		return err
	}
	return a.eraseHistory(ctx, u.ID)
}

func (a *Accounts) eraseIdentity(ctx context.Context, remove eraser, u store.User) error {
	defer a.ordered(u.ID, u.ID)()
	ctx, cancel := writing(ctx)
	defer cancel()
	e, err := remove(job.WithClock(ctx, a.Now), u.ID)
	if err != nil {
		return GatewayError(err)
	}
	return a.publish(ctx, &store.Change{Erasure: &store.Erasure{User: u.Ref(), Erased: e}})
}

func (a *Accounts) eraseHistory(ctx context.Context, id presence.UserID) error {
	ctx, cancel := writing(ctx)
	defer cancel()
	if err := a.Store.EraseHistory(ctx, id); err != nil {
		return fmt.Errorf("%w: %w", ports.ErrHistoryLeft, GatewayError(err))
	}
	return nil
}
