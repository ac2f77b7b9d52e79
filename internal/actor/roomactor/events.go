package roomactor

import (
	"bytes"
	"maps"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxQueued = 1 << 20 // bytes of events that wait for the next round
	eventCost = 256     // added to the size of each
	maxErased = 1000    // further ones stay in the store, and are repeated by Wake
	// maxRound bounds the messages of a round, so that a full save after each stays within maxPending.
	maxRound = maxPending / 2 / (actors.MaxRoomState + requestCost)
)

// events is what the actor has yet to be told, or may have to be told again.
type events struct {
	keep    bool
	queue   []*entry
	queued  int      // its cost
	flight  []*entry // taken for the unfinished round
	handled []*entry // kept messages that the saved state may lack (D6)
	lost    uint64   // the last kept message that can no longer be replayed

	peers  map[presence.PublicID]*peer // as the actor knows them
	erased map[presence.PublicID]bool  // true = delivered
}

// entry is a PeerJoined, a PeerLeft, a PeerSaid or a PeerSignalled.
type entry struct {
	actors.RoomEvent
	at       presence.Millis // when a peer sent it
	overdue  bool            // it is a message from before the actor's start
	delivery *delivery       // in flight
	was      *peer           // in flight: the user before this event
}

func (e *entry) cost() int { return eventCost + len(e.Text) + len(e.Data) }

// fromPeer reports whether m is a message or a signal of a peer.
func fromPeer(m actors.Message) bool {
	e, ok := m.(*actors.RoomEvent)
	return ok && (e.Type == actors.PeerSaid || e.Type == actors.PeerSignalled)
}

type peer struct {
	role presence.Role
	at   *presence.Position
}

// Tell queues a PeerJoined or a PeerLeft.
func (s *events) Tell(e actors.RoomEvent) { s.push(&entry{RoomEvent: e}) }

// Said queues a message of the room, unless it is the actor's own.
func (s *events) Said(m *presence.RoomMessage) {
	if !IsActor(m.User) {
		s.push(&entry{RoomEvent: said(m), at: m.TS})
	}
}

func said(m *presence.RoomMessage) actors.RoomEvent {
	return actors.RoomEvent{Type: actors.PeerSaid, User: m.User, Text: m.Text, Data: m.Data, N: m.N}
}

// Signal queues a signal. It refuses one that could make the queue overflow.
func (s *events) Signal(now presence.Millis, from presence.PublicID, data []byte) protocol.Refusal {
	if s.queued > maxQueued/2 {
		return protocol.NotNow
	}
	s.push(&entry{RoomEvent: actors.RoomEvent{Type: actors.PeerSignalled, User: from, Data: data}, at: now})
	return protocol.NotRefused
}

func (s *events) push(e *entry) {
	s.queue = append(s.queue, e)
	s.queued += e.cost()
}

// drop removes the selected entries from the queue.
func (s *events) drop(selected func(*entry) bool) {
	s.queue = slices.DeleteFunc(s.queue, func(e *entry) bool {
		if selected(e) {
			s.queued -= e.cost()
			return true
		}
		return false
	})
}

// noteErased also drops what the user has sent, which must not follow PeerErased.
func (s *events) noteErased(user presence.PublicID) {
	if _, known := s.erased[user]; user == "" || known || len(s.erased) >= maxErased {
		return
	}
	s.erased[user] = false
	sent := func(e *entry) bool { return e.User == user && fromPeer(&e.RoomEvent) }
	s.drop(sent)
	s.flight, s.handled = slices.DeleteFunc(s.flight, sent), slices.DeleteFunc(s.handled, sent)
}

// take moves the queue into a round, up to a number of messages. Those up to acted are muted.
func (s *events) take(messages int, acted uint64) (round []*delivery) {
	taken := 0
	for _, e := range s.queue {
		if fromPeer(&e.RoomEvent) {
			if messages--; messages < 0 {
				break
			}
		}
		switch e.was = s.peers[e.User]; e.Type {
		case actors.PeerJoined:
			s.peers[e.User] = &peer{role: e.Role}
		case actors.PeerLeft:
			round = s.appendPosition(round, e.User, nil)
			delete(s.peers, e.User)
		}
		event := e.RoomEvent
		event.Data = bytes.Clone(event.Data)
		e.delivery = &delivery{message: &event}
		if s.keep && e.N != 0 {
			e.delivery.n, e.delivery.muted = e.N, e.N <= acted
		}
		round, s.flight = append(round, e.delivery), append(s.flight, e)
		s.queued -= e.cost()
		taken++
	}
	s.queue = slices.Delete(s.queue, 0, taken)
	return round
}

// land ends the flight. It retains the last kept messages after saved.
func (s *events) land(saved uint64) {
	for _, e := range s.flight {
		if e.delivery, e.was = nil, nil; s.keep && e.N != 0 {
			s.handled = append(s.handled, e)
		}
	}
	s.flight = nil
	first, size := len(s.handled), 0
	for ; first > 0 && len(s.handled)-first < MaxMessages && s.handled[first-1].N > saved; first-- {
		if size += len(s.handled[first-1].Text) + len(s.handled[first-1].Data); size > MaxBytes {
			break
		}
	}
	if first > 0 {
		s.lost = max(s.lost, s.handled[first-1].N)
		s.handled = slices.Delete(s.handled, 0, first)
	}
}

// recall queues again the entries that come after the delivery begun (D7). With skip, the entry
// of that delivery is never replayed.
func (s *events) recall(begun uint64, skip bool) {
	first := len(s.flight)
	for ; first > 0 && s.flight[first-1].delivery.seq > begun; first-- {
		e := s.flight[first-1]
		if delete(s.peers, e.User); e.was != nil {
			s.peers[e.User] = e.was
		}
	}
	s.prepend(s.flight[first:])
	if skip && first > 0 && s.flight[first-1].delivery.seq == begun {
		first--
	}
	s.flight = s.flight[:first]
}

func (s *events) prepend(all []*entry) {
	for _, e := range all {
		s.queued += e.cost()
	}
	s.queue = slices.Concat(all, s.queue)
}

// rewind prepares for an actor that knows only the state saved after the message saved.
func (s *events) rewind(saved uint64) {
	s.land(saved)
	var joined []*entry
	for _, user := range slices.Sorted(maps.Keys(s.peers)) {
		joined = append(joined, &entry{RoomEvent: actors.RoomEvent{Type: actors.PeerJoined, User: user, Role: s.peers[user].role}})
	}
	s.prepend(append(joined, s.handled...))
	s.handled = nil
	clear(s.peers)
	clear(s.erased)
}

// discard drops the queue, except for the peers who are still there and the last kept messages.
func (s *events) discard(saved uint64) {
	s.take(len(s.queue), 0)
	s.rewind(saved)
}

// waits reports whether the queue has a selected entry.
func (s *events) waits(selected func(*entry) bool) bool {
	return slices.ContainsFunc(s.queue, selected)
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
	messages := maxRound
	if len(d.queue) > 0 && d.backlog() > maxPending/2 {
		messages = 0
	}
	round := d.take(messages, d.saved.Acted)
	room.Positions(func(user presence.PublicID, at *presence.Position) { round = d.appendPosition(round, user, at) })
	for _, user := range slices.Sorted(maps.Keys(d.erased)) {
		if !d.erased[user] && now >= d.erasures.at && !d.waits(func(e *entry) bool { return e.User == user }) {
			d.erased[user] = true
			round = append(round, &delivery{message: &actors.RoomEvent{Type: actors.PeerErased, User: user}, then: &op{erased: user}})
		}
	}
	return d.appendDeadline(round, now)
}
