package account

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Greet implements ports.Strangers. A user can greet and block only the strangers in the
// list shown now. If one of them has blocked the user since the last tick, or was erased,
// the answer is the same as for one who has turned it off.
func (s Strangers) Greet(ctx context.Context, user presence.UserID, op ports.FriendOp, id presence.StrangerID) error {
	do := store.Greet
	if op == ports.OpBlock {
		do = store.Shun
	}
	if err := s.permits(do); err != nil {
		return err
	}
	l, err := s.Around(ctx, user)
	if err != nil {
		return err
	}
	for i := range l.Near {
		if l.Near[i].ID != id {
			continue
		}
		them, err := s.Store.UserByID(ctx, l.Near[i].User)
		if err = GatewayError(err); err == nil {
			err = s.friend(ctx, user, do, them)
		}
		if errors.Is(err, ports.ErrNotFound) {
			return nil
		}
		return err
	}
	return ports.ErrNotFound
}
