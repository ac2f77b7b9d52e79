package ledger

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// onDone takes in what Redis has answered.
func (s *State) onDone(now time.Time, m *protocol.Done, out *actors.Outbox) {
	ignore := s.asked == nil || s.outdated
	s.asked, s.outdated = nil, false
	if reply, ok := m.Reply.(registry.Pinned); ok {
		s.latest = max(s.latest, reply.Epoch)
	}
	if ignore {
		return
	}
	switch c := m.Command.(type) {
	case registry.Pin:
		s.onPinned(now, c.Room, m, out)
	case registry.UpsertPeer:
		s.onUpserted(now, &c, m, out)
	case registry.DeletePeer:
		if r := s.rooms[c.Room]; r != nil {
			if m.Err != nil {
				s.stuck(now, r)
				return
			}
			delete(r.written, c.Peer) // if it was not there, so much the better
		}
	case registry.Release:
		if r := s.rooms[c.Room]; r != nil && r.epoch == c.Epoch {
			if m.Err != nil {
				s.stuck(now, r)
				return
			}
			r.epoch = 0
		}
	case registry.ScanIndex:
		s.onIndex(now, m, out)
	}
}

func (s *State) onUpserted(now time.Time, c *registry.UpsertPeer, m *protocol.Done, out *actors.Outbox) {
	r := s.rooms[c.Room]
	if r == nil {
		return
	}
	reply, ok := m.Reply.(registry.Done)
	switch {
	case !ok:
		r.written[c.Peer] = entry{version: c.Version} // if they leave it has to be deleted
		s.stuck(now, r)
	case reply.Code == registry.OK, reply.Code == registry.Changed: // Changed: the guest has come again meanwhile
		r.written[c.Peer] = entry{c.Version, true}
	default: // Redis has lost the room
		s.suspend(c.Room, r, out)
		s.plan(c.Room, r)
		s.stuck(now, r)
	}
}

// stuck leaves the rest of what a room needs for later.
func (s *State) stuck(now time.Time, r *room) {
	r.todo = nil
	s.until = now.Add(again)
}

// onIndex finds what Redis has under this instance and no room has said (L2).
func (s *State) onIndex(now time.Time, m *protocol.Done, out *actors.Outbox) {
	page, ok := m.Reply.(registry.Page)
	if !ok {
		s.until = now.Add(again)
		return
	}
	if len(s.index) == 0 || s.index[0] != m.Command.(registry.ScanIndex) {
		return
	}
	life := s.standing.Life
	for _, i := range page.Items {
		r := s.rooms[i.Room]
		if i.Mark != 0 && i.Owner == life.Instance {
			delete(s.unseen, registry.Item{Room: i.Room, Peer: i.Peer})
		}
		if i.Peer == "" {
			s.latest = max(s.latest, i.Mark) // so that the Release below cannot undo a later Pin
		}
		switch {
		case i.Mark == 0 || i.Owner != life.Instance: // the reaper mends it
		case i.Peer != "" && !r.has(i.Peer):
			s.rest = append(s.rest, registry.DeletePeer{Life: life, Room: i.Room, Peer: i.Peer, Version: i.Mark})
		case i.Peer == "" && r == nil:
			s.rest = append(s.rest, registry.Release{Life: life, Room: i.Room, Epoch: i.Mark})
		case i.Peer == "" && r.epoch < i.Mark:
			r.epoch = i.Mark
			s.suspend(i.Room, r, out)
			s.plan(i.Room, r)
		}
	}
	if s.index[0].From = page.Next; page.Next == "" {
		s.index = s.index[1:]
	}
	if len(s.index) == 0 {
		s.rewriteUnseen(out)
	}
}

// rewriteUnseen restores the rows that a complete scan did not find (L2). A late command
// has deleted them, or another instance has taken them.
func (s *State) rewriteUnseen(out *actors.Outbox) {
	unseen := s.unseen
	if s.unseen = nil; len(unseen) == 0 {
		return
	}
	for _, id := range s.ids() {
		r := s.rooms[id]
		if unseen[registry.Item{Room: id}] == r.epoch {
			s.suspend(id, r, out)
		}
		for peer, e := range r.written {
			if unseen[registry.Item{Room: id, Peer: peer}] == e.version {
				r.written[peer] = entry{version: e.version}
			}
		}
		s.plan(id, r)
	}
}

// has reports whether a peer is in the room, or is about to be deleted.
func (r *room) has(peer model.PeerID) bool {
	if r == nil {
		return false
	}
	if _, written := r.written[peer]; written {
		return true
	}
	for k := range r.peers {
		if r.peers[k].Peer == peer {
			return true
		}
	}
	return false
}
