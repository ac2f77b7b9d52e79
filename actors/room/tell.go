package room

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/roompos"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// news wraps n for sending. Peers at one node that are sent the same News consecutively
// share one copy on the link.
func (t *turn) news(n *model.RoomNews) *protocol.News {
	n.Room = t.id
	return &protocol.News{Room: t.key, Tenure: t.tenure, News: n}
}

func (t *turn) send(p *peer, news *protocol.News) {
	p.sent++
	t.out.Send(protocol.UserAt(p.stay.User, p.node), news)
}

// tellAll tells the same to all who are known to be there.
func (t *turn) tellAll(n *model.RoomNews) {
	news := t.news(n)
	for _, p := range t.peers {
		if !p.entering {
			t.send(p, news)
		}
	}
}

// tell tells one peer, on one connection or all (0).
func (t *turn) tell(p *peer, n *model.RoomNews, conn model.ConnID) {
	news := t.news(n)
	news.Conn, news.Sent = conn, p.sent+1
	t.send(p, news)
}

// tellLast tells somebody who is in the room no more.
func (t *turn) tellLast(p *peer, n *model.RoomNews, except model.ConnID) {
	n.Room = p.stay.ID
	t.send(p, &protocol.News{Room: t.key, Tenure: t.tenure, Visit: p.stay.Visit, News: n, Except: except, Last: true})
}

// tellPeer tells the others of a peer who is new, or has another role.
func (t *turn) tellPeer(p *peer) {
	if t.v++; p.showsKept() {
		t.tellKeptPeer(p)
		return
	}
	news := t.news(&model.RoomNews{Event: model.PeerCame, V: t.v, Peer: t.look(p, t.usual(p.told))})
	for _, o := range t.peers {
		if !o.entering && !o.curbedBy(p) {
			t.send(o, news)
		}
	}
	for _, o := range t.peers {
		if share, curbed := o.curbs[p.stay.User]; curbed && !o.entering {
			t.tell(o, &model.RoomNews{Event: model.PeerCame, V: t.v, Peer: t.look(p, t.seen(p.told, share))}, 0)
		}
	}
}

func (t *turn) look(p *peer, at *presence.Position) *presence.RoomPeer {
	return &presence.RoomPeer{User: p.stay.Public, Name: p.stay.Name, Role: t.role(p), Position: at}
}

// usual is what those see who are shown no less than everybody.
func (t *turn) usual(s protocol.Shown) *presence.Position {
	if s.Exact != nil {
		return s.Exact
	}
	return s.Area
}

// seen is what those see with whom a peer shares so.
func (t *turn) seen(s protocol.Shown, curbs shares) *presence.Position {
	switch curbs.of(s, t.now) {
	case presence.Exact:
		return t.usual(s)
	case presence.Area:
		return s.Area
	}
	return nil
}

// sees is what viewer sees of p, as far as it was told.
func (t *turn) sees(viewer, p *peer) *presence.Position {
	if p.showsKept() {
		return t.disclose(viewer, p.kept, t.seesKept(viewer, p))
	}
	if share, curbed := viewer.curbs[p.stay.User]; curbed {
		return t.seen(p.told, share)
	}
	return t.usual(p.told)
}

// tellState shows the whole room to a peer.
func (t *turn) tellState(p *peer, conn model.ConnID) {
	p.stale = p.stale && conn != 0
	t.tell(p, t.state(p), conn)
}

// tellTracker sends a state that has only the people for a tracking app's map.
func (t *turn) tellTracker(p *peer, conn model.ConnID) {
	n := t.state(p)
	n.State = &model.RoomView{Peers: roompos.ForTracker(n.State, p.stay.Public, t.usual(p.shown))}
	t.tell(p, n, conn)
}

func (t *turn) state(p *peer) *model.RoomNews {
	view := &model.RoomView{
		Name: t.room.Name, Role: t.role(p), Until: t.room.Until, Capacity: t.room.Capacity, N: t.n,
		Spots: t.room.Spots, Messages: slices.Clone(t.messages), Keep: t.room.Keep, Kind: t.room.Kind,
		Absent: t.absentFor(p), Hidden: p.stay.Hidden,
	}
	for _, o := range t.peers {
		if !o.entering {
			view.Peers = append(view.Peers, *t.look(o, t.sees(p, o)))
		}
	}
	return &model.RoomNews{Event: model.RoomState, V: t.v, State: view}
}

// onPlaced takes in where a peer is.
func (t *turn) onPlaced(m *protocol.Placed) {
	switch p := t.by[m.User]; {
	case p == nil:
		t.greet(m.User, m.Node)
	case m.Visit >= p.stay.Visit:
		t.review(p, m.Reviews)
		t.place(p, m.Shown)
	}
}

func (t *turn) place(p *peer, s protocol.Shown) {
	if p.stay.Visit < p.hiddenSince {
		s = protocol.Shown{}
	}
	p.shown = protocol.Shown{Exact: unchanged(p.told.Exact, s.Exact), Area: unchanged(p.told.Area, s.Area)}
	if t.suspended {
		t.withdrawUnshown(p)
	}
	if !p.moved() || t.moveAt != 0 {
		return
	}
	t.moveAt = max(t.now, t.movedAt+millis(t.cfg.moveInterval(len(t.peers))))
	t.tellMoves()
}

// unchanged returns was if it shows the same as is, and is otherwise. Positions from other
// nodes are always new copies; repeating an unchanged area would reveal when its owner reports.
func unchanged(was, is *presence.Position) *presence.Position {
	if was == nil || is == nil || was == is {
		return is
	}
	same := func(a, b float32) bool { return cmp.Compare(a, b) == 0 } // NaN equals NaN
	if was.At == is.At && was.TS == is.TS && was.State == is.State && was.Precision == is.Precision && was.Lasts == is.Lasts &&
		same(was.Accuracy, is.Accuracy) && same(was.Speed, is.Speed) && same(was.Heading, is.Heading) && same(was.Battery, is.Battery) {
		return was
	}
	return is
}

// moved reports whether the others should be told where p is. While its curbs are being
// read a new position is withheld, but hiding is not (R3).
func (p *peer) moved() bool {
	withheld := (p.reading || p.again) && p.shown != protocol.Shown{}
	return !p.entering && !withheld && p.shown != p.told
}

// tellMoves tells everybody who has moved since the last time, if it is time.
func (t *turn) tellMoves() {
	if t.moveAt == 0 || t.now < t.moveAt {
		return
	}
	t.moveAt, t.movedAt = 0, t.now
	if t.suspended {
		return
	}
	var moved []*peer
	var usual []model.RoomPosition
	for _, p := range t.peers {
		if !p.moved() {
			continue
		}
		if p.kept != nil {
			t.retell(p, func() { p.told = p.shown })
			continue
		}
		moved = append(moved, p)
		if at := t.usual(p.shown); at != t.usual(p.told) {
			usual = append(usual, model.RoomPosition{User: p.stay.Public, Position: at})
		}
	}
	news := t.news(&model.RoomNews{Event: model.PeersMoved, Positions: usual})
	var curbed []*peer
	for _, viewer := range t.peers {
		switch {
		case viewer.entering:
		case len(viewer.curbs) > 0 && slices.ContainsFunc(moved, viewer.curbedBy):
			curbed = append(curbed, viewer)
		case len(usual) > 0:
			t.send(viewer, news)
		}
	}
	for _, viewer := range curbed {
		t.tellMovesTo(viewer, moved)
	}
	for _, p := range moved {
		p.told = p.shown
	}
}

func (p *peer) curbedBy(other *peer) bool {
	_, curbed := p.curbs[other.stay.User]
	return curbed
}

// tellMovesTo tells of those who have moved somebody to whom some show less.
func (t *turn) tellMovesTo(viewer *peer, moved []*peer) {
	var all []model.RoomPosition
	for _, p := range moved {
		was, is := t.usual(p.told), t.usual(p.shown)
		if share, curbed := viewer.curbs[p.stay.User]; curbed {
			was, is = t.seen(p.told, share), t.seen(p.shown, share)
		}
		if was != is {
			all = append(all, model.RoomPosition{User: p.stay.Public, Position: is})
		}
	}
	if len(all) > 0 {
		t.tell(viewer, &model.RoomNews{Event: model.PeersMoved, Positions: all}, 0)
	}
}

// tellMove tells one peer what they see of another now.
func (t *turn) tellMove(viewer, p *peer) {
	if !viewer.entering && !p.entering {
		t.tell(viewer, &model.RoomNews{Event: model.PeersMoved, Positions: []model.RoomPosition{
			{User: p.stay.Public, Position: t.sees(viewer, p)},
		}}, 0)
	}
}
