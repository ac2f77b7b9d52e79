package account

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// dated gives a choice the current time, unless the gateway has dated it. Without a time, the store
// records no end of a restriction, and positions from before that end would be shown.
func (a *Accounts) dated(ctx context.Context) context.Context {
	c := fence.ChoiceOf(ctx)
	if !c.Read.IsZero() {
		return ctx
	}
	c.Read = a.Now()
	return fence.WithChoice(ctx, c)
}

// tellLift tells the user's actor of the restriction that a share is about to end, as the change log
// would. If the write then fails, the restriction still applies, so the message has done no harm.
func (a *Accounts) tellLift(ctx context.Context, user, friend presence.UserID, mode presence.Mode) error {
	if mode == presence.None { // it ends nothing, and must not wait for a read
		return nil
	}
	was, err := a.storedShare(ctx, user, friend)
	if errors.Is(err, store.ErrNotFound) { // the write decides the answer
		return nil
	} else if err != nil {
		return err
	}
	if now := a.millis(); was.At(now) > mode {
		a.Tell(protocol.User(user), &protocol.Lifted{Lift: model.Lift{Viewer: friend, Mode: was.At(now), At: now}})
	}
	return nil
}
