package builtin

import (
	"context"

	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Ports is what the server's actors need of the rest of the node.
type Ports struct {
	Clients Clients
	Loader  Loader

	// The others may be nil. An effect without its port is dropped and counted, and a command fails.
	Locator   Locator // nil = only the users with an actor on this node are online
	Publisher Publisher
	Cacher    Cacher
	Commander Commander
	Stander   Stander
	Fencer    port.Fencer // of users
	Teller    Teller
	Counsel   Counsel
}

// Clients is where effects on client connections go. Its methods never block
// and may be called for connections that are gone.
type Clients interface {
	Welcome(conn model.ConnID, w *model.Welcome)
	Push(conn model.ConnID, c *model.Change)
	Notify(conn model.ConnID, n model.Notice)
	Close(conn model.ConnID, code model.CloseCode)
}

// Loader reads friendships, keeps Places, and says who may look at strangers. The host calls it on its own bounded workers, so it
// may block. It never fails: an error is part of the answer.
type Loader interface {
	LoadFriends(ctx context.Context, id presence.UserID) *protocol.FriendsLoaded
	LoadFriend(ctx context.Context, id, friend presence.UserID) *protocol.FriendLoaded
	Remember(ctx context.Context, id presence.UserID, r *protocol.Remembering) *protocol.Remembered
	Permit(ctx context.Context, id presence.UserID, p *protocol.Permitting) *protocol.Permitted
}

// Locator knows who is online beyond this node. The host calls it on bounded
// workers, so it may block, but no longer than ctx: others wait for their turn. It
// never fails: an error is part of the answer.
type Locator interface {
	// Locate says which of ids are online, none of whom has an actor here. names
	// are their public ids in the same order, or nil if self does not know them; one
	// that it does not know is "".
	// What self has cached before is seen by it. Neither slice may be changed.
	Locate(ctx context.Context, self presence.UserID, ids []presence.UserID, names []presence.PublicID) *protocol.Located
}

// Publisher takes the transitions of views for other services, those of one user in
// order. It never blocks, and what it cannot take it counts.
type Publisher interface {
	Publish(t *model.Transition)
}

// Connected is a Core that says which client connections it has, so that they
// can be closed when it panics.
type Connected interface {
	Connections() []model.ConnID
}

// Teller tells clients the news of rooms. Like Clients, it never blocks, and may be called
// for connections that are gone.
type Teller interface {
	Tell(conn model.ConnID, n *model.RoomNews)
}

// Counsel does what rooms wish of the store. It is called as a Loader is.
type Counsel interface {
	Consult(ctx context.Context, room model.RoomKey, w *protocol.RoomWish) *protocol.Consulted
}

// Commander carries out what the instance and the reaper want done. It may
// block, until ctx ends. An error means that it is not known whether the command
// was carried out.
type Commander interface {
	Do(ctx context.Context, c registry.Command) (registry.Reply, error)
}

// Cacher is the location cache. Its methods never block; what cannot be written
// is dropped, since the next fix comes soon. It fills in the Node of what it
// writes, in a copy: entries are immutable. Calls for one user are carried out in
// order, and before a Locate for that user which comes after them.
type Cacher interface {
	Cache(user presence.UserID, e *model.Entry)
	Uncache(user presence.UserID, e *model.Entry)
}

// Stander is told how the instance stands. It never blocks.
type Stander interface {
	Stand(s *registry.Standing)
}
