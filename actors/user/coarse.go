package user

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// A coarse fix is shown, and decides who is near, like any other (near.go). It is too inaccurate to
// decide a cell of one kilometre, a place or the feed, which keep to the last precise fix (U23).

// lastPrecise returns where the session's last precise fix was taken, or zero if it has none.
func (s *State) lastPrecise() geo.Point {
	switch p, l := s.position, s.lifted(); {
	case p != nil && !p.Coarse():
		return p.At
	case p != nil && l != nil:
		return l.precise.at
	}
	return geo.Point{}
}

func (s *State) hasPrecise() bool { return s.lastPrecise() != geo.Point{} }

// onlyCoarse reports whether the session has a position, but no precise fix.
func (s *State) onlyCoarse() bool { return s.position != nil && !s.hasPrecise() }

// lastPreciseTime returns the time of the last precise fix, or without one, that of the position.
func (s *State) lastPreciseTime() presence.Millis {
	if l := s.lifted(); l != nil && l.precise.taken != 0 && s.position.Coarse() {
		return min(l.precise.taken, s.position.TS)
	}
	return s.position.TS
}

// coarseArea returns what replaces the cell in shown if the user's position is coarse and
// that cell would mislead, or nil. The accuracy is rounded up to whole kilometres.
func (t *turn) coarseArea(shown *presence.Position) *presence.Position {
	p := t.position
	if !p.Coarse() {
		return nil
	}
	// An SOS would ignore the older cell.
	replaced := t.area.coarse != nil && t.area.coarse.TS > shown.TS
	// The cell decides who is near, so no accuracy may keep it for a user who is far from it.
	confirmed := geo.Distance(presence.AreaGrid.Snap(p.At), shown.At) <= extension(p, nil)
	if t.hasPrecise() && confirmed && !replaced {
		return nil
	}
	return p.AsArea()
}

// coarseCell is the area that a room shows of a user who has only coarse fixes. Like any area,
// it changes only at ticks.
type coarseCell struct {
	shown, of *presence.Position
	next      presence.Millis // 0 = shown is up to date
}

// shownCoarse is shownIn for a user who has only coarse fixes.
func (t *turn) shownCoarse(c *coarseCell, mode presence.Mode) (shown protocol.Shown) {
	switch {
	case !t.marked(listRead), mode == presence.None:
		return shown
	case c.shown == nil || c.next != 0 && t.now >= c.next, t.lifted() != nil && t.lifted().between(c.of.TS, t.position.TS):
		*c = coarseCell{shown: t.position.AsArea(), of: t.position}
	case c.of != t.position && c.next == 0:
		c.next = t.tickAfter(t.now)
	}
	t.wakeBy(c.next)
	if shown.Area = c.shown; mode == presence.Exact {
		shown.Exact = t.position
	}
	return shown
}
