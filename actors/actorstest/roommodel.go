package actorstest

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/presence"
)

// modelRoom is the Core that stands for the room. The rules for its actor are those of package roomactor.
type modelRoom struct {
	*Room
	out *actors.Outbox // of the current Step
}

func (r *modelRoom) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	ms := presence.Millis(now.UnixMilli())
	switch m.(type) {
	case *protocol.CloseRoom:
		r.end(now, presence.WhyClosed, out)
		return
	case *protocol.Grant:
		r.driver.Revoke()
		out.Stop()
		return
	}
	if ms >= r.room.Until {
		r.end(now, presence.WhyEnded, out)
		return
	}
	r.out = out
	r.driver.Handle(now, m, out)
	r.driver.Drive(now, time.Time{}, r, out)
	next := r.room.Until
	if at := r.driver.Next(ms); at != 0 {
		next = min(next, at)
	}
	out.Timer(time.UnixMilli(int64(next)))
}

func (r *modelRoom) end(now time.Time, why presence.Why, out *actors.Outbox) {
	r.driver.End(now, why, out)
	r.driver, r.stored, r.kept = nil, roomactor.Loaded{}, nil
	out.Stop()
}

func (r *modelRoom) Positions(visit func(presence.PublicID, *presence.Position)) {
	for _, user := range slices.Sorted(maps.Keys(r.peers)) {
		visit(user, r.peers[user])
	}
}

func (r *modelRoom) Members() (all []presence.RoomPeer) {
	for _, user := range r.members {
		all = append(all, presence.RoomPeer{User: user, Role: roleOf(user)})
	}
	return all
}

func roleOf(user presence.PublicID) presence.Role {
	if user == testOwner {
		return presence.OwnerRole
	}
	return presence.MemberRole
}

func (r *modelRoom) Post(s actors.RoomSendAbout) {
	why, sender := protocol.NotRefused, presence.PublicID(roomactor.SenderPrefix+r.room.Kind)
	repeats := func(m *presence.RoomMessage) bool { return m.User == sender && m.Key == s.Key }
	switch _, online := r.peers[s.To]; {
	case online:
		r.Sent = append(r.Sent, s.RoomSend)
	case s.To != "":
		why = protocol.NotThere
	case !slices.ContainsFunc(r.kept, repeats):
		r.Sent = append(r.Sent, s.RoomSend)
		r.keep(&presence.RoomMessage{User: sender, Text: s.Text, Data: s.Data, Key: s.Key, About: s.Users})
	}
	r.driver.Posted(r.Now(), why, r.out)
}

func (r *modelRoom) Forget(user presence.PublicID) {
	r.kept = slices.DeleteFunc(r.kept, func(m *presence.RoomMessage) bool { return roomactor.Concerns(m, user) })
}

func (r *modelRoom) Until() presence.Millis { return r.room.Until }
func (r *modelRoom) CheckTenure()           {}

// keep numbers a message and adds it to the last ones.
func (r *Room) keep(m *presence.RoomMessage) {
	r.n++
	m.N, m.TS, r.kept = r.n, presence.Millis(r.Now().UnixMilli()), append(r.kept, m)
	size := 0
	for _, m := range r.kept {
		size += m.Size()
	}
	first, _ := roomactor.FirstKept(r.kept, size)
	for _, m := range r.kept[:first] {
		if !roomactor.IsActor(m.User) {
			r.stored.Pruned = m.N
		}
	}
	r.kept = r.kept[first:]
}

// serve is the store, and records the actor's other requests.
func (r *Room) serve(from actors.Address, e *actors.Effect) {
	if e.Kind != actors.Call || from != roomActor && r.driver == nil {
		return
	}
	if from == roomActor {
		if _, asks := e.Value.(actors.Request); asks || !life.Handles(e.Value) {
			r.Calls = append(r.Calls, e.Value)
		}
		return
	}
	result := &actors.Result{Request: e.Value, Value: r.stored}
	switch request := e.Value.(type) {
	case roomactor.Fault:
		modelWatch{r}.Report(request)
		return
	case roomactor.Save:
		r.stored.Saved = request.Saved
	case roomactor.Forget:
		r.erased = slices.DeleteFunc(r.erased, func(user presence.PublicID) bool { return user == request.User })
	case roomactor.Command:
		result.Err = r.carryOut(request)
	}
	r.world.Later(from, result)
}

func (r *Room) carryOut(c roomactor.Command) error {
	switch {
	case c.Kick == "":
		r.world.Later(roomItself, &protocol.CloseRoom{})
	case c.Kick == testOwner:
		return roomactor.ErrKickOwner
	case !slices.Contains(r.members, c.Kick):
		return actors.ErrNoPeer
	default:
		r.Kicked = append(r.Kicked, c.Kick)
		r.remove(c.Kick, presence.WhyKicked)
	}
	return nil
}

// modelWatch implements roomactor.Watch.
type modelWatch struct{ *Room }

func (modelWatch) Begin(*roomactor.Vitals, actors.Message) {}
func (modelWatch) End()                                    {}

func (w modelWatch) Report(f roomactor.Fault) {
	if f.Cause != roomactor.Panic { // which goes on to fail the test
		w.refuse(errors.New(f.Text))
	}
}

func (r *Room) refuse(err error) {
	if r.Refused == nil {
		panic("actorstest: a node refuses this (set Room.Refused if the test expects it): " + err.Error())
	}
	r.Refused(err)
}
