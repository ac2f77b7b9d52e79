package roomactor

import (
	"bytes"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxQueued = 1 << 20 // bytes of events that wait for the next round
	eventCost = 256     // added to the size of each
	maxErased = 1000    // further ones stay in the store, and are repeated by Wake
)

// events is what the actor has yet to be told.
type events struct {
	queue  []*actors.RoomEvent
	queued int                         // its cost
	peers  map[presence.PublicID]*peer // as the actor knows them
	erased map[presence.PublicID]bool  // true = delivered
}

type peer struct {
	role presence.Role
	at   *presence.Position
}

// Tell queues a PeerJoined, a PeerLeft or a PeerSaid.
func (s *events) Tell(e actors.RoomEvent) {
	e.Data = bytes.Clone(e.Data)
	s.queue = append(s.queue, &e)
	s.queued += eventCost + len(e.Text) + len(e.Data)
}

func (s *events) noteErased(user presence.PublicID) {
	if user != "" && !s.erased[user] && len(s.erased) < maxErased {
		s.erased[user] = false
	}
}

// dequeue empties the queue into a round.
func (s *events) dequeue() (round []*delivery) {
	for _, e := range s.queue {
		switch e.Type {
		case actors.PeerJoined:
			s.peers[e.User] = &peer{role: e.Role}
		case actors.PeerLeft:
			round = s.appendPosition(round, e.User, nil)
			delete(s.peers, e.User)
		}
		round = append(round, &delivery{message: e})
	}
	s.queue, s.queued = nil, 0
	return round
}

// discard drops the queue, except for the peers who are still there.
func (s *events) discard() {
	s.dequeue()
	s.rewind()
}

// rewind prepares for an actor that knows nothing.
func (s *events) rewind() {
	var joined []*actors.RoomEvent
	for _, user := range slices.Sorted(maps.Keys(s.peers)) {
		joined = append(joined, &actors.RoomEvent{Type: actors.PeerJoined, User: user, Role: s.peers[user].role})
	}
	s.queue, s.queued = append(joined, s.queue...), s.queued+eventCost*len(joined)
	clear(s.peers)
	clear(s.erased)
}

func (s *events) appendPosition(round []*delivery, user presence.PublicID, at *presence.Position) []*delivery {
	p := s.peers[user]
	if p == nil || p.at == at {
		return round
	}
	e := &actors.RoomEvent{Type: actors.PeerHidden, User: user}
	if p.at = at; at != nil {
		e.Type, e.Position = actors.PeerMoved, at.Copy()
	}
	return append(round, &delivery{message: e})
}

// news returns the next round, which may be empty.
func (d *Driver) news(now presence.Millis, room Room) []*delivery {
	round := d.dequeue()
	room.Positions(func(user presence.PublicID, at *presence.Position) { round = d.appendPosition(round, user, at) })
	for _, user := range slices.Sorted(maps.Keys(d.erased)) {
		if !d.erased[user] {
			d.erased[user] = true
			round = append(round, &delivery{message: &actors.RoomEvent{Type: actors.PeerErased, User: user}, then: &op{erased: user}})
		}
	}
	return d.appendDeadline(round, now)
}
