package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/domain/followlink"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// roomState is the rooms that the user is in.
type roomState struct {
	rooms []inRoom   // at most model.MaxRooms and followlink.MaxLinks, which the store enforces
	calls *roomCalls // nil = none
}

func (r *roomState) empty() bool { return len(r.rooms) == 0 && r.calls == nil }

// roomCalls is what is under way for a device that reports over HTTP, or waits for a seat.
type roomCalls struct {
	resumeAt presence.Millis // when to ask the store for the rooms again; 0 = not needed
	resuming int             // ResumeStays calls
	query    *peerQuery
	seats    *seatWait
}

// roomCalls returns calls, and allocates it if necessary. tellRooms frees it.
func (s *State) roomCalls() *roomCalls {
	x := s.more()
	if x.calls == nil {
		x.calls = new(roomCalls)
	}
	return x.calls
}

// inRoom is a room that the user is in, and what it was told last.
type inRoom struct {
	stay  model.Stay
	shown protocol.Shown
	told  []model.ConnID // which connections have its state: only these are told the rest
	left  bool           // the user is there no more, and the room has not heard of it
	part  *protocol.Part // repeated while left
	cell  coarseCell
	peers []presence.PublicID // the other peers in the clients' view; kept only for a room on another node

	linkFrom presence.Millis // a follow link shows no older position; 0 = an ordinary room
	route
	keeping
}

// inRooms is the part of Step that is about rooms.
func (t *turn) inRooms(m actors.Message) {
	switch m := m.(type) {
	case *protocol.News:
		t.onNews(m)
	case *protocol.Join:
		t.onJoin(m)
	case *protocol.Quit:
		t.onQuit(m)
	case *protocol.HideIn:
		t.onHideIn(m)
	case *protocol.Withdrawn:
		t.keepNow(m.Rev)
		t.cutGrace(m.Viewer)
	case *protocol.SeePeers:
		t.onSeePeers(m)
	case *protocol.WatchAbsent:
		t.onWatchAbsent(m)
	case *protocol.WantState:
		t.onWantState(m)
	case *protocol.Greet:
		t.onGreet(m)
	case *protocol.Say:
		t.toRoom(m.Room, m.Ask, m)
	case *protocol.Signal:
		t.toRoom(m.Room, m.Ask, m)
	case *protocol.Answered:
		t.onAnswered(m)
	case *protocol.RoomFound:
		t.onRoomFound(m)
	case *protocol.Seated:
		t.onSeated(m)
	case *protocol.StaysChanged:
		t.resumeRooms()
	case *actors.Down:
		t.onRoomDown(m)
	case *actors.Result:
		t.onResumed(m)
	default:
		protocol.Count(t.out, protocol.Unhandled, 1)
	}
}

// room returns the user's place in a room, or nil.
func (s *State) room(key model.RoomKey) *inRoom {
	if s.extra == nil {
		return nil
	}
	for i := range s.extra.rooms {
		if s.extra.rooms[i].stay.Room == key {
			return &s.extra.rooms[i]
		}
	}
	return nil
}

// onJoin puts the user into a room, or has its state told again.
func (t *turn) onJoin(m *protocol.Join) {
	if m.Full {
		t.awaitSeat(m.Stay.Room)
		return
	}
	for _, old := range slices.Clone(t.rooms()) {
		if old.stay.ID == m.Stay.ID && old.stay.Room < m.Stay.Room { // a room that had the id before is over
			t.leaveRoom(old.stay.Room)
		}
	}
	in := t.room(m.Stay.Room)
	if in == nil {
		x := t.more()
		// A new session counts from another number, so the room reads its curbs again.
		x.rooms = append(x.rooms, inRoom{route: route{known: !t.cfg.RoomsShared, reviews: uint64(t.session)}})
		if in = &x.rooms[len(x.rooms)-1]; followlink.Is(m.Stay.ID) {
			in.linkFrom = t.oldestLive()
		}
	}
	if m.Stay.Visit >= in.stay.Visit {
		stay := m.Stay
		stay.Tenure = max(stay.Tenure, in.stay.Tenure)
		if m.Conn == 0 { // not ordered with the user's own calls: it may predate a HideIn or a Quit
			stay.Hidden = stay.Hidden || in.stay.Hidden
		} else {
			in.left = false
		}
		if !in.left {
			in.stay = stay
		}
	}
	if in.left {
		return
	}
	t.enterFor(in, m.Conn)
}

func (t *turn) onWantState(m *protocol.WantState) {
	if in := t.roomCalled(m.Room); in != nil && !in.left {
		t.enterFor(in, m.Conn)
	}
}

// enterFor enters a room, and asks for its state unless asker is 0.
func (t *turn) enterFor(in *inRoom, asker model.ConnID) {
	in.asked = slices.DeleteFunc(in.asked, func(conn model.ConnID) bool { return conn == asker || t.closed(conn) })
	if asker != 0 {
		in.asked = append(in.asked, asker)
	}
	t.enterRoom(in, protocol.Enter{Conn: asker})
}

func (s *State) rooms() []inRoom {
	if s.extra == nil {
		return nil
	}
	return s.extra.rooms
}

func (s *State) closed(conn model.ConnID) bool {
	return !slices.ContainsFunc(s.devices(), func(d device) bool { return d.Conn == conn })
}

// trackInRooms puts a user into their rooms at the first report over HTTP, since such a
// device cannot send a join.
func (t *turn) trackInRooms() {
	if !t.marked(tracked) {
		t.marks |= tracked
		t.resumeRooms()
	}
}

func (t *turn) resumeRooms() {
	if t.marked(tracked) && t.cfg.RoomCheck > 0 {
		t.roomCalls().resuming++
		t.out.Call(protocol.ResumeStays{User: t.id})
	}
}

func (t *turn) onResumed(m *actors.Result) {
	request, ok := m.Request.(protocol.ResumeStays)
	if !ok {
		protocol.Count(t.out, protocol.Unhandled, 1)
		return
	}
	if request.Room != 0 {
		t.onSeats(request, m)
		return
	}
	c := t.roomCalls()
	c.resuming = max(c.resuming-1, 0)
	if m.Err != nil {
		c.resumeAt = t.now + millis(t.cfg.RoomCheck)
		t.wakeBy(c.resumeAt)
		return
	}
	t.onSeats(request, m)
}

// toRoom passes on what the user asks of a room, if the user is in it. It is sent at most
// once.
func (t *turn) toRoom(id presence.RoomID, ask actors.Ask, m actors.Message) {
	switch in := t.roomCalled(id); {
	case in == nil:
		t.out.Reply(ask, protocol.RoomAnswer{Refusal: protocol.NotThere})
	case t.unavailable(in), len(in.queue) >= MaxConns:
		t.out.Reply(ask, protocol.RoomAnswer{Refusal: protocol.NotNow})
	case in.known:
		t.askRoom(in, question{ask, m})
	default:
		in.queue = append(in.queue, question{ask, m})
	}
}

// roomCalled is room by the id that clients use.
func (s *State) roomCalled(id presence.RoomID) *inRoom {
	if s.extra == nil {
		return nil
	}
	for i := range s.extra.rooms {
		if in := &s.extra.rooms[i]; in.stay.ID == id && !in.left {
			return &s.extra.rooms[i]
		}
	}
	return nil
}

// onQuit takes the user out of a room, which tells all devices: they hear what happens
// there until the room says that the user has left. Only who asked hears nothing more.
func (t *turn) onQuit(m *protocol.Quit) {
	if in := t.room(m.Room); in != nil && !in.left && (m.Visit == 0 || in.stay.Visit <= m.Visit) {
		in.left, in.part = true, &protocol.Part{User: t.id, Room: m.Room, Visit: in.stay.Visit, Why: m.Why, Conn: m.Conn}
		t.enterRoom(in, protocol.Enter{})
		in.told = slices.DeleteFunc(in.told, func(conn model.ConnID) bool { return conn == m.Conn })
	}
	t.out.Reply(m.Ask, true)
}

// finishLeaving tells the clients what the room would have told, had it answered the Part.
func (t *turn) finishLeaving(in *inRoom) {
	n := &model.RoomNews{Room: in.stay.ID, Event: model.PeerLeft, User: in.stay.Public, Why: in.part.Why}
	if n.Why == presence.WhyKicked {
		n.Event = model.RoomClosed
	}
	t.onNews(&protocol.News{Room: in.stay.Room, Visit: in.stay.Visit, News: n, Except: in.part.Conn, Last: true})
}

func (t *turn) leaveRoom(key model.RoomKey) {
	t.refuseQueue(t.room(key), protocol.NotThere)
	t.demonitorRoom(t.room(key))
	t.extra.rooms = slices.DeleteFunc(t.extra.rooms, func(in inRoom) bool { return in.stay.Room == key })
	t.slim()
}

// onHideIn says whether the user is shown in a room.
func (t *turn) onHideIn(m *protocol.HideIn) {
	if in := t.room(m.Room); in != nil {
		if m.Hidden && !in.stay.Hidden {
			t.spare(0, m.Room, presence.Exact, presence.None)
		}
		in.stay.Hidden = m.Hidden
	}
}

// onNews passes on what a room says.
func (t *turn) onNews(m *protocol.News) {
	switch in := t.room(m.Room); {
	case in == nil:
	case m.Last:
		t.onLastNews(in, m)
	case m.Tenure < in.stay.Tenure: // from a former owner
	case m.Conn == peersConn:
		t.onPeersState(in, m)
	case m.News.Event == model.RoomState && !m.Refresh:
		t.onRoomState(in, m)
	case m.Tenure == in.tenure: // otherwise the state was lost, and onSeated asks for it
		in.received++
		in.notePeers(m.News)
		for i := range t.devices() {
			if conn := t.devices()[i].Conn; slices.Contains(in.told, conn) && (m.Conn == 0 || m.Conn == conn) && wants(&t.devices()[i], m) {
				protocol.Tell(t.out, conn, m.News)
			}
		}
	}
}

func (t *turn) onLastNews(in *inRoom, m *protocol.News) {
	if in.stay.Visit > m.Visit {
		return // the user is there again
	}
	if t.leaveRoom(m.Room); m.News.Event == model.PeerLeft && m.News.Why == presence.WhyOffline {
		t.awaitSeat(m.Room) // it was taken while the room could not reach the user
	}
	if t.roomCalled(m.News.Room) != nil {
		return // the room that is over had the id of one where the user is
	}
	for _, conn := range t.Connections() {
		if conn != m.Except {
			protocol.Tell(t.out, conn, m.News)
		}
	}
}

// onRoomState passes on a state. That of a new tenure goes to every connection, after
// `moved` for those that had the previous one.
func (t *turn) onRoomState(in *inRoom, m *protocol.News) {
	t.takePeers(in, m.News.State)
	in.notePeers(m.News)
	moved := m.Tenure != in.tenure
	everyone := moved || m.Conn == 0
	in.tenure, in.stay.Tenure = m.Tenure, m.Tenure
	if in.received++; everyone {
		in.received = m.Sent
	}
	in.told = slices.DeleteFunc(in.told, t.closed)
	in.asked = slices.DeleteFunc(in.asked, func(conn model.ConnID) bool { return everyone || conn == m.Conn })
	for _, conn := range t.Connections() {
		switch {
		case !everyone && conn != m.Conn, in.left && conn == in.part.Conn:
			continue
		case !slices.Contains(in.told, conn):
			in.told = append(in.told, conn)
		case moved:
			protocol.Tell(t.out, conn, &model.RoomNews{Room: in.stay.ID, Event: model.RoomMoved, V: m.News.V})
		}
		protocol.Tell(t.out, conn, m.News)
	}
}

// tellRooms tells the user's rooms where the user is, as far as that has changed.
func (t *turn) tellRooms() {
	if t.extra == nil {
		return
	}
	for i := range t.extra.rooms {
		in := &t.extra.rooms[i]
		shown := t.shownIn(in)
		t.keepPosition(in, t.keptIn(in, shown))
		if shown != in.shown && !in.left && in.known {
			in.shown = shown
			t.out.Send(in.address(), &protocol.Placed{User: t.id, Room: in.stay.Room, Visit: in.stay.Visit, Shown: shown, Reviews: in.reviews})
		}
	}
	if c := t.extra.calls; c != nil {
		if t.advanceQuery(c); *c == (roomCalls{}) {
			t.extra.calls = nil
			t.slim()
		}
	}
}

// shownIn is what a room may show of the user: no more than everybody may see (U16).
func (t *turn) shownIn(in *inRoom) protocol.Shown {
	if in.linkFrom != 0 {
		return t.shownByLink(in, t.sharedIn(in))
	}
	return t.sharedIn(in)
}

func (t *turn) sharedIn(in *inRoom) (shown protocol.Shown) {
	mode := model.Tighter(t.all, t.limit(0, in.stay.Room))
	if t.marked(late) { // the room may have gained members since, so it keeps what it has
		if !in.stay.Hidden && mode != presence.None {
			if shown = in.shown; mode != presence.Exact {
				shown.Exact = nil
			}
		}
		return shown
	}
	if !in.stay.Hidden && t.onlyCoarse() {
		return t.shownCoarse(&in.cell, mode)
	}
	if in.stay.Hidden || !t.ready || !t.located || mode == presence.None {
		return shown
	}
	if mode == presence.Exact {
		shown.Exact = t.position
	}
	// A peer may have `area` although the room has more.
	needsArea := mode == presence.Area || t.sharesArea()
	if needsArea && t.areaShown() || t.area != nil {
		shown.Area = t.area.shown
	}
	return shown
}

// reviewRooms has the user's rooms look again at who may see whom.
func (t *turn) reviewRooms() {
	if t.extra == nil {
		return
	}
	for i := range t.extra.rooms {
		in := &t.extra.rooms[i]
		in.reviews++
		t.out.Send(in.address(), &protocol.CurbsChanged{User: t.id, Reviews: in.reviews})
	}
}

// partRooms takes the user out of all rooms, whose actors they are no longer there for.
func (t *turn) partRooms(why presence.Why) {
	if t.extra == nil {
		return
	}
	t.keepNow(0)
	for i := range t.extra.rooms {
		in := &t.extra.rooms[i]
		stay, to := &in.stay, in.address()
		if why == presence.WhyOffline && stay.Kept() {
			t.keepPosition(in, t.keptIn(in, t.shownIn(in)))
		}
		t.out.Send(to, &protocol.Part{User: t.id, Room: stay.Room, Visit: stay.Visit, Why: why})
		if why == presence.WhyLeft { // for good: after the last that they wrote
			t.out.Send(to, &protocol.Forget{User: stay.Public})
		}
	}
	t.extra.rooms = nil
}
