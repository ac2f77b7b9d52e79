package user

import (
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The area of an SOS changes at ticks, like any other. It is also decided when the SOS is sent,
// when the sending device answers, and when the session ends. No friend can choose these moments.

// sosStage is how well the position answers the last request of an SOS. Each higher
// stage decides the area once, so a request causes at most four changes between two ticks.
type sosStage uint8

const (
	undecided   sosStage = iota
	otherDevice          // the sender does not lead
	earlierFix           // its fix is from before the request
	coarseFix
	preciseFix
)

func (t *turn) sosStage(a *alerts) sosStage {
	switch leader := t.set.Leader(); {
	case a.SOSDevice != "" && (leader == nil || leader.ID != a.SOSDevice):
		return otherDevice
	case t.position.TS < a.SOSRequested:
		return earlierFix
	case t.position.Coarse():
		return coarseFix
	}
	return preciseFix
}

func (t *turn) sharesArea() bool { return t.area != nil && t.area.on }

// reviseArea decides the area of the SOS again if that is due, and reports whether it has.
func (t *turn) reviseArea(a *alerts) bool {
	if !t.sharesArea() {
		return false
	}
	if t.located {
		t.areaShown() // the end of a hide must find that a cell has been decided; see bindLifts
	}
	s, stage := &a.sos, t.sosStage(a)
	if stage <= s.stage && t.area.shown == s.shown {
		return false
	}
	s.cell, s.shown, s.stage = t.presentArea(&t.area.where), t.area.shown, max(s.stage, stage)
	return true
}

// whereabouts returns a copy that may be changed.
func (t *turn) whereabouts() (where model.Whereabouts) {
	if t.area != nil {
		where = t.area.where
		where.Places = slices.Clone(where.Places)
	}
	return where
}

// presentArea returns the area that a tick would show now, or nil if nobody has `area`. Unlike a tick, it
// follows an unconfirmed jump: a friend whose restriction ends may get only the area of the latest position.
func (t *turn) presentArea(where *model.Whereabouts) *presence.Position {
	p := t.position
	switch {
	case !t.sharesArea():
		return nil
	case t.onlyCoarse():
		return areaOf(p, presence.AreaGrid.Snap(p.At))
	}
	if t.preciseUnconfirmed() {
		where = &model.Whereabouts{Places: slices.Clone(where.Places)}
		where.Fix(t.lastPrecise(), presence.Unset(), t.now)
	}
	cell, changed := where.Next(t.now)
	if where == &t.area.where {
		t.area.unsaved |= changed // the next tick stores them
	}
	if !p.Coarse() {
		return areaOf(&presence.Position{TS: t.lastPreciseTime()}, cell)
	}
	// The precise fix may be a restricted one, which an SOS reveals only while it is current.
	outdated := t.now-t.lastPreciseTime() > presence.AreaTick
	if outdated || geo.Distance(presence.AreaGrid.Snap(p.At), cell) > float64(p.Accuracy) {
		return areaOf(p, presence.AreaGrid.Snap(p.At))
	}
	// The coarse fix confirms the cell. With the time of an earlier fix, the cell could not replace that of a stray one.
	return areaOf(&presence.Position{TS: p.TS}, cell)
}

// areaOfSentFix returns the area of a fix that came with an SOS, and that is not the user's position.
func (t *turn) areaOfSentFix(fix *presence.Position) *presence.Position {
	if fix.Coarse() {
		return areaOf(fix, presence.AreaGrid.Snap(fix.At))
	}
	a := area{where: model.Whereabouts{Places: t.whereabouts().Places}}
	if l := t.lifted(); l != nil && t.area != nil && l.between(t.area.taken, t.now) {
		a.forgetCell()
	}
	a.where.Fix(fix.At, fix.Accuracy, t.now)
	cell, _ := a.where.Next(t.now)
	return areaOf(fix, cell)
}

// areaOf returns a cell with the rounded time and accuracy of p. It has nothing else, because
// friends are told of every difference.
func areaOf(p *presence.Position, cell geo.Point) *presence.Position {
	area := p.AsArea()
	return &presence.Position{At: cell, TS: area.TS, Accuracy: area.Accuracy, Precision: presence.Area}
}
