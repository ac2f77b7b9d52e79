package user

import (
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The first report after a restriction restarts the position (U26). See internal/position/restart.go.

// dated returns the time by which restrictions judge the position, and all that is derived from it.
func (s *State) dated() presence.Millis { return min(s.origin, s.position.TS) }

// LastEndBy implements position.Ends. A late position has a smaller audience, so it counts as a restriction.
func (l *lifts) LastEndBy(by presence.Millis) (end presence.Millis) {
	if l.lastLate != 0 && l.lastLate < by {
		end = l.lastLate + 1
	}
	for i := range l.past {
		if at := l.past[i].At; at <= by {
			end = max(end, at)
		}
	}
	return end
}

// restart erases what the actor has derived from earlier fixes. bindLifts restarts the area, and resumePlaces the places.
func (t *turn) restart(c *position.Change) {
	l := t.lifted()
	if a := t.area; a != nil && c.Fix.Coarse() && l.hides(t.origin) { // the precise fixes would outweigh this one
		a.where = model.Whereabouts{Places: a.where.Places}
	}
	if c.Fix.Coarse() { // noteJump does this for a precise one
		t.extra.jumpState = jumpState{}
	}
	t.origin, t.at, l.plausible, l.coarseJump = c.Origin, geo.Point{}, 0, false
	t.lookAtAll()
}

// restartIfLate covers a lift that the actor learns of after the first report that follows it.
func (t *turn) restartIfLate() {
	if t.position != nil && t.origin < t.lifted().LastEndBy(t.heard) {
		t.apply(new(t.set.Settle(new(t.context()))), 0)
	}
}
