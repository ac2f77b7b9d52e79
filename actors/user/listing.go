package user

import (
	mathbits "math/bits"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A user is listed among strangers in two ways. The cell's actor gets an announcement at each
// tick. The store gets the same privacy cell, for people who linger and for cells that restart.

// byArea reports whether the cell for strangers follows from the one that `area` friends see. It
// does not if the user has only coarse fixes, or one that rules out the last precise one.
func (s *State) byArea() bool {
	if !s.hasPrecise() {
		return false
	}
	p := s.position
	return !p.Coarse() || geo.Distance(p.At, s.lastPrecise()) <= float64(p.Accuracy)
}

// expired reports whether the user's last report is too old for the next tick.
func (t *turn) expired() bool {
	return t.position != nil && t.cfg.Strangers.NextTick(t.now)-t.heard >= model.ListingLifetime
}

// strangerCell returns the user's privacy cell, or the reason why there is none.
func (t *turn) strangerCell() (geo.Point, model.StrangerStatus) {
	rules, d, p := t.cfg.Strangers, t.meets(), t.position
	switch {
	case p == nil || t.expired() || t.byArea() && (t.area == nil || t.area.shown == nil):
		return geo.Point{}, model.StrangersNoFix
	case t.byArea():
		return rules.Snap(t.area.shown.At), model.StrangersOK
	case p.Accuracy > rules.Accuracy():
		return geo.Point{}, model.StrangersRough
	case rules.Covers(d.cell, p.At, p.Accuracy): // or the noise of coarse fixes would reveal an edge
		return d.cell, model.StrangersOK
	}
	return rules.Snap(p.At), model.StrangersOK
}

// strangerStatus says whether the user is listed.
func (t *turn) strangerStatus() model.StrangerStatus {
	if t.all == presence.None {
		return model.StrangersHidden
	}
	if t.limit(0, 0) == presence.None {
		return model.StrangersNoFix
	}
	_, status := t.strangerCell()
	return status
}

// appear announces the user's cell for the next tick. It is called at each tick, and when the
// cell or a setting may have changed.
func (t *turn) appear() {
	d, rules := t.meets(), t.cfg.Strangers
	if d == nil || !t.mayMingle() {
		return
	}
	switch at, status := t.strangerCell(); {
	case status == model.StrangersOK && t.unlistable(): // the user can still look
		d.cell = at
		fallthrough
	case status == model.StrangersRough, t.unlistable():
		t.disappear()
		t.storeListing(model.Listing{})
	case t.expired():
		t.disappear()
	case status == model.StrangersNoFix: // a stored cell stays until it expires
	case t.all == presence.None:
		t.disappear()
		t.storeListing(model.Listing{At: at, Hidden: true})
	default:
		if in := rules.Cells.At(at); in != d.in {
			t.disappear()
			d.in = in
		}
		d.cell, d.said = at, t.now
		t.out.Start(protocol.Cell(d.in), protocol.NewAppear(t.session, rules.Side(), protocol.Attendee{
			User: t.id, At: at, Name: d.Name, Card: d.Card, Pool: d.Pool, Seen: model.LatelyAt(rules.NextTick(t.now) - t.heard),
		}))
		t.storeListing(model.Listing{Cell: d.in, At: at, Heard: t.heard})
	}
	if d.looks == 0 {
		t.lookAround()
	}
}

func (t *turn) disappear() { t.leaveCell(false) }

// leaveCell withdraws the announcement. If the user is moving to another home, the store decides
// about the next tick, unless that home announces the user in time.
func (t *turn) leaveCell(moving bool) {
	if d := t.meets(); d != nil && d.in != 0 {
		t.out.Send(protocol.Cell(d.in), &protocol.Disappear{User: t.id, Session: t.session, Moving: moving})
		d.in = 0
	}
}

// storeListing has the store apply l from the next tick on.
func (t *turn) storeListing(l model.Listing) {
	if rules := t.cfg.Strangers; rules.Stored {
		l.User, l.Since = t.id, rules.NextTick(t.now)
		t.out.Call(l)
	}
}

// leaveStrangers ends the listing with the session, or stores the last cell of a user who lingers.
func (t *turn) leaveStrangers() {
	t.disappear()
	d := t.meets()
	if d == nil || !t.mayMingle() {
		return
	}
	at, status := t.strangerCell()
	switch {
	case status == model.StrangersNoFix:
	case !d.Linger || status != model.StrangersOK || t.unlistable():
		t.storeListing(model.Listing{})
	default:
		if t.byArea() && t.area.next != 0 {
			at = t.cfg.Strangers.Snap(t.lastArea())
		}
		t.storeListing(model.Listing{Cell: t.cfg.Strangers.Cells.At(at), At: at, Heard: t.heard, Hidden: t.all == presence.None})
	}
}

// lastArea decides the cell of the reports since the last tick, for a session that ends before the next.
func (t *turn) lastArea() geo.Point {
	a := t.area
	cell, changed := a.where.Next(t.now)
	for changed |= a.unsaved; changed != 0; changed &= changed - 1 {
		i := mathbits.TrailingZeros16(changed)
		protocol.Remember(t.out, &protocol.Remembering{Index: i, Place: a.where.Places[i]})
	}
	return cell
}
