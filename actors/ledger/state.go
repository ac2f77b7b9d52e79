package ledger

import (
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

const (
	// Look is how often the index is read.
	Look = time.Minute
	// Every is how often a room has to send its Roll. One that is silent for three times as
	// long has crashed.
	Every = time.Minute
	// again is the pause after a change that Redis did not make.
	again = time.Second
	// farewell is how long Retire waits for Redis.
	farewell = 5 * time.Second
)

// State is the Core of the ledger.
type State struct {
	takeover presence.Millis
	standing registry.Standing
	rooms    map[presence.RoomID]*room
	due      []presence.RoomID // rooms with something to write, in turn
	urgent   []presence.RoomID // rooms to pin or release; they precede due
	latest   uint64            // the greatest epoch of a room that was seen

	locate   Locator // nil on a single node
	draining bool
	owners   map[presence.RoomID]model.Instance // recent Held replies
	ownersAt time.Time                          // when the oldest of them arrived

	asked    registry.Command   // under way; nil = none
	outdated bool               // asked was sent before a data loss or by an earlier life
	rest     []registry.Command // deletes what the index has and no room
	index    []registry.ScanIndex
	unseen   map[registry.Item]uint64 // epoch or version of the rows that the running scan has yet to find

	until, lookAt, wake time.Time // no command before; the next look at the index; the next Tick
	retire              *protocol.Retire
	quit                time.Time // of Retire
}

// room is one room of this instance.
type room struct {
	key         model.RoomKey
	served      bool                              // the room's actor runs, or is about to start
	pinned      bool                              // Redis has confirmed epoch, and no Release was planned since
	finders     map[presence.UserID]model.RoomKey // users waiting for the result of Pin
	heard       time.Time
	peers       []protocol.RollPeer // who is there
	epoch       uint64              // of the tenure that Redis has; 0 = it has none
	written     map[model.PeerID]entry
	todo        []registry.Command // peer writes
	due, urgent bool               // queued in State
}

// entry is a peer as Redis has it.
type entry struct {
	version uint64
	sure    bool // false: nobody knows whether it was written
}

// New returns the ledger of a single node, whose rooms do not wait for Redis.
func New(cfg *registry.Config) *State {
	return &State{takeover: presence.Millis(cfg.Takeover().Milliseconds()), rooms: map[presence.RoomID]*room{}}
}

var _ actors.Core = (*State)(nil)

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *protocol.Roll:
		s.onRoll(now, m, out)
	case *protocol.FindRoom:
		s.onFindRoom(now, m, out)
	case *protocol.Stood:
		s.onStood(now, &m.Standing, out)
	case *protocol.Done:
		s.onDone(now, m, out)
	case *protocol.Retire:
		s.onRetire(now, m, out)
	case *actors.Tick:
		s.wake = time.Time{}
		s.onTick(now, out)
	case *protocol.Inspect:
		out.Reply(m.Ask, Snapshot{Rooms: len(s.rooms), Due: len(s.due) + len(s.urgent)})
	default:
		protocol.Count(out, protocol.Unhandled, 1)
	}
	s.proceed(now, out)
}

// Snapshot is how the ledger stands.
type Snapshot struct{ Rooms, Due int }

func (s *State) onRoll(now time.Time, m *protocol.Roll, out *actors.Outbox) {
	r := s.rooms[m.Room]
	switch {
	case !m.Served:
		if r != nil && m.Key >= r.key {
			s.drop(m.Room, r, out)
		}
	case r != nil && m.Key < r.key: // the id was reused, so the sender's room no longer exists
		out.Send(protocol.Room(m.Key), &protocol.CloseRoom{})
	case s.draining:
		s.revoke(m.Room, m.Key, out)
	default:
		r = s.room(m.Room, m.Key, out)
		r.heard, r.served, r.peers = now, true, m.Peers
		if r.pinned {
			s.grant(m.Room, r, out)
		}
		s.plan(m.Room, r)
	}
}

// room returns the entry for id, creating it if necessary.
func (s *State) room(id presence.RoomID, key model.RoomKey, out *actors.Outbox) *room {
	r := s.rooms[id]
	if r == nil {
		r = &room{written: map[model.PeerID]entry{}}
		s.rooms[id] = r
	}
	if key > r.key {
		if r.served {
			out.Send(protocol.Room(r.key), &protocol.CloseRoom{})
		}
		r.key = key
	}
	return r
}

// ids lists the rooms in a reproducible order.
func (s *State) ids() []presence.RoomID { return slices.Sorted(maps.Keys(s.rooms)) }

// drop schedules the removal of a room's pin and peers.
func (s *State) drop(id presence.RoomID, r *room, out *actors.Outbox) {
	s.suspend(id, r, out) // a restarted actor may have received its predecessor's Grant
	r.served, r.peers = false, nil
	s.plan(id, r)
}

// plan finds out what Redis has to be asked for.
func (s *State) plan(id presence.RoomID, r *room) {
	life := s.standing.Life
	r.todo = r.todo[:0]
	if !r.urgent && (r.needsPin() || r.needsRelease()) {
		r.urgent, s.urgent = true, append(s.urgent, id)
	}
	here := make(map[model.PeerID]bool, len(r.peers))
	for _, p := range r.peers {
		here[p.Peer] = true
		if r.pinned && r.written[p.Peer] != (entry{p.Version, true}) {
			r.todo = append(r.todo, registry.UpsertPeer{Life: life, Room: id, Epoch: r.epoch, Peer: p.Peer, Guest: p.Guest, Version: p.Version})
		}
	}
	for _, peer := range slices.Sorted(maps.Keys(r.written)) {
		if !here[peer] {
			r.todo = append(r.todo, registry.DeletePeer{Life: life, Room: id, Peer: peer, Version: r.written[peer].version})
		}
	}
	switch {
	case len(r.todo) > 0 && !r.due:
		r.due, s.due = true, append(s.due, id)
	case !r.served && !r.due && !r.urgent:
		delete(s.rooms, id)
	}
}

// onStood takes in how the instance stands (L3).
func (s *State) onStood(now time.Time, is *registry.Standing, out *actors.Outbox) {
	if *is == s.standing {
		return // a restarted ledger may hear it twice
	}
	first, anew := s.standing == registry.Standing{}, is.Life != s.standing.Life
	s.standing = *is
	s.draining = s.draining || s.shared() && is.Draining
	if anew || is.Lost {
		s.rest, s.index, s.outdated = nil, nil, s.asked != nil
		s.until, s.lookAt = time.Time{}, now
		for _, id := range s.ids() {
			r := s.rooms[id]
			r.pinned = false
			if anew {
				r.epoch = 0
			}
			clear(r.written)
			s.plan(id, r)
		}
	}
	if first && s.shared() { // grants of a crashed ledger must expire before their pins are released
		s.lookAt = now.Add(time.Duration(s.takeover) * time.Millisecond)
	}
	s.grantAll(out)
}

func (s *State) onRetire(now time.Time, m *protocol.Retire, out *actors.Outbox) {
	s.retire, s.draining, s.quit, s.until = m, true, now.Add(farewell), time.Time{}
	s.scanIndex()
	if s.shared() {
		s.grantAll(out)
		return
	}
	for _, id := range s.ids() {
		s.drop(id, s.rooms[id], out)
	}
}

func (s *State) onTick(now time.Time, out *actors.Outbox) {
	for _, id := range s.ids() {
		if r := s.rooms[id]; r.served && now.Sub(r.heard) > 3*Every {
			s.drop(id, r, out)
		}
	}
}

func (s *State) scanIndex() {
	s.index = []registry.ScanIndex{{Instance: s.standing.Instance, Peers: true}, {Instance: s.standing.Instance}}
	s.unseen = map[registry.Item]uint64{}
	for id, r := range s.rooms {
		if r.pinned {
			s.unseen[registry.Item{Room: id}] = r.epoch
		}
		for peer, e := range r.written {
			s.unseen[registry.Item{Room: id, Peer: peer}] = e.version
		}
	}
}

// proceed asks Redis for the next change, if it is time.
func (s *State) proceed(now time.Time, out *actors.Outbox) {
	if s.retire == nil && !now.Before(s.lookAt) && len(s.index) == 0 && s.standing.Serves(now) {
		s.lookAt = now.Add(Look)
		s.scanIndex()
	}
	if s.asked == nil && !now.Before(s.until) && s.standing.Serves(now) {
		if s.asked = s.next(); s.asked != nil {
			protocol.Do(out, s.asked)
		}
	}
	if s.retire != nil && (s.asked == nil && len(s.rooms)+len(s.rest)+len(s.index) == 0 || !now.Before(s.quit) || !s.standing.Serves(now)) {
		out.Reply(s.retire.Ask, true)
		out.Stop()
		return
	}
	next := now.Add(Look)
	for _, at := range [...]time.Time{s.lookAt, s.until, s.quit} {
		if at.After(now) && at.Before(next) {
			next = at
		}
	}
	if s.wake.IsZero() || next.Before(s.wake) {
		s.wake = next
		out.Timer(next)
	}
}

func (s *State) next() registry.Command {
	if c := s.nextUrgent(); c != nil {
		return c
	}
	for len(s.due) > 0 {
		id := s.due[0]
		r := s.rooms[id]
		if r != nil && len(r.todo) > 0 {
			c := r.todo[0]
			r.todo = r.todo[1:]
			return c
		}
		s.due = s.due[1:]
		if r != nil {
			r.due = false
			s.plan(id, r) // an answer may have changed what is to be done
		}
	}
	for len(s.rest) > 0 {
		c := s.rest[0]
		s.rest = s.rest[1:]
		if d, ok := c.(registry.DeletePeer); !ok || !s.rooms[d.Room].has(d.Peer) { // it may have returned since the scan
			return c
		}
	}
	if len(s.index) > 0 {
		return s.index[0]
	}
	return nil
}
