package user

import (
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
func (s *State) unconfirmed() bool { return s.extra != nil && s.extra.beforeJump != geo.Point{} }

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

// noteJump records whether the position that is about to be taken is unconfirmed. It
// reports whether that ends a time of being unconfirmed.
func (t *turn) noteJump() (ended bool) {
	if !t.cfg.Published && !t.cfg.Notifies {
		return false
	}
	if from, _, ok := t.set.Jump(t.set.Leader()); ok {
		t.more().beforeJump, t.openLifts().plausible = from, t.set.BeforeJump()
		return false
	}
	if !t.unconfirmed() {
		return false
	}
	t.extra.beforeJump = geo.Point{}
	t.slim()
	return true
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
