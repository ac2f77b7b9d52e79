package builtin

import (
	"context"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// connectStore registers Loader and Counsel. They use one database, so they are one service.
func (s *Server) connectStore(all handlers) {
	loader, counsel := s.ports.Loader, s.ports.Counsel
	all[protocol.LoadFriendsEffect] = func(from port.Origin, _ *actors.Effect) {
		s.unread.Add(1)
		if !load(s, from, func(ctx context.Context) *protocol.FriendsLoaded {
			s.unread.Add(-1)
			s.metrics.readAll.Inc()
			return loader.LoadFriends(ctx, presence.UserID(from.ID))
		}, func(err error) actors.Message { return &protocol.FriendsLoaded{Err: err} }) {
			s.unread.Add(-1)
		}
	}
	all[protocol.LoadFriendEffect] = func(from port.Origin, e *actors.Effect) {
		friend := protocol.ArgsOf(e).User
		load(s, from, func(ctx context.Context) *protocol.FriendLoaded {
			s.metrics.readOne.Inc()
			return loader.LoadFriend(ctx, presence.UserID(from.ID), friend)
		}, func(err error) actors.Message {
			return &protocol.FriendLoaded{Friendship: model.Friendship{Friend: friend}, Err: err}
		})
	}
	all[protocol.RememberEffect] = func(from port.Origin, e *actors.Effect) {
		place := e.Value.(*protocol.Remembering)
		load(s, from, func(ctx context.Context) *protocol.Remembered {
			return loader.Remember(ctx, presence.UserID(from.ID), place)
		}, func(err error) actors.Message { return &protocol.Remembered{Err: err} })
	}
	all[protocol.PermitEffect] = func(from port.Origin, e *actors.Effect) {
		asked := e.Value.(*protocol.Permitting)
		load(s, from, func(ctx context.Context) *protocol.Permitted {
			return loader.Permit(ctx, presence.UserID(from.ID), asked)
		}, func(err error) actors.Message { return &protocol.Permitted{Err: err} })
	}
	all[protocol.ConsultEffect] = func(from port.Origin, e *actors.Effect) {
		wish := e.Value.(*protocol.RoomWish)
		load(s, from, func(ctx context.Context) *protocol.Consulted {
			if counsel == nil {
				return nil
			}
			return counsel.Consult(ctx, model.RoomKey(from.ID), wish)
		}, func(err error) actors.Message { return &protocol.Consulted{Wish: wish, Err: err} })
	}
}

// QueuedLogins is the number of users who wait for a worker to read their friendships, or to find
// their friends. The latter do not count while the Locator fails, because fewer logins would not help.
func (s *Server) QueuedLogins() int {
	if s.locatorFails.Load() {
		return int(s.unread.Load())
	}
	_, lookups := s.runtime.Jobs(&s.locates)
	return int(s.unread.Load()) + lookups
}

// load submits a request to the store, and returns false if the queue is full. A nil answer is a failure.
func load[M any](s *Server, from port.Origin, run func(context.Context) *M, fail func(error) actors.Message) bool {
	job := port.Job{From: from, Fail: fail, Run: func(ctx context.Context) actors.Message {
		if answer := run(ctx); answer != nil {
			return any(answer).(actors.Message)
		}
		return nil
	}}
	return s.runtime.Submit(port.Lane{Limits: s.runtime.Calls(), Service: "store"}, job)
}
