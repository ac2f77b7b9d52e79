package user

import (
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// jumpState is the effect of the leading device's jump on the user's position.
type jumpState struct {
	// beforeJump is the last confirmed position while the current one is not; else zero.
	beforeJump geo.Point
}

func (j *jumpState) empty() bool { return j.beforeJump == geo.Point{} }

// unconfirmed reports whether events that depend on the user's position are withheld.
func (s *State) unconfirmed() bool {
	switch {
	case s.extra == nil || s.position == nil:
		return false
	case s.position.Coarse():
		return s.extra.lifts != nil && s.extra.lifts.coarseJump
	}
	return s.preciseUnconfirmed()
}

// preciseUnconfirmed reports whether the last precise fix is a jump that no other has confirmed.
func (s *State) preciseUnconfirmed() bool { return s.extra != nil && s.extra.beforeJump != geo.Point{} }

// unconfirmedAt reports whether the device that places follow has jumped to p.
func (s *State) unconfirmedAt(p geo.Point) bool {
	_, to, ok := s.set.Jump(s.set.Guide())
	return ok && to == p
}

// jumping reports whether the newest precise fix of the leading device is an unconfirmed jump.
func (s *State) jumping() bool {
	_, _, ok := s.set.Jump(s.set.Leader())
	return ok
}

// noteJump records whether the last precise fix is unconfirmed.
func (t *turn) noteJump() {
	if !t.cfg.Published && !t.cfg.Notifies {
		return
	}
	if from, _, ok := t.set.Jump(t.set.Leader()); ok {
		t.more().beforeJump, t.openLifts().plausible = from, t.set.BeforeJump()
	} else if t.preciseUnconfirmed() {
		t.extra.beforeJump = geo.Point{}
		t.slim()
	}
}

// noteCoarseJump records whether a coarse position is out of reach from the previous one, which may
// be nil. A wrong cell tower gives such a fix. After a restart, the previous one must not count (U26).
func (t *turn) noteCoarseJump(was *presence.Position, restart bool) {
	hasEvents := t.cfg.Published || t.cfg.Notifies
	jumps := hasEvents && !restart && was != nil && t.outOfReach(was)
	if jumps || t.lifted() != nil {
		t.openLifts().coarseJump = jumps
	}
}

// outOfReach reports whether neither travel nor the two accuracies explain the way from was to the position.
func (t *turn) outOfReach(was *presence.Position) bool {
	if t.cfg.MaxSpeed == 0 || t.cfg.JumpHold == 0 {
		return false
	}
	p := t.position
	travel := t.cfg.MaxSpeed * position.Seconds(p.TS-was.TS)
	return geo.Distance(was.At, p.At) > travel+uncertainty(was)+uncertainty(p)
}

// confirmByRest follows a renewal of an unconfirmed position. A device at rest may never send a second fix.
func (t *turn) confirmByRest(c *position.Change) {
	switch {
	case t.position.Coarse():
		t.lifted().coarseJump = t.now-t.position.TS < position.RestConfirms
	case c.Confirmed:
		t.noteJump()
		t.trackArea()
	}
	if !t.unconfirmed() {
		t.releaseEvents()
	}
}

// releaseEvents publishes what was withheld and still applies, and has friends do the same.
func (t *turn) releaseEvents() {
	t.made = [8]*protocol.Told{}
	for i := range t.everyone() {
		if f := &t.active[i]; t.modeTo(f) == presence.Exact {
			t.owe(f, asked)
		}
	}
	t.lookAgain(false)
}
