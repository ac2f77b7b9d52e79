package account

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Cards implements gateway.Accounts.
func (a *Accounts) Cards(ctx context.Context, users []presence.PublicID) ([]model.Person, error) {
	people, err := a.Store.Cards(ctx, users)
	return people, GatewayError(err)
}

// SetCard changes how a user is shown, and tells the user's devices and everybody who
// has the user in a list.
func (a *Accounts) SetCard(ctx context.Context, user presence.UserID, change model.CardChange) error {
	defer a.ordered(user, user)()
	ctx, cancel := writing(ctx)
	defer cancel()
	shown, err := a.Store.SetCard(ctx, user, change)
	if err != nil || !shown.Changed {
		return GatewayError(err)
	}
	return a.publish(ctx, &store.Change{Card: &store.CardChange{Change: change, Shown: shown}})
}
