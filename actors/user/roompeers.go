package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

const (
	// peersConn stands for a SeePeers where rooms expect a connection.
	peersConn = presence.FirstWaiter
	// peersWithin is how long a SeePeers waits for the store and the rooms.
	peersWithin = presence.Millis(1000)
)

// peerQuery collects the states of the user's rooms, for a device without a socket.
type peerQuery struct {
	asks    []actors.Ask // at most MaxConns
	by      presence.Millis
	asked   []presence.RoomKey
	pending []presence.RoomKey // of asked
	peers   []presence.RoomPeer
}

func (t *turn) onSeePeers(m *actors.SeePeers) {
	if t.extra == nil || t.extra.roomState.empty() {
		t.out.Reply(m.Ask, []presence.RoomPeer(nil))
		return
	}
	switch c := t.roomCalls(); {
	case c.query == nil:
		c.query = &peerQuery{asks: []actors.Ask{m.Ask}, by: t.now + peersWithin}
	case len(c.query.asks) < MaxConns:
		c.query.asks = append(c.query.asks, m.Ask)
	default:
		t.out.Reply(m.Ask, []presence.RoomPeer(nil))
	}
}

// advanceQuery asks the rooms that have not been asked, and answers when none is left.
func (t *turn) advanceQuery(c *roomCalls) {
	x, q := t.extra, c.query
	if q == nil {
		return
	}
	for i := range x.rooms {
		if in := &x.rooms[i]; in.known && !in.left && !slices.Contains(q.asked, in.stay.Room) {
			q.asked, q.pending = append(q.asked, in.stay.Room), append(q.pending, in.stay.Room)
			t.enterRoom(in, actors.Enter{Conn: peersConn})
		}
	}
	waits := func(in inRoom) bool { return !in.left && (!in.known || slices.Contains(q.pending, in.stay.Room)) }
	if t.now < q.by && (c.resuming > 0 || slices.ContainsFunc(x.rooms, waits)) {
		t.wakeBy(q.by)
		return
	}
	for _, ask := range q.asks {
		t.out.Reply(ask, q.peers)
	}
	c.query = nil
}

// take adds the others who have a position in a state.
func (q *peerQuery) take(in *inRoom, state *presence.RoomView) {
	if !slices.Contains(q.pending, in.stay.Room) {
		return
	}
	q.pending = slices.DeleteFunc(q.pending, func(key presence.RoomKey) bool { return key == in.stay.Room })
	for _, p := range slices.Concat(state.Peers, state.Absent) {
		if p.Position != nil && p.User != in.stay.Public {
			q.peers = append(q.peers, p)
		}
	}
}
