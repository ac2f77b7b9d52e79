package routing

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// notePhone reports the move of a user who has reported over HTTP. Both homes call it, since
// either may die before it has stored the move.
func (r *Router) notePhone(user presence.UserID, c *protocol.Checkpoint, to Home) {
	if c.Tracked {
		r.Directory.PhoneMoved(user, to)
	}
}

// Homes returns the home of each online user. It asks the other nodes only if a cache entry is
// missing or may be outdated. That is rare after a death or a drain.
func (r *Router) Homes(ctx context.Context, users []presence.UserID) (map[presence.UserID]Home, error) {
	entries, err := r.entriesOf(ctx, users)
	if err != nil {
		return nil, err
	}
	homes := map[presence.UserID]Home{}
	var unexplained []presence.UserID
	for i, user := range users {
		other, known := r.Member(entries[i].Node)
		if !known {
			return nil, ErrMoving
		}
		if other != nil {
			homes[user] = Home{other.Instance, entries[i].Session}
			continue
		}
		local, err := r.Here(ctx, user)
		switch {
		case err != nil:
			return nil, err
		case local != 0:
			homes[user] = Home{r.Cache.Node(), local}
		case entries[i].Session == 0, r.Directory.Unsure(): // this node may not have noticed a loss yet
			unexplained = append(unexplained, user)
		}
	}
	if len(unexplained) == 0 {
		return homes, nil
	}
	found, complete, err := r.Directory.homeSearch.find(ctx, unexplained, r.searchPlan(time.Time{}))
	if err != nil || !complete {
		return nil, cmp.Or(err, ErrMoving)
	}
	maps.Copy(homes, found)
	return homes, nil
}

// entriesOf returns the entry of each user. One that is missing, or cannot be read, is the zero value.
func (r *Router) entriesOf(ctx context.Context, users []presence.UserID) ([]model.Entry, error) {
	if len(users) == 0 {
		return nil, nil
	}
	names, err := r.Store.PublicIDs(ctx, users)
	if err != nil {
		return nil, err
	}
	entries := make([]model.Entry, len(users))
	found, _ := r.Cache.Locate(ctx, names)
	for _, f := range found {
		entries[f.Index] = f.Entry
	}
	return entries, nil
}
