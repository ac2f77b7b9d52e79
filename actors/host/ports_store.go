package host

import (
	"context"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// connectStore registers Loader and Counsel. They use one database, so they are one service.
func (h *Host) connectStore() {
	loader, counsel := h.ports.Loader, h.ports.Counsel
	h.effects[actors.LoadFriends] = func(from origin, _ *actors.Effect) {
		h.unread.Add(1)
		if !load(h, from, func(ctx context.Context) *actors.FriendsLoaded {
			h.unread.Add(-1)
			h.metrics.readAll.Inc()
			return loader.LoadFriends(ctx, presence.UserID(from.ID))
		}, func(err error) actors.Message { return &actors.FriendsLoaded{Err: err} }) {
			h.unread.Add(-1)
		}
	}
	h.effects[actors.LoadFriend] = func(from origin, e *actors.Effect) {
		friend := e.User
		load(h, from, func(ctx context.Context) *actors.FriendLoaded {
			h.metrics.readOne.Inc()
			return loader.LoadFriend(ctx, presence.UserID(from.ID), friend)
		}, func(err error) actors.Message {
			return &actors.FriendLoaded{Friendship: model.Friendship{Friend: friend}, Err: err}
		})
	}
	h.effects[actors.Remember] = func(from origin, e *actors.Effect) {
		place := e.Value.(*actors.Remembering)
		load(h, from, func(ctx context.Context) *actors.Remembered {
			return loader.Remember(ctx, presence.UserID(from.ID), place)
		}, func(err error) actors.Message { return &actors.Remembered{Err: err} })
	}
	h.effects[actors.Permit] = func(from origin, e *actors.Effect) {
		asked := e.Value.(*actors.Permitting)
		load(h, from, func(ctx context.Context) *actors.Permitted {
			return loader.Permit(ctx, presence.UserID(from.ID), asked)
		}, func(err error) actors.Message { return &actors.Permitted{Err: err} })
	}
	h.effects[actors.Consult] = func(from origin, e *actors.Effect) {
		wish := e.Value.(*actors.RoomWish)
		load(h, from, func(ctx context.Context) *actors.Consulted {
			if counsel == nil {
				return nil
			}
			return counsel.Consult(ctx, model.RoomKey(from.ID), wish)
		}, func(err error) actors.Message { return &actors.Consulted{Wish: wish, Err: err} })
	}
}

// QueuedLogins is the number of users who wait for a worker to read their friendships, or to find
// their friends. The latter do not count while the Locator fails, because fewer logins would not help.
func (h *Host) QueuedLogins() int {
	if h.locatorFails.Load() {
		return int(h.unread.Load())
	}
	_, lookups := h.pool.count(&h.locates)
	return int(h.unread.Load()) + lookups
}

// load submits a request to the store, and returns false if the queue is full. A nil answer is a failure.
func load[M any](h *Host, from origin, run func(context.Context) *M, fail func(error) actors.Message) bool {
	return h.submit(laneKey{&h.loads, "store"}, job{from, func(ctx context.Context) actors.Message {
		if answer := run(ctx); answer != nil {
			return any(answer).(actors.Message)
		}
		return nil
	}, fail})
}
