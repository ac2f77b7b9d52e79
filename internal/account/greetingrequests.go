package account

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// answerGreeting is Friend for the id of a greeting. A block of such an id is that of a stranger, and does not come here.
func (a *Accounts) answerGreeting(ctx context.Context, user presence.UserID, do store.Op, id string) error {
	switch do {
	case store.Request: // a new request would put the account into the user's list of sent ones
		do = store.Accept
	case store.Block, store.Unblock:
		return ports.ErrNotFound
	}
	them, err := a.greeter(ctx, user, id)
	if errors.Is(err, store.ErrNotFound) && do == store.Remove {
		return nil
	} else if err != nil {
		return GatewayError(err)
	}
	return a.friend(ctx, user, do, them)
}

// greeter returns the other user of a greeting that has an open request to user, or has been accepted.
// Any other greeting gives store.ErrNotFound, since an effect on a request by name would identify its person.
func (a *Accounts) greeter(ctx context.Context, user presence.UserID, id string) (store.User, error) {
	other, err := a.Store.FindRequest(ctx, user, id)
	if errors.Is(err, store.ErrNotFound) {
		var g greeting.Greeting
		other, g, err = a.Store.FindGreeting(ctx, user, id, a.millis())
		if errors.Is(err, greeting.ErrUnknown) || err == nil && !g.Accepted() {
			err = store.ErrNotFound
		}
	}
	if err != nil {
		return store.User{}, err
	}
	return a.Store.UserByID(ctx, other)
}
