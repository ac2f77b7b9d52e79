package socket

import (
	"slices"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// maxRoomBytes bounds the news of rooms that waits for one client, but for positions. Most
// of it is shared with the others in the room.
const maxRoomBytes = 4 << 20

// roomNews is what a client does not know yet of its rooms: what happened, in order, and
// after it the newest position of each who moved.
type roomNews struct {
	events []*model.RoomNews
	bytes  int // of events, about
	moves  []moves
}

// moves are the positions of one room.
type moves struct {
	room  presence.RoomID
	only  *model.RoomNews // all of them, as others are told too; or nil
	peers []model.RoomPosition
	index map[presence.PublicID]int // of peers
}

func (r *roomNews) empty() bool { return len(r.events) == 0 && len(r.moves) == 0 }

func (r *roomNews) apply(n *model.RoomNews) {
	switch n.Event {
	case model.PeersMoved:
		r.move(n)
		return
	case model.RoomState, model.RoomMoved, model.RoomClosed: // these say it all
		r.moves = slices.DeleteFunc(r.moves, func(m moves) bool { return m.room == n.Room })
	case model.PeerLeft:
		r.still(n.Room, n.User)
	case model.PeerCame:
		r.still(n.Room, n.Peer.User)
	}
	r.events = append(r.events, n)
	r.bytes += sizeOf(n)
}

// sizeOf is about how many bytes n holds that no other news of its room holds.
func sizeOf(n *model.RoomNews) int {
	size := 256 + len(n.Data) + 160*len(n.Positions)
	if n.State != nil {
		size += 64*(len(n.State.Peers)+len(n.State.Absent)) + 8*len(n.State.Messages)
	}
	if n.Message != nil {
		size += n.Message.Size()
	}
	return size
}

// forget drops what is about a room.
func (r *roomNews) forget(room presence.RoomID) {
	r.events = slices.DeleteFunc(r.events, func(n *model.RoomNews) bool {
		if n.Room == room {
			r.bytes -= sizeOf(n)
		}
		return n.Room == room
	})
	r.moves = slices.DeleteFunc(r.moves, func(m moves) bool { return m.room == room })
}

func (r *roomNews) find(room presence.RoomID) *moves {
	for i := range r.moves {
		if r.moves[i].room == room {
			return &r.moves[i]
		}
	}
	return nil
}

// move keeps the newest position of each.
func (r *roomNews) move(n *model.RoomNews) {
	m := r.find(n.Room)
	if m == nil {
		r.moves = append(r.moves, moves{room: n.Room, only: n})
		return
	}
	m.open()
	for _, p := range n.Positions {
		m.put(p)
	}
}

// open makes m one that can be changed.
func (m *moves) open() {
	if m.only == nil {
		return
	}
	m.index = make(map[presence.PublicID]int, len(m.only.Positions))
	for _, p := range m.only.Positions {
		m.put(p)
	}
	m.only = nil
}

func (m *moves) put(p model.RoomPosition) {
	if i, ok := m.index[p.User]; ok {
		m.peers[i] = p
		return
	}
	m.index[p.User] = len(m.peers)
	m.peers = append(m.peers, p)
}

// still forgets where a peer was: what follows says it, or they have left.
func (r *roomNews) still(room presence.RoomID, user presence.PublicID) {
	m := r.find(room)
	if m == nil {
		return
	}
	m.open()
	i, ok := m.index[user]
	if !ok {
		return
	}
	last := len(m.peers) - 1
	m.peers[i] = m.peers[last]
	m.index[m.peers[i].User] = i
	m.peers = m.peers[:last]
	delete(m.index, user)
	if last == 0 {
		r.moves = slices.DeleteFunc(r.moves, func(m moves) bool { return m.room == room })
	}
}

// take appends about most bytes of it to b as text frames, and says how many these are.
func (r *roomNews) take(b []byte, most int) (_ []byte, frames int) {
	i := 0
	for ; i < len(r.events) && len(b) < most; i++ {
		b = appendText(b, func(b []byte) []byte { return wire.AppendRoomNews(b, r.events[i]) })
		r.bytes -= sizeOf(r.events[i])
		frames++
	}
	r.events = slices.Delete(r.events, 0, i)
	if len(r.events) > 0 {
		return b, frames
	}
	for len(r.moves) > 0 && len(b) < most {
		m := &r.moves[0]
		b = appendText(b, func(b []byte) []byte {
			if m.only != nil {
				return wire.AppendRoomNews(b, m.only)
			}
			return wire.AppendRoomMoves(b, m.room, m.peers)
		})
		r.moves = slices.Delete(r.moves, 0, 1)
		frames++
	}
	if r.empty() {
		*r = roomNews{}
	}
	return b, frames
}

// meetPeers has the client told who those are whom n shows for the first time. Who a guest
// is stands in n itself. The caller holds c.mu.
func (c *Conn) meetPeers(p *pending, n *model.RoomNews) {
	meet := func(user presence.PublicID) {
		if !user.Guest() {
			c.out.meet(p, user)
		}
	}
	meetAbsent := func(m *presence.RoomPeer) {
		known := len(p.unmet)
		if meet(m.User); len(p.unmet) > known {
			p.unmet[known].card = m.Card
		}
	}
	switch n.Event {
	case model.PeerCame:
		known := len(p.unmet)
		if meet(n.Peer.User); len(p.unmet) > known {
			p.unmet[known].came = n
		}
	case model.AbsentChanged:
		meetAbsent(n.Peer)
	case model.RoomState:
		for i := range n.State.Peers {
			meet(n.State.Peers[i].User)
		}
		for i := range n.State.Absent {
			meetAbsent(&n.State.Absent[i])
		}
		for _, m := range n.State.Messages { // perhaps of somebody who has left
			meet(m.User)
		}
	}
}

// Tell tells a connection the news of a room.
func (h *Hub) Tell(conn model.ConnID, n *model.RoomNews) {
	if c, ok := h.conns.get(conn); ok {
		c.tell(n)
	}
}
