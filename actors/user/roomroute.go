package user

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// roomRetry is how soon an unconfirmed Enter or Part is repeated.
const roomRetry = time.Second

// route is a user's connection to the actor of a room. One procedure repairs it after an
// owner's death, drain or panic and after link loss: find the owner, enter again, and ask
// for the state if news is missing. A Down starts it at once; the periodic Enter covers the rest.
type route struct {
	node      mesh.Node    // the owner
	known     bool         // node is set
	monitored bool         // the room at node
	queue     []question   // waiting for known; at most MaxConns
	awaited   []actors.Ask // sent to another node and not answered; the newest MaxConns

	seq     uint64          // of the latest Enter
	reviews uint64          // see protocol.CurbsChanged
	since   presence.Millis // when the wait for a confirmation began; 0 = confirmed
	checkAt presence.Millis // when to enter again; 0 = never

	tenure   uint64          // of the state that the clients have
	received uint64          // News of that tenure, to compare with Seated.Sent
	asked    []model.ConnID  // connections that wait for the state
	askAt    presence.Millis // the earliest time to ask again for a state that has not arrived
}

// question is a Say or a Signal.
type question struct {
	ask     actors.Ask
	message actors.Message
}

func (in *inRoom) address() actors.Address {
	to := protocol.Room(in.stay.Room)
	to.Node = in.node
	return to
}

// enterRoom tells the room that the user is in it, or has left. Of m, only Conn, Behind
// and Tracker are used.
func (t *turn) enterRoom(in *inRoom, m protocol.Enter) {
	if t.cfg.RoomCheck > 0 {
		in.seq++
		if in.since == 0 {
			in.since = t.now
			t.checkRoomAfter(in, roomRetry)
		}
	}
	switch {
	case !in.known:
		t.findRoom(in)
	case in.left:
		t.out.Send(in.address(), in.part)
	default:
		in.shown = t.shownIn(in)
		m.Stay, m.Shown, m.Seq, m.Reviews = in.stay, in.shown, in.seq, in.reviews
		m.ShortEvents = true
		t.askForAbsent(&m)
		t.out.Start(in.address(), &m)
		if !in.monitored && t.cfg.RoomCheck > 0 {
			in.monitored = true
			t.out.Monitor(in.address())
		}
	}
}

func (t *turn) demonitorRoom(in *inRoom) {
	if in.monitored {
		in.monitored = false
		t.out.Demonitor(in.address())
	}
}

// onRoomDown enters again at the same node, which keeps its pin through a panic or a link
// loss. If that is not confirmed, checkRoom looks for another owner.
func (t *turn) onRoomDown(m *actors.Down) {
	in := t.room(model.RoomKey(m.Actor.ID))
	if in == nil || m.Actor != in.address() {
		return
	}
	in.monitored = false
	switch {
	case in.left && m.Reason != actors.NoConnection:
		t.finishLeaving(in)
	case in.since == 0: // otherwise the retry does it, so that a dead room causes no busy loop
		t.enterRoom(in, protocol.Enter{})
	}
}

func (t *turn) findRoom(in *inRoom) {
	t.out.Send(protocol.Ledger, &protocol.FindRoom{User: t.id, Room: in.stay.ID, Key: in.stay.Room})
}

func (t *turn) checkRoomAfter(in *inRoom, d time.Duration) {
	in.checkAt = t.now + millis(d)
	t.wakeBy(in.checkAt)
}

func (t *turn) onRoomFound(m *protocol.RoomFound) {
	in := t.room(m.Room)
	if in == nil || in.known && in.node == m.Owner {
		return
	}
	t.demonitorRoom(in)
	if in.node != m.Owner { // the former owner will not answer, and the client's later frames wait
		for _, ask := range in.awaited {
			t.out.Reply(ask, protocol.RoomAnswer{Refusal: protocol.NotNow})
		}
		in.awaited = nil
	}
	in.node, in.known = m.Owner, true
	t.enterRoom(in, protocol.Enter{Behind: len(in.asked) > 0})
	for _, q := range in.queue {
		t.askRoom(in, q)
	}
	in.queue = nil
}

// askRoom sends a question to the owner. A room on this node replies without the user's actor.
func (t *turn) askRoom(in *inRoom, q question) {
	t.out.Send(in.address(), q.message)
	if in.node != 0 {
		in.awaited = append(in.awaited[max(0, len(in.awaited)-MaxConns+1):], q.ask)
	}
}

func (t *turn) onAnswered(m *protocol.Answered) {
	t.out.Reply(m.Ask, m.Answer)
	for i := range t.rooms() {
		in := &t.rooms()[i]
		in.awaited = slices.DeleteFunc(in.awaited, func(ask actors.Ask) bool { return ask == m.Ask })
	}
}

// onGreet enters again a room that has lost the user, or has moved.
func (t *turn) onGreet(m *protocol.Greet) {
	switch in := t.room(m.Room); {
	case in == nil || m.Node != in.node:
	case in.left:
		t.finishLeaving(in)
	default:
		in.known = !t.cfg.RoomsShared
		if in.since == 0 { // otherwise the retry does it, so that refusals cannot cause a busy loop
			t.enterRoom(in, protocol.Enter{})
		}
	}
}

func (t *turn) onSeated(m *protocol.Seated) {
	in := t.room(m.Room)
	if in == nil || in.left || !in.known || m.Node != in.node || m.Tenure < in.stay.Tenure {
		return
	}
	in.since = 0
	behind := m.Tenure != in.tenure || m.Sent != in.received || len(in.asked) > 0
	switch {
	case !behind:
		in.askAt = 0
	case m.Seq != in.seq: // the answer to a later Enter follows
	case t.now < in.askAt: // a state that cannot cross the link must not cause a busy loop
		t.checkRoomAfter(in, roomRetry)
		return
	default:
		in.askAt = t.now + millis(roomRetry)
		t.enterRoom(in, protocol.Enter{Behind: true})
		return
	}
	t.checkRoomAfter(in, t.untilRoomCheck(in.stay.Room))
}

// roomCheckSlots is how many times per RoomCheck the peers of one room repeat Enter.
const roomCheckSlots = 5

// untilRoomCheck shortens RoomCheck to end at one of the room's slots, so that its peers
// wake the node together. The slots of different rooms are spread by their keys.
func (t *turn) untilRoomCheck(room model.RoomKey) time.Duration {
	slot := uint64(max(millis(t.cfg.RoomCheck/roomCheckSlots), 1))
	phase := uint64(room) * 0x9e3779b97f4a7c15 >> 32 // Fibonacci hashing
	early := (uint64(t.now+millis(t.cfg.RoomCheck)) + phase) % slot
	return t.cfg.RoomCheck - time.Duration(early)*time.Millisecond
}

func (t *turn) unavailable(in *inRoom) bool {
	return in.since != 0 && t.now-in.since >= millis(protocol.RoomPatience)
}

func (t *turn) refuseQueue(in *inRoom, why protocol.Refusal) {
	for _, q := range in.queue {
		t.out.Reply(q.ask, protocol.RoomAnswer{Refusal: why})
	}
	in.queue = nil
}

func (t *turn) roomsDue() (next presence.Millis) {
	if c := t.extra.calls; c != nil {
		next = c.resumeAt
		if c.seats != nil {
			next = sooner(next, c.seats.at)
		}
	}
	for i := range t.extra.rooms {
		next = sooner(next, t.extra.rooms[i].checkAt)
	}
	return next
}

// checkRooms does what is due for the user's rooms.
func (t *turn) checkRooms() {
	x := t.extra
	if c := x.calls; c != nil {
		if c.resumeAt != 0 && t.now >= c.resumeAt {
			c.resumeAt = 0
			t.resumeRooms()
		}
		t.checkSeats(c)
	}
	for i := len(x.rooms) - 1; i >= 0; i-- {
		switch in := &x.rooms[i]; {
		case in.checkAt == 0 || t.now < in.checkAt:
		case in.left && t.unavailable(in):
			t.finishLeaving(in)
		default:
			t.checkRoom(in)
		}
	}
}

func (t *turn) checkRoom(in *inRoom) {
	if t.unavailable(in) {
		t.refuseQueue(in, protocol.NotNow)
	}
	// The last owner is tried as well: it may be only this node that cannot reach Redis.
	if in.since != 0 && in.known && t.cfg.RoomsShared {
		t.findRoom(in)
	}
	t.enterRoom(in, protocol.Enter{})
	t.checkRoomAfter(in, roomRetry)
}
