package host

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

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
	LoadFriends(ctx context.Context, id presence.UserID) *actors.FriendsLoaded
	LoadFriend(ctx context.Context, id, friend presence.UserID) *actors.FriendLoaded
	Remember(ctx context.Context, id presence.UserID, r *actors.Remembering) *actors.Remembered
	Permit(ctx context.Context, id presence.UserID, p *actors.Permitting) *actors.Permitted
}

// Locator knows who is online beyond this node. The host calls it on bounded
// workers, so it may block, but no longer than ctx: others wait for their turn. It
// never fails: an error is part of the answer.
type Locator interface {
	// Locate says which of ids are online, none of whom has an actor here. names
	// are their public ids in the same order, or nil if self does not know them; one
	// that it does not know is "".
	// What self has cached before is seen by it. Neither slice may be changed.
	Locate(ctx context.Context, self presence.UserID, ids []presence.UserID, names []presence.PublicID) *actors.Located
}

// Remote takes what is for actors at other nodes, in order. It never blocks, and keeps
// neither the slice nor what is in it but the messages. What cannot be carried it counts.
type Remote interface {
	Send(all []actors.Delivery)
}

// Placer names the node of each actor of a kind, so that Cores need not know it. It never blocks.
type Placer interface {
	Owner(id uint64) mesh.Node
}

// Publisher takes the transitions of views for other services, those of one user in
// order. It never blocks, and what it cannot take it counts.
type Publisher interface {
	Publish(t *model.Transition)
}

// Ports is all that the host needs of the rest of the node.
type Ports struct {
	Clients Clients
	Loader  Loader
	Locator Locator // nil = online are those who have an actor on this node
	Remote  Remote  // nil = there is no other node

	Services *Services // nil = every Call fails with ErrNoService

	// What a node alone does without: what is nil is dropped and counted, but for
	// commands, which are answered with an error.
	Publisher Publisher
	Cacher    Cacher
	Commander Commander
	Stander   Stander
	Fencer    Fencer

	// What a node without rooms does without.
	Teller  Teller
	Counsel Counsel
}

// Fencer ends the sessions that other nodes have taken over while this process was paused.
// Each shard of users consults it before a turn, so before any timer that has come due.
type Fencer interface {
	// Lapse returns when the last pause that was long enough for that began, or the zero time.
	Lapse() time.Time
	// Outdated returns messages for some of these users. The shard waits for it.
	Outdated(users []presence.UserID) []actors.Delivery
}

// Connected is a Core that says which client connections it has, so that they
// can be closed when it panics.
type Connected interface {
	Connections() []model.ConnID
}

// Factory makes the Core of an actor that starts now.
type Factory func(id uint64, now time.Time) actors.Core

// connectPorts registers a service for each released effect but Push. An effect without one is
// dropped. New features use Call instead.
func (h *Host) connectPorts() {
	p := &h.ports
	h.effects[actors.Welcome] = func(_ origin, e *actors.Effect) { p.Clients.Welcome(e.Conn, e.Welcome) }
	h.effects[actors.Notify] = func(_ origin, e *actors.Effect) { p.Clients.Notify(e.Conn, e.Notice) }
	h.effects[actors.Close] = func(_ origin, e *actors.Effect) { p.Clients.Close(e.Conn, e.Code) }
	h.effects[actors.Publish] = func(_ origin, e *actors.Effect) {
		if p.Publisher != nil {
			p.Publisher.Publish(e.Value.(*model.Transition))
		}
	}
	if p.Teller != nil {
		h.effects[actors.Tell] = func(_ origin, e *actors.Effect) { p.Teller.Tell(e.Conn, e.Value.(*model.RoomNews)) }
	}
	h.effects[actors.Locate] = h.locate
	h.connectStore()
	h.connectLiveness()
}

// refuseAttach closes the connection of an Attach that no Core has recorded.
func (h *Host) refuseAttach(who actors.Address, m actors.Message) {
	if a, ok := m.(*actors.Attach); ok {
		h.closeConnections(who, func() []model.ConnID { return []model.ConnID{a.Conn} })
	}
}

// closeConnections ends client connections; what a broken Core or a port does
// meanwhile must not spread.
func (h *Host) closeConnections(who actors.Address, of func() []model.ConnID) {
	defer func() {
		if v := recover(); v != nil {
			h.faults.report(v, "close", who)
		}
	}()
	for _, conn := range of() {
		h.ports.Clients.Close(conn, model.Internal)
	}
}
