// Package loader reads and writes the store on behalf of user and room actors.
package loader

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/leads"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// Loader implements builtin.Loader over a store.
type Loader struct {
	Store store.Database
	// Of who meets strangers; 0 = nobody does.
	CellsPerDay int
	Now         func() time.Time
}

// LoadFriends reads the friendships of a user, and the settings.
func (l Loader) LoadFriends(ctx context.Context, id presence.UserID) *protocol.FriendsLoaded {
	return l.loadFriends(ctx, id, l.Store.LoginWithWatchlist)
}

// Local is the Loader of a node without a location cache, which needs no public ids to find friends.
type Local struct{ Loader }

// LoadFriends is like that of Loader, but may leave Friendship.Public empty.
func (l Local) LoadFriends(ctx context.Context, id presence.UserID) *protocol.FriendsLoaded {
	return l.loadFriends(ctx, id, l.Store.LoginWithoutNames)
}

type loginRead func(context.Context, presence.UserID) (store.Login, *model.Watchlist, error)

func (l Loader) loadFriends(ctx context.Context, id presence.UserID, read loginRead) *protocol.FriendsLoaded {
	if id.Guest() {
		return l.loadGuest(ctx, id)
	}
	r, watchlist, err := read(ctx, id)
	switch {
	case errors.Is(err, store.ErrNotFound), r.User.Access.Suspended:
		return &protocol.FriendsLoaded{Gone: true}
	case err != nil:
		return &protocol.FriendsLoaded{Err: err}
	}
	loaded := &protocol.FriendsLoaded{Self: r.User.Public, All: r.User.All, AllRev: r.User.AllRev, Friends: r.Friends, AsOf: r.AsOf, Places: r.Places, Watchlist: watchlist, Lifts: r.Lifts}
	if l.CellsPerDay > 0 {
		loaded.Meeting = r.Meeting
	}
	loaded.Lead = leads.Load(ctx, l.Store, id, r.Lead)
	// The record of a single device is not refreshed, and a late fix must not replace a later one.
	if lead := loaded.Lead; len(lead.Devices) == 1 && lead.Horizon != 0 {
		lead.Horizon = max(lead.Horizon, r.Seen-r.Seen%1000)
	}
	return loaded
}

// loadGuest reads a guest of a room, who has no friends.
func (l Loader) loadGuest(ctx context.Context, id presence.UserID) *protocol.FriendsLoaded {
	public, err := l.Store.Guest(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return &protocol.FriendsLoaded{Gone: true}
	}
	return &protocol.FriendsLoaded{Self: public, Err: err}
}

// LoadFriend reads one friendship.
func (l Loader) LoadFriend(ctx context.Context, id, friend presence.UserID) *protocol.FriendLoaded {
	f, err := l.Store.Friend(ctx, id, friend)
	switch {
	case errors.Is(err, store.ErrNotFound):
		return &protocol.FriendLoaded{Friendship: f} // of which Friend and Rev are set
	case err != nil:
		return &protocol.FriendLoaded{Friendship: model.Friendship{Friend: friend}, Err: err}
	}
	return &protocol.FriendLoaded{Friendship: f, Friends: true}
}

// Remember keeps a Place.
func (l Loader) Remember(ctx context.Context, id presence.UserID, r *protocol.Remembering) *protocol.Remembered {
	return &protocol.Remembered{Err: l.Store.SavePlace(ctx, id, r.Index, r.Place)}
}

// Permit says from where a user may look at strangers, and who is none to them.
func (l Loader) Permit(ctx context.Context, id presence.UserID, p *protocol.Permitting) *protocol.Permitted {
	day := int(l.Now().Unix() / 86_400)
	look := store.Look{User: id, From: p.From, Sure: p.Sure, Day: day, Most: l.CellsPerDay}
	v, err := l.Store.LookAt(ctx, look, p.Tick)
	if err != nil {
		return &protocol.Permitted{Err: err}
	}
	apart, err := l.Store.Apart(ctx, id, p.Tick)
	return &protocol.Permitted{From: v.From, Pool: v.Pool, Limit: v.Limit, None: !v.OK, Apart: apart, Err: err}
}
