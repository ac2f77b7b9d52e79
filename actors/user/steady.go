package user

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// steadyBits are the bits of a friend who is in the view, where each tells the other every fix.
const steadyBits = knows | follows | hasTold | toldFollows | near | ranged | spoke

// steady reports whether f is in the view and stays there, and is owed every exact position.
// Most fixes pass between such friends. look and owe would change none of their bits, so
// callers skip them, and only show f or send it the position.
//
// A new rule in look or owe that can apply to such a friend must make steady false.
// TestU1_TheShortPathEqualsTheGeneralRules compares both paths.
func (t *turn) steady(f *friend) bool {
	want := steadyBits
	if t.cfg.Published {
		want |= published
	}
	return f.bits&^blurred == want && f.rough == 0 && !t.cfg.noShortPath &&
		t.modeTo(f) == presence.Exact && t.ready && t.located &&
		t.now < f.slot.heard+millis(t.cfg.StaleAfter) &&
		t.to(f) <= float64(model.ExitRadius(t.radius))
}
