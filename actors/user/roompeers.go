package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/roompos"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	// peersConn stands for a SeePeers where rooms expect a connection.
	peersConn = model.FirstWaiter
	// peersWithin is how long a SeePeers waits for the store and the rooms.
	peersWithin = presence.Millis(1000)
)

// peerQuery collects the states of the user's rooms, for a device without a socket.
type peerQuery struct {
	asks    []actors.Ask // at most MaxConns
	by      presence.Millis
	asked   []model.RoomKey
	pending []model.RoomKey // of asked
	peers   []presence.RoomPeer
}

func (t *turn) onSeePeers(m *protocol.SeePeers) {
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
		if in := &x.rooms[i]; in.known && !in.left && in.linkFrom == 0 && !slices.Contains(q.asked, in.stay.Room) {
			q.asked, q.pending = append(q.asked, in.stay.Room), append(q.pending, in.stay.Room)
			t.enterRoom(in, protocol.Enter{Conn: peersConn, Tracker: true})
		}
	}
	waits := func(in inRoom) bool {
		return !in.left && in.linkFrom == 0 && (!in.known || slices.Contains(q.pending, in.stay.Room))
	}
	if t.now < q.by && (c.resuming > 0 || slices.ContainsFunc(x.rooms, waits)) {
		t.wakeBy(q.by)
		return
	}
	for _, ask := range q.asks {
		t.out.Reply(ask, q.peers)
	}
	c.query = nil
}

// onPeersState handles the state that a query has asked for. It is incomplete, so no connection gets it.
func (t *turn) onPeersState(in *inRoom, m *protocol.News) {
	if m.Tenure == in.tenure {
		in.received++
	}
	if m.News.State != nil {
		t.takePeers(in, m.News.State)
	}
}

// takePeers adds the people in a state to the query, if it waits for that room.
func (t *turn) takePeers(in *inRoom, state *model.RoomView) {
	c := t.extra.calls
	if c == nil || c.query == nil || !slices.Contains(c.query.pending, in.stay.Room) {
		return
	}
	q := c.query
	q.pending = slices.DeleteFunc(q.pending, func(key model.RoomKey) bool { return key == in.stay.Room })
	q.peers = append(q.peers, roompos.ForTracker(state, in.stay.Public, t.position)...)
}
