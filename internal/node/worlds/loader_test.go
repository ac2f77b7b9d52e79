package worlds

import (
	"context"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/node/loader"
	"github.com/kith-nearby/kith/presence"
)

type storeLoader struct{ l loader.Loader }

func (s storeLoader) LoadFriends(id presence.UserID) *protocol.FriendsLoaded {
	return s.l.LoadFriends(context.Background(), id)
}

func (s storeLoader) LoadFriend(id, friend presence.UserID) *protocol.FriendLoaded {
	return s.l.LoadFriend(context.Background(), id, friend)
}
