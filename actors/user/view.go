package user

import (
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// look decides whether f is in the view. refresh says that what a client knows
// of f is outdated though f stays.
func (t *turn) look(f *friend, refresh bool) {
	in, reason := t.inView(f)
	switch {
	case in && !f.has(near):
		f.put(near, true)
		f.put(unseen, true)
		protocol.Count(t.out, protocol.Entered, 1)
		t.publish(f, reason)
		t.wakeBy(t.staleAt(&f.slot))
		t.show(f)
	case in && refresh:
		t.show(f)
	case !in && f.has(near):
		t.leave(f, reason)
	}
	if t.cfg.Published && f.has(near) != f.has(published) { // it was withheld
		t.publish(f, reason)
		f.tidySlot()
	}
}

// inView is the rule of the view (U1), and why not.
func (t *turn) inView(f *friend) (bool, model.Reason) {
	slot := &f.slot
	if slot.shown == nil || !t.located {
		return false, model.Away
	}
	if t.cfg.Mutual && t.modeTo(f) == presence.None {
		return false, model.Hidden
	}
	// The first comparison settles it for most friends, and spares a read of slot.shown,
	// which is rarely in a processor's cache.
	if t.now >= slot.heard+millis(t.cfg.StaleAfter) && t.now >= t.staleAt(slot) {
		if f.has(fades) {
			return false, model.Left
		}
		return false, model.Silent
	}
	if !f.has(knows) { // after the check above, so that a withheld event still expires
		return false, model.Away
	}
	if f.has(near) || f.has(follows) && t.wasNear(f) {
		return !t.clearlyBeyond(t.radius, slot.shown, t.to(f)), model.Away
	}
	if !f.has(follows) || t.lateAndStale() {
		return false, model.Away // either position may be outdated
	}
	return t.clearlyWithin(t.radius, slot.shown, t.to(f)), model.Away
}

// staleAt is when a friend in the view has not reported for too long.
func (t *turn) staleAt(s *slot) presence.Millis {
	return model.StaleAt(s.heard, millis(t.cfg.StaleAfter), s.shown.Lasts)
}

// leave takes f out of the view.
func (t *turn) leave(f *friend, reason model.Reason) {
	seen := !f.has(unseen)
	f.put(near|unseen, false)
	t.publish(f, reason)
	protocol.Count(t.out, protocol.GoneFor(reason), 1)
	if seen && t.watched() {
		c := t.changes()
		c.Gone = append(c.Gone, model.Gone{User: f.slot.shown.User, Reason: reason})
	}
	if f.has(hides) { // it was kept for the view alone
		f.put(knows|fades, false)
	}
	f.tidySlot()
}

// show puts f into the change that is pushed at the end of the turn.
func (t *turn) show(f *friend) {
	if !t.watched() {
		return // the full view of the next connection will show f
	}
	c := t.changes()
	if f.has(unseen) && cancelGone(c, f.slot.shown.User) {
		f.put(unseen, false)
	}
	c.Near = append(c.Near, t.item(f))
	f.put(unseen, false)
}

// cancelGone withdraws the departure of a friend who returns within the same turn, and reports
// whether there was one. Clients apply Gone after Near, so they would lose the friend.
func cancelGone(c *model.Change, user presence.PublicID) bool {
	i := slices.IndexFunc(c.Gone, func(g model.Gone) bool { return g.User == user })
	if i >= 0 {
		c.Gone = slices.Delete(c.Gone, i, i+1)
	}
	return i >= 0
}

// item is f as clients see it.
func (t *turn) item(f *friend) model.Near {
	shown := f.slot.shown
	distance := t.to(f)
	bearing := t.bearing
	if f.has(blurred) {
		distance, bearing = geo.Course(t.at, shown.At)
	} else if bearing < 0 {
		bearing = geo.Bearing(t.at, f.at)
	}
	return model.Near{
		Position: shown,
		Distance: float32(distance),
		Bearing:  float32(bearing),
		Entered:  f.has(unseen),
	}
}

// watched reports whether some client is to be pushed what changes.
func (t *turn) watched() bool {
	return t.conns > 0 && !t.settling() && !t.muted
}

// changes is the change that this turn pushes.
func (t *turn) changes() *model.Change {
	t.changed = true
	return protocol.ChangeOf(t.out)
}

// flush pushes the turn's change to every connection.
func (t *turn) flush() {
	change := protocol.ChangeOf(t.out)
	if !t.changed || len(change.Near)+len(change.Gone) == 0 {
		return
	}
	for i := range t.devices() {
		if conn := t.devices()[i].Conn; conn != 0 {
			protocol.Push(t.out, conn, change)
		}
	}
	t.changed = false
}

// pushFull pushes the whole view to conn, or to every connection (0).
func (t *turn) pushFull(conn model.ConnID) {
	full := &model.Change{Full: true, Near: t.nearby()}
	for i := range t.devices() {
		if c := t.devices()[i].Conn; c != 0 && (conn == 0 || c == conn) {
			protocol.Push(t.out, c, full)
		}
	}
	t.allSeen()
}

// onSetView serves a connection that changes between foreground and background. The gateway
// drops what is pushed to one in the background.
func (t *turn) onSetView(m *protocol.SetView) {
	if t.closed(m.Conn) {
		return
	}
	if !m.On {
		t.stopFar(m.Conn)
		return
	}
	if t.position != nil && !t.settling() {
		t.pushFull(m.Conn)
	}
	t.emptyView(m.Conn)
	for _, in := range slices.Clone(t.rooms()) {
		if !in.left {
			t.onJoin(&protocol.Join{Stay: in.stay, Conn: m.Conn})
		}
	}
}

// allSeen notes that a client was shown the whole view.
func (t *turn) allSeen() {
	for i := range t.active {
		t.active[i].put(unseen, false)
	}
}

// nearby lists the view.
func (t *turn) nearby() []model.Near {
	var list []model.Near
	for i := range t.active {
		if f := &t.active[i]; f.has(near) {
			list = append(list, t.item(f))
		}
	}
	return list
}

// lookAgain looks at everybody in range, after we moved.
func (t *turn) lookAgain(refresh bool) {
	for i := len(t.active) - 1; i >= 0; i-- {
		t.look(&t.active[i], refresh)
	}
}

// inRange is the number of friends who follow or are followed.
func (s *State) inRange() (n int) {
	for i := range s.active {
		if s.active[i].has(ranged) {
			n++
		}
	}
	return n
}

// viewState is the wait for the first view of a session.
type viewState struct {
	settleBy presence.Millis      // when the first view goes out at the latest; 0 = not settling
	resumed  *protocol.Checkpoint // while settling; nil = the session is new
}

func (v *viewState) empty() bool { return v.settleBy == 0 && v.resumed == nil }

// settling reports whether the first view waits for friends to answer.
func (s *State) settling() bool { return s.extra != nil && s.extra.settleBy != 0 }

// allAnswered reports whether the first view has nothing left to wait for. A resumed view also
// waits for a complete lookup, since it replaces one that clients still show.
func (t *turn) allAnswered() bool {
	x := t.extra
	return t.ready && x.syncing == nil && len(x.unanswered) == 0 && !(x.unfound && t.resuming()) && !t.greetingsCrossed()
}

func (t *turn) settleDue() presence.Millis { return t.extra.settleBy }

// settle ends the wait of the first view, if all have answered or time is up.
func (t *turn) settle() {
	x := t.extra
	if !t.settling() {
		return
	}
	if !t.allAnswered() {
		if t.now < x.settleBy || t.awaitRecovery() {
			return
		}
	}
	if t.resuming() {
		t.allSeen() // nobody has entered: clients had this view before
	}
	t.repack = true
	x.settleBy, x.resumed = 0, nil
	if !t.cfg.Cached {
		x.unanswered = nil
	}
	t.slim()
	if t.position != nil {
		t.pushFull(0)
	}
}
