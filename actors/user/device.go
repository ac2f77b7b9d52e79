package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Bounds of one user (U13). One more connection closes the oldest; one more
// device makes the one forgotten that has no connection and reported longest ago.
const (
	MaxConns   = 8
	MaxDevices = position.MaxDevices
)

type device = position.Device

// devices lists the user's devices. The list is valid until the set is next changed.
func (s *State) devices() []device { return s.set.All() }

// lasts is how long the user's last report holds, see model.Lasts.
func (s *State) lasts() presence.Millis {
	if s.position == nil {
		return 0
	}
	return s.position.Lasts
}

// note takes in that a device has reported over conn. A report
// over HTTP makes the user present until it goes stale, and the actor stays longer, so
// that friends see why and the next report shows how often they come. The last words
// of a connection that is closed by now change nothing.
func (t *turn) note(conn model.ConnID) {
	switch {
	case overHTTP(conn):
		t.trackInRooms()
		t.quitAfter(t.trackerQuit(t.now))
	case t.conns == 0:
		t.quitAfter(t.now + millis(t.cfg.Grace))
	}
	t.awaitTick()
	t.announce()
}

func overHTTP(conn model.ConnID) bool { return conn == 0 || conn >= model.FirstWaiter }

// trackerQuit is how long the actor stays after a report over HTTP.
func (s *State) trackerQuit(heard presence.Millis) presence.Millis {
	stale := millis(s.cfg.StaleAfter)
	return model.StaleAt(heard, stale, model.LongestLasts) + stale/32
}

// quitAfter keeps the user present until at, without any connection.
func (t *turn) quitAfter(at presence.Millis) {
	t.quit = max(t.quit, at)
	if t.conns == 0 {
		t.wakeBy(t.quit)
	}
}

// onAttach adds a connection.
func (t *turn) onAttach(m *protocol.Attach) {
	t.marks &^= expected
	if x := t.extra; x != nil && x.offerEnds != 0 { // this connection is newer than the offer's
		x.offerEnds = 0
		t.slim()
	}
	d := t.set.Add(new(t.context()), m.Device)
	if d.Conn != 0 && d.Conn != m.Conn {
		t.disconnect(d.Conn)
	}
	if d.Conn == 0 {
		t.conns++
	}
	t.set.Link(d, m.Conn)
	if t.conns > MaxConns {
		t.disconnect(slices.Min(t.Connections()))
	}
	full, before := m.Conn, t.radius
	if m.Radius != 0 {
		t.setRadius(m.Radius)
		d.Radius = t.radius
	} else {
		t.setRadius(t.requestedRadius())
	}
	if t.radius != before {
		full = 0 // everybody's view has changed
	}
	protocol.Welcome(t.out, m.Conn, &model.Welcome{Session: t.session, Radius: t.radius, ExitRadius: model.ExitRadius(t.radius)})
	if t.position != nil && !t.settling() {
		t.pushFull(full)
	}
	if d := t.meets(); d != nil && d.shown != nil {
		protocol.Notify(t.out, m.Conn, model.Notice{Kind: model.Looked, Lookout: d.shown})
	}
	t.announce()
}

// disconnect closes a connection that another takes the place of.
func (t *turn) disconnect(conn model.ConnID) {
	protocol.Close(t.out, conn, model.Replaced)
	t.gone(conn)
}

// gone takes a connection away from its device, if it has one.
func (t *turn) gone(conn model.ConnID) bool {
	for i := range t.devices() {
		if t.devices()[i].Conn == conn && conn != 0 {
			t.set.Link(&t.devices()[i], 0)
			t.conns--
			return true
		}
	}
	return false
}

// onDetach takes a connection away. Friends notice nothing unless it was the
// last one and none comes back within Grace.
func (t *turn) onDetach(m *protocol.Detach) {
	if !t.gone(m.Conn) {
		return
	}
	t.apply(new(t.set.Closed(new(t.context()))), 0)
	if t.conns > 0 {
		t.endRadius()
	} else {
		t.mark(cutOff, m.CutOff)
		t.quitAfter(t.now + millis(t.cfg.Grace))
		t.endRadiusLater()
		t.keepNow(0)
	}
}

// signOff ends the session.
func (t *turn) signOff() {
	if t.set.Contested() {
		t.saveLead()
	}
	t.saveLastKnown()
	t.partRooms(presence.WhyOffline)
	t.delist()
	t.publishEnd()
	t.leaveStrangers()
	told := &protocol.Told{Kind: protocol.SignedOff}
	t.address(told, met)
	for i := range t.everyone() {
		t.sendToHomes(&t.active[i], told)
	}
	t.out.Stop()
}

// onErased ends the session of a user who no longer exists.
func (t *turn) onErased(m *protocol.Erased) {
	t.out.Reply(m.Ask, true)
	t.partRooms(presence.WhyLeft)
	t.vanish()
}

// vanish signs the user off and their clients too.
func (t *turn) vanish() {
	t.withdrawFeed()
	for _, conn := range t.Connections() {
		protocol.Close(t.out, conn, model.Unauthorized)
	}
	t.signOff()
}

// Snapshot is a copy of a user's state.
type Snapshot struct {
	Session     model.Session
	State       presence.State
	Heard       presence.Millis // 0 = never
	Reported    presence.Millis // like Heard, but also counts reports that have not renewed the position
	Area        AreaLook
	Near        []model.Near
	Online      int // friends who are online
	InRange     int // of them, those who follow or are followed
	Connections int
	Radius      float32 // metres
	Strangers   *model.Lookout
	Resuming    bool // the user has just changed homes, and Near is incomplete
	Tracked     bool // a device reports over HTTP

	// Only if asked for closely.
	Devices []DeviceState
	Friends []FriendState // who are online, in order of id
	// Fix describes the position. An Outdated one came late and is stale, so nobody enters the view.
	Fix struct{ Known, Coarse, Outdated bool }
}

// onInspect answers with a Snapshot.
func (t *turn) onInspect(m *protocol.Inspect) {
	state, heard, still := presence.Stale, t.heard, t.still
	reported := t.set.LastHeard(new(t.context()))
	// Friends read this. Whether a report has renewed a withheld position depends on where that is (U26).
	if t.limitedForFriends() {
		heard, still = reported, false
	}
	if heard != 0 {
		state = model.StateAt(t.now, heard, still, millis(t.cfg.StaleAfter), t.lasts())
	}
	t.expireFriends()
	s := Snapshot{
		Session: t.session, State: state, Heard: heard, Reported: reported, Area: t.areaLook(), Near: t.nearby(),
		Online: t.online(), InRange: t.inRange(), Connections: int(t.conns), Radius: t.radius, Resuming: t.resuming(),
		Tracked: t.marked(tracked),
	}
	if d := t.meets(); d != nil {
		s.Strangers = d.shown
	}
	if m.Closely {
		s.Devices, s.Friends = t.deviceStates(), t.friendStates()
		if t.position != nil {
			s.Fix.Known, s.Fix.Coarse, s.Fix.Outdated = true, t.position.Coarse(), t.lateAndStale()
		}
	}
	if m.Shown && t.conns == 0 { // else the connections are shown it by themselves
		t.allSeen()
	}
	t.out.Reply(m.Ask, s)
}
