package ledger

import (
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// ownersTTL is how long another node's ownership is cached. It limits the load on Redis
// while all peers of a room poll for a new owner.
const ownersTTL = 250 * time.Millisecond

// Locator returns the node number of another instance, and whether it is reachable. It
// must not block.
type Locator func(model.Instance) (mesh.Node, bool)

// NewShared returns the ledger of a node in a cluster.
func NewShared(cfg *registry.Config, locate Locator) *State {
	s := New(cfg)
	s.locate, s.owners = locate, map[presence.RoomID]model.Instance{}
	return s
}

func (s *State) shared() bool { return s.locate != nil }

func (r *room) needsPin() bool { return !r.pinned && (r.served || len(r.finders) > 0) }

func (r *room) needsRelease() bool { return !r.served && r.epoch != 0 }

func (s *State) onFindRoom(now time.Time, m *protocol.FindRoom, out *actors.Outbox) {
	owner, cached := s.owners[m.Room]
	switch r := s.rooms[m.Room]; {
	case !s.shared(), r != nil && r.pinned:
		out.Send(protocol.User(m.User), &protocol.RoomFound{Room: m.Key})
	case cached && now.Sub(s.ownersAt) < ownersTTL:
		s.answer(m.User, m.Key, owner, out)
	case s.standing.Serves(now) && s.retire == nil:
		r = s.room(m.Room, m.Key, out)
		if r.finders == nil {
			r.finders = map[presence.UserID]model.RoomKey{}
		}
		r.finders[m.User] = m.Key
		s.plan(m.Room, r)
	}
}

// answer names the owner to a user, if it is reachable.
func (s *State) answer(user presence.UserID, key model.RoomKey, owner model.Instance, out *actors.Outbox) {
	node, ok := mesh.Node(0), true
	if owner != s.standing.Instance {
		node, ok = s.locate(owner)
	}
	if ok {
		out.Send(protocol.User(user), &protocol.RoomFound{Room: key, Owner: node})
	}
}

// nextUrgent returns the next Pin or Release, or nil. A room stays queued until it needs
// neither, so its entry outlives the command.
func (s *State) nextUrgent() registry.Command {
	for len(s.urgent) > 0 {
		id := s.urgent[0]
		r := s.rooms[id]
		s.urgent = s.urgent[1:]
		switch {
		case r.needsRelease():
			s.urgent = append(s.urgent, id)
			return registry.Release{Life: s.standing.Life, Room: id, Epoch: r.epoch}
		case r.needsPin():
			s.urgent = append(s.urgent, id)
			return registry.Pin{Life: s.standing.Life, Room: id, After: s.latest, Takeover: s.takeover}
		}
		r.urgent = false
		s.plan(id, r)
	}
	return nil
}

func (s *State) onPinned(now time.Time, id presence.RoomID, m *protocol.Done, out *actors.Outbox) {
	r := s.rooms[id]
	finders := r.finders
	r.finders = nil // after a failure they ask again
	reply, ok := m.Reply.(registry.Pinned)
	switch {
	case ok && reply.Code == registry.OK:
		r.epoch, r.pinned = reply.Epoch, r.served
		if r.served {
			s.grant(id, r, out)
		} else if len(finders) > 0 && !s.draining { // their Enter starts the actor
			r.served, r.pinned, r.heard = true, true, now
		}
	case ok && s.shared() && (reply.Code == registry.Held || reply.Code == registry.Busy):
		if r.served {
			s.revoke(id, r.key, out)
		}
		r.served, r.peers = false, nil
		if reply.Code == registry.Busy {
			finders = nil
			break
		}
		r.epoch = 0
		s.cacheOwner(now, id, reply.Owner)
	default:
		s.stuck(now, r)
		return
	}
	for _, user := range slices.Sorted(maps.Keys(finders)) {
		s.answer(user, finders[user], reply.Owner, out)
	}
	s.plan(id, r)
}

func (s *State) cacheOwner(now time.Time, id presence.RoomID, owner model.Instance) {
	if now.Sub(s.ownersAt) >= ownersTTL {
		clear(s.owners)
		s.ownersAt = now
	}
	s.owners[id] = owner
}

// grant tells a room whether and how long it may serve (L5).
func (s *State) grant(id presence.RoomID, r *room, out *actors.Outbox) {
	switch {
	case !s.shared():
	case s.draining, s.standing.Phase == registry.Fenced:
		s.revoke(id, r.key, out)
	case r.pinned && s.standing.Phase == registry.Serving:
		out.Send(protocol.Room(r.key), &protocol.Grant{Room: id, Key: r.key, Until: s.standing.Until})
	default:
		out.Send(protocol.Room(r.key), &protocol.Grant{Room: id, Key: r.key})
	}
}

func (s *State) grantAll(out *actors.Outbox) {
	if !s.shared() {
		return
	}
	for _, id := range s.ids() {
		if r := s.rooms[id]; r.served {
			s.grant(id, r, out)
		}
	}
}

// suspend stops a room from serving until it is pinned again.
func (s *State) suspend(id presence.RoomID, r *room, out *actors.Outbox) {
	if r.pinned {
		r.pinned = false
		s.grant(id, r, out)
	}
}

func (s *State) revoke(id presence.RoomID, key model.RoomKey, out *actors.Outbox) {
	if s.shared() {
		out.Send(protocol.Room(key), &protocol.Grant{Room: id, Key: key, Revoked: true})
	}
}
