package stage

import (
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// All nodes compete for the same few rooms, which the same few guests visit.
const (
	townRooms  = 4
	townGuests = 5
)

// town is what the database holds for all nodes: who is in each room.
type town struct {
	visit     uint64
	peers     map[model.RoomKey][]protocol.RollPeer
	furnished int
}

func roomID(key model.RoomKey) presence.RoomID { return presence.RoomID(fmt.Sprintf("r%d", key)) }

// move has a guest leave a room and, with enter, begin a new visit. It returns all peers.
func (t *town) move(key model.RoomKey, guest int, enter bool) []protocol.RollPeer {
	t.visit++
	peer := protocol.RollPeer{Peer: model.PeerID(fmt.Sprint("p", t.visit)), Guest: model.GuestID(fmt.Sprint("g", guest)), Version: t.visit}
	peers := slices.DeleteFunc(slices.Clone(t.peers[key]), func(p protocol.RollPeer) bool { return p.Guest == peer.Guest })
	if enter {
		peers = append(peers, peer)
	}
	t.peers[key] = peers
	return peers
}

// furnish tells a workload to open more rooms; see Furnish.
type furnish struct {
	actors.Begin
	rooms int
}

// workload drives the ledger of one node with the messages of users and rooms. It never
// writes to Redis itself.
type workload struct {
	s     *Stage
	p     *process
	rooms []*openRoom
}

// openRoom is a room whose actor would run on this node.
type openRoom struct {
	key    model.RoomKey
	id     presence.RoomID
	until  time.Time // of its Grant
	rolled time.Time
	peers  []protocol.RollPeer
}

func (w *workload) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	switch m := m.(type) {
	case *furnish:
		for range m.rooms {
			w.s.town.furnished++
			key := model.RoomKey(townRooms + w.s.town.furnished)
			w.s.town.move(key, 0, true)
			w.open(now, key, out)
		}
	case *protocol.RoomFound:
		if m.Owner == 0 {
			w.open(now, m.Room, out)
		}
	case *protocol.Grant:
		w.onGrant(m, out)
	case *actors.Begin, *actors.Tick:
		for _, r := range w.rooms {
			if now.Sub(r.rolled) >= ledger.Every {
				r.roll(now, out)
			}
		}
		if w.s.busy && !w.s.Plan.Idle {
			w.act(now, out)
		}
		out.Timer(now.Add(time.Duration(1000+w.s.rng.IntN(4000)) * time.Millisecond))
	}
}

// act does one random thing that a user or an operator would do.
func (w *workload) act(now time.Time, out *actors.Outbox) {
	rng := w.s.rng
	key := model.RoomKey(1 + rng.IntN(townRooms))
	id, stale := roomID(key), presence.Millis(w.s.cfg.Stale.Milliseconds())
	switch r, choice := w.room(id), rng.IntN(10); {
	case choice == 0:
		protocol.Do(out, registry.ReadRoom{Room: id, Stale: stale})
		protocol.Do(out, registry.ReadRoom{Room: id, Stale: stale / 2}) // Redis must apply the reader's own limit
	case r == nil && choice < 3: // a user whose route is out of date enters here
		w.open(now, key, out)
	case r == nil:
		out.Send(protocol.Ledger, &protocol.FindRoom{User: 1, Room: id, Key: key})
	case choice < 3:
		w.close(key, out)
	case w.serves(id):
		r.peers = w.s.town.move(key, rng.IntN(townGuests), choice < 8)
		r.roll(now, out)
	}
}

func (w *workload) onGrant(m *protocol.Grant, out *actors.Outbox) {
	r := w.room(m.Room)
	if r == nil || m.Revoked {
		w.close(m.Key, out)
		return
	}
	r.until = m.Until
	w.s.judge.granted(w, m.Room)
	if peers := w.s.town.peers[r.key]; w.serves(r.id) && !slices.Equal(r.peers, peers) {
		r.peers = peers // they enter again, with the visits that they have
		r.roll(w.p.now(), out)
	}
}

func (w *workload) open(now time.Time, key model.RoomKey, out *actors.Outbox) {
	if id := roomID(key); w.room(id) == nil {
		r := &openRoom{key: key, id: id}
		w.rooms = append(w.rooms, r)
		r.roll(now, out)
	}
}

func (w *workload) close(key model.RoomKey, out *actors.Outbox) {
	w.rooms = slices.DeleteFunc(w.rooms, func(r *openRoom) bool { return r.key == key })
	out.Send(protocol.Ledger, &protocol.Roll{Room: roomID(key), Key: key})
}

func (r *openRoom) roll(now time.Time, out *actors.Outbox) {
	r.rolled = now
	out.Send(protocol.Ledger, &protocol.Roll{Room: r.id, Key: r.key, Served: true, Peers: r.peers})
}

func (w *workload) room(id presence.RoomID) *openRoom {
	for _, r := range w.rooms {
		if r.id == id {
			return r
		}
	}
	return nil
}

// serves reports whether the ledger lets this node serve a room, by the node's own clock.
func (w *workload) serves(id presence.RoomID) bool {
	r := w.room(id)
	return r != nil && !r.until.IsZero() && !registry.Reached(w.p.now(), r.until)
}
