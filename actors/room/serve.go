package room

import (
	"maps"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// tenureBits is how far apart the numbers of two tenures begin. So a room may say four
// thousand million things in each, and no client is told a number twice (R4).
const tenureBits = 32

// awaitRoom keeps what comes before the store has said what the room is, and reports
// whether m has to wait.
func (t *turn) awaitRoom(m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.Consulted, *actors.Tick, *protocol.CloseRoom, *protocol.Grant, *actors.Down, *roomactor.Wake:
		return false
	case *protocol.Enter:
		t.requestGrant(m.Stay.ID)
	}
	if len(t.waiting) < maxWaiting {
		t.waiting = append(t.waiting, m)
	} else {
		t.refuse(m, protocol.NotNow)
		protocol.Count(t.out, protocol.RoomWaitingFull, 1)
	}
	t.retry()
	return true
}

// retry asks the store for what it has not answered, when it is time.
func (t *turn) retry() {
	if t.retryAt == 0 || t.now < t.retryAt {
		return
	}
	t.retryAt = 0
	t.writeTransfer()
	switch {
	case !t.granted(): // onGrant continues
		return
	case t.room == nil:
		t.read(protocol.ServeRoom)
		return
	case t.suspended:
		t.read(protocol.ReadRoster)
		return
	}
	t.noteAbsent()
	t.saveMessages()
	if t.reread {
		t.readMembers()
	}
	for _, p := range t.peers {
		if p.again && !p.reading {
			t.readCurbs(p)
		}
	}
}

// storeFailed has the store asked again after a while.
func (t *turn) storeFailed() { t.retryAt = t.now + millis(t.cfg.Retry) }

// onConsulted takes in what the store has said, and reports whether the room goes on.
func (t *turn) onConsulted(m *protocol.Consulted) bool {
	switch m.Wish.What {
	case protocol.ServeRoom:
		return t.onServed(m)
	case protocol.ReadCurbs:
		if m.Gone {
			return t.gone()
		}
		t.onCurbs(m)
	case protocol.ReadRoster, protocol.ReadMembers:
		return t.onRoster(m)
	case protocol.SaveMessages:
		if !t.room.Keep {
			return t.onTransferWritten(m)
		}
		return t.onMessagesSaved(m)
	case protocol.NoteAbsent:
		t.noting = false
		if m.Err != nil {
			for user, visit := range m.Wish.Visits {
				t.absent[user] = max(t.absent[user], visit)
			}
			t.storeFailed()
		} else {
			t.noteAbsent()
		}
	}
	return true
}

func (t *turn) onServed(m *protocol.Consulted) bool {
	t.reading = false
	switch {
	case t.room != nil:
		return true
	case m.Err != nil:
		t.refuseAll(protocol.NotNow)
		if t.cfg.Silence > 0 { // users repeat Enter, with a newer position
			t.waiting = nil
		}
		t.storeFailed()
		return true
	case m.Gone:
		return t.gone()
	case !t.granted():
		return t.vacate()
	}
	t.room, t.id, t.tenure = m.Room, m.Room.ID, m.Tenure
	t.startChecks()
	if t.openApp(m.Messages); t.handsOver(nil) {
		return false
	}
	t.v = (m.Tenure - 1) << tenureBits
	t.n, t.messages, t.bytes = t.v, m.Messages, sizeOf(m.Messages)
	t.inherited = !t.room.Keep && len(t.messages) > 0
	t.writeTransfer()
	t.onMembers(m, t.readings)
	t.changedPeers()
	for len(t.waiting) > 0 {
		m := t.waiting[0]
		t.waiting = t.waiting[1:]
		if !t.handle(m) {
			return false
		}
	}
	t.waiting = nil
	return true
}

// gone ends a room that the store no longer has.
func (t *turn) gone() bool {
	if t.room != nil && t.now >= t.room.Until {
		return t.end(presence.WhyEnded)
	}
	return t.end(presence.WhyClosed)
}

// refuseAll answers all questions that wait.
func (t *turn) refuseAll(why protocol.Refusal) {
	refuse := func(m actors.Message) bool { return t.refuse(m, why) }
	t.waiting = slices.DeleteFunc(t.waiting, refuse)
	t.refuseAskers(why)
	for _, p := range t.peers {
		p.held = slices.DeleteFunc(p.held, refuse)
	}
}

// refuse answers m if it is a question, and reports whether it was.
func (t *turn) refuse(m actors.Message, why protocol.Refusal) bool {
	switch m := m.(type) {
	case *protocol.Say:
		t.answer(m.User, m.Node, m.Ask, protocol.RoomAnswer{Refusal: why})
	case *protocol.Signal:
		t.answer(m.User, m.Node, m.Ask, protocol.RoomAnswer{Refusal: why})
	default:
		return false
	}
	return true
}

func (t *turn) answer(user presence.UserID, node mesh.Node, ask actors.Ask, a protocol.RoomAnswer) {
	if user == 0 && t.app != nil { // see appTurn.Post
		t.app.Posted(t.clock, a.Refusal, t.out)
		return
	}
	if node == 0 {
		t.out.Reply(ask, a)
		return
	}
	t.out.Send(protocol.UserAt(user, node), &protocol.Answered{Ask: ask, Answer: a})
}

// endVisit queues the end of a visit for noteAbsent.
func (t *turn) endVisit(user presence.UserID, visit uint64) {
	if t.absent == nil {
		t.absent = map[presence.UserID]uint64{}
	}
	t.absent[user] = max(t.absent[user], visit)
}

// noteAbsent tells the store whose visits are over, all that gathered at a time.
func (t *turn) noteAbsent() {
	if t.noting || len(t.absent) == 0 {
		return
	}
	t.noting = true
	protocol.Consult(t.out, &protocol.RoomWish{What: protocol.NoteAbsent, Visits: maps.Clone(t.absent)})
	clear(t.absent)
}

// onRoomChanged takes in what the room is now.
func (t *turn) onRoomChanged(m *protocol.RoomChanged) {
	if t.suspended {
		t.outdated = t.reading // the room is read again before it resumes
		return
	}
	was, is := t.room, m.Room
	if is.Rev <= was.Rev {
		return
	}
	t.room = is
	if is.Until != was.Until {
		t.warned = false
	}
	if is.Owner != was.Owner {
		for _, user := range [...]presence.UserID{was.Owner, is.Owner} {
			if p := t.by[user]; p != nil && !p.entering {
				t.tellPeer(p)
			} else if i := t.find(user); i >= 0 {
				t.tellAbsent(nil, t.away[i])
			}
		}
	}
	if !slices.Equal(is.Spots, was.Spots) {
		t.v++
		t.tellAll(&model.RoomNews{Event: model.SpotsChanged, V: t.v, Spots: is.Spots})
	}
	if is.Name != was.Name || is.Capacity != was.Capacity || is.Until != was.Until {
		t.tellAll(&model.RoomNews{Event: model.RoomEdited, State: &model.RoomView{Name: is.Name, Until: is.Until, Capacity: is.Capacity}})
	}
}
