package account

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// Reread calls tell with the stored values of what a change made on another node names.
// Changes from different nodes arrive in any order; reading under the user's lock leaves
// the devices with the last one. If the store fails, tell gets the change itself.
//
// Deprecated: The change log delivers changes in order; see Replay.
func (a *Accounts) Reread(ctx context.Context, user presence.UserID, change *presence.Me, tell func(*presence.Me)) {
	defer a.turns.lock(user, user)()
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if current, err := a.current(ctx, user, change); err == nil {
		change = current
	}
	tell(change)
}

func (a *Accounts) current(ctx context.Context, user presence.UserID, change *presence.Me) (*presence.Me, error) {
	db, ok := a.Store.(store.RelationReader)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	me := &presence.Me{}
	for _, row := range change.Rows {
		list, share, err := db.Relation(ctx, user, row.User)
		if err != nil {
			return nil, err
		}
		if row.Removed, row.Share = list != row.List, share; row.Removed {
			row.Share = presence.Share{}
		}
		me.Rows = append(me.Rows, row)
	}
	if change.Share == nil && change.Card == (presence.CardChange{}) {
		return me, nil
	}
	u, err := a.Store.UserByID(ctx, user)
	if change.Share != nil {
		me.Share = &u.All
	}
	if change.Card.Name != nil {
		me.Card.Name = &u.Card.Name
	}
	if change.Card.Color != nil {
		me.Card.Color = &u.Card.Color
	}
	return me, err
}
