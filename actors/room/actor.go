package room

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// yieldFor is how long a room whose kind this node lacks leaves its pin to the other nodes.
const yieldFor = 3 * time.Second

// application is the room's side of the actor of its kind.
type application struct {
	*roomactor.Driver
	sender presence.PublicID // begins with "#", which no user's id has
	// limits has each peer's curbs toward all members. Those who are offline count too, since
	// they can read later what the actor has sent.
	limits map[presence.UserID][]model.Curb
}

// openApp prepares the actor of a room that has a kind, and may replay the kept messages.
func (t *turn) openApp(kept []*presence.RoomMessage) {
	if t.room.Kind == "" || t.cfg.Kinds == nil {
		return
	}
	if !t.room.Keep {
		kept = nil // the saved state does not record which of them it includes
	}
	if kind, ok := t.cfg.Kinds.Kind(t.room.Kind); ok {
		t.app = &application{roomactor.NewDriver(t.room, t.tenure, kind, kept), presence.PublicID(roomactor.SenderPrefix + t.room.Kind), map[presence.UserID][]model.Curb{}}
	}
}

// driveApp lets the actor catch up with a Step of the room.
func (t *turn) driveApp() {
	if t.suspended {
		t.app.Suspend(t.clock, t.out)
		return
	}
	t.app.Drive(t.clock, t.until, &appTurn{*t}, t.out) // a copy, or every room's turn would escape
}

// appAt is when driveApp is due next, or 0.
func (t *turn) appAt() presence.Millis {
	if t.app == nil {
		return 0
	}
	return t.app.Next(t.now)
}

func (t *turn) tellApp(e actors.RoomEvent) {
	if t.app != nil {
		t.app.Tell(e)
	}
}

func (t *turn) appSaid(said *presence.RoomMessage) {
	if t.app != nil {
		t.app.Said(said)
	}
}

// signalApp passes on a signal whose receiver is an actor.
func (t *turn) signalApp(from *peer, m *protocol.Signal) protocol.Refusal {
	switch {
	case string(m.To) != roomactor.SenderPrefix+t.room.Kind:
		return protocol.NotThere
	case t.app == nil: // this node lacks the kind
		return protocol.NotNow
	}
	return t.app.Signal(t.now, from.stay.Public, m.Data)
}

// appLeft handles a departure, which may also lift limits. known: the peer had entered.
func (t *turn) appLeft(stay *model.Stay, why presence.Why, known bool) {
	if t.app == nil {
		return
	}
	if known {
		t.app.Tell(actors.RoomEvent{Type: actors.PeerLeft, User: stay.Public, Why: why})
	}
	if t.by[stay.User] == nil {
		delete(t.app.limits, stay.User)
	}
	if why != presence.WhyOffline {
		t.reviewLimits()
	}
}

// reviewLimits reads again the curbs toward members who are not online, and may have left.
func (t *turn) reviewLimits() {
	if t.app == nil {
		return
	}
	for _, p := range t.peers {
		if slices.ContainsFunc(t.app.limits[p.stay.User], func(c model.Curb) bool { return t.by[c.To] == nil }) {
			t.readCurbs(p)
		}
	}
}

// noteLimits takes in a reading of the curbs of p. Only a peer's own reading sets its limits, so
// that concurrent readings cannot undo each other.
func (t *turn) noteLimits(p *peer, curbs []model.Curb) {
	if t.app == nil {
		return
	}
	var own []model.Curb
	for _, c := range curbs {
		if o := t.by[c.From]; o == p {
			own = append(own, c)
		} else if o != nil && !slices.Contains(t.app.limits[c.From], c) {
			t.readCurbs(o)
		}
	}
	t.app.limits[p.stay.User] = own
}

// onWake handles a Wake while the room has no Driver, and reports whether the room goes on.
func (t *turn) onWake(m *roomactor.Wake) bool {
	if t.out.Asker != 0 {
		t.out.Reply(t.out.Asker, false)
	}
	if t.room == nil {
		t.requestGrant(m.Room)
		t.retry()
		return true
	}
	if !t.cfg.Shared {
		return true
	}
	// The sender has the kind, and this node does not. The peers are not told yet, or the first
	// of them would pin the room here again.
	t.refuseAll(protocol.NotNow)
	t.out.Send(protocol.Ledger, &protocol.Roll{Room: t.id, Key: t.key})
	t.yielding = true
	t.out.Timer(t.clock.Add(yieldFor))
	return false
}

// yield is the Step of a room that has given up its pin.
func (t *turn) yield(m actors.Message) {
	if _, ok := m.(*roomactor.Wake); ok && t.out.Asker != 0 {
		t.out.Reply(t.out.Asker, false)
	}
	t.refuse(m, protocol.NotNow)
	if _, ok := m.(*actors.Tick); ok {
		t.vacate()
	}
}

// appTurn implements roomactor.Room.
type appTurn struct{ turn }

// Positions applies the tightest of all curbs to what the peers were told (R12).
func (t *appTurn) Positions(visit func(presence.PublicID, *presence.Position)) {
	curbs := map[presence.UserID]shares{}
	for _, p := range t.peers {
		for user, some := range p.curbs {
			curbs[user] = append(curbs[user], some...)
		}
	}
	for _, p := range t.peers {
		all := curbs[p.stay.User]
		for _, c := range t.app.limits[p.stay.User] {
			all = append(all, c.Share)
		}
		if !p.entering {
			visit(p.stay.Public, t.seen(p.told, all))
		}
	}
}

func (t *appTurn) CheckTenure() { t.read(protocol.ReadRoster) }

func (t *appTurn) Until() presence.Millis { return t.room.Until }

func (t *appTurn) Forget(user presence.PublicID) { t.forgetAbout(user) }

// forgetAbout drops the actor's messages about an erased user.
func (t *turn) forgetAbout(user presence.PublicID) {
	about := func(said *presence.RoomMessage) bool { return slices.Contains(said.About, user) }
	for _, said := range t.unsaved {
		if about(said) {
			t.erased = append(t.erased, said)
		}
	}
	t.messages = slices.DeleteFunc(t.messages, about)
	t.bytes = sizeOf(t.messages)
}

func (t *appTurn) Members() (all []presence.RoomPeer) {
	for _, p := range t.peers {
		if !p.entering {
			all = append(all, *t.look(p, nil))
		}
	}
	for _, m := range t.away {
		all = append(all, *t.look(&peer{stay: m.Stay}, nil))
	}
	return all
}

func (t *appTurn) Post(s actors.RoomSendAbout) {
	if s.To == "" {
		said := &presence.RoomMessage{User: t.app.sender, Name: t.room.Kind, TS: t.now, Text: s.Text, Data: s.Data, Key: s.Key, About: s.Users}
		t.post(said, &protocol.Say{}) // without a user, so that the answer goes to the Driver
		return
	}
	i := slices.IndexFunc(t.peers, func(p *peer) bool { return p.stay.Public == s.To && !p.entering })
	if i < 0 {
		t.app.Posted(t.clock, protocol.NotThere, t.out)
		return
	}
	t.tell(t.peers[i], &model.RoomNews{Event: model.RoomSignal, User: t.app.sender, Data: s.Data}, 0)
	t.app.Posted(t.clock, protocol.NotRefused, t.out)
}
