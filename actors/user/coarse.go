package user

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// With Far, a session that has only coarse fixes is vague (U23). It greets friends and takes
// part in far lists. It follows nobody, so it never enters a near view, not even on a node
// that does not know this rule.

// vagueRadius is the exit radius that a vague user states. Real ones exceed MinRadius.
const vagueRadius = 10

// precise reports whether at comes from a fix that is not coarse.
func (s *State) precise() bool { return s.located && !s.vague }

// locatedAt returns the time of the fix that at comes from.
func (s *State) locatedAt() presence.Millis {
	if l := s.lifted(); l != nil && l.precise != 0 && s.precise() && s.position.Coarse() {
		return min(l.precise, s.position.TS)
	}
	return s.position.TS
}

// vague reports whether f has only coarse fixes.
func (f *friend) vague() bool { return f.exit == exitSteps(vagueRadius) }

// takeCoarse handles a position that is too inaccurate to decide who is near.
func (t *turn) takeCoarse(first bool) {
	if t.cfg.Far && !t.precise() {
		t.vague = true
		t.moveTo(t.position.At)
		return
	}
	t.oweReport(false)
	if first {
		t.pushFull(0) // nobody can be near yet, and the client is to know that
	}
}

// endVague makes the precise fix that follows begin the view, as a first fix does.
func (t *turn) endVague() {
	t.vague, t.located = false, false
	if a := t.area; a != nil {
		a.shown, a.coarse = nil, nil
	}
}

// standpoint is from where far friends are measured: at, unless a coarse fix rules that out.
// It is zero for a user without a position.
func (s *State) standpoint() geo.Point {
	if !s.located {
		return geo.Point{}
	}
	if p := s.position; p.At != s.at && geo.Distance(p.At, s.at) > float64(p.Accuracy) {
		return p.At
	}
	return s.at
}

// coarseArea returns what replaces the cell in shown if the user's position is coarse and
// that cell would mislead, or nil. The accuracy is rounded up to whole kilometres.
func (t *turn) coarseArea(shown *presence.Position) *presence.Position {
	p := t.position
	replaced := t.area.coarse != nil && t.area.coarse.TS > shown.TS // an SOS would ignore the older cell
	if !t.cfg.Far || !p.Coarse() || !t.vague && !replaced && geo.Distance(presence.AreaGrid.Snap(p.At), shown.At) <= float64(p.Accuracy) {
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
	if !t.marked(listRead) { // without Far, such a fix does not make the user read the shares
		if x := t.extra; x.syncing == nil && !x.unread {
			t.sync()
		}
		return shown
	}
	switch {
	case mode == presence.None:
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
