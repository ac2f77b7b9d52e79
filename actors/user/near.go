package user

import (
	"math"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Who is near (U1, U7). A friend enters a view when clearly within its radius, and leaves it when
// clearly beyond. In between, nothing changes. See docs/design/presence.md#who-is-near.

// maxExtension is how far beyond the radius uncertainty can keep a friend in a view, in metres.
// Without a limit, a client could claim any accuracy and follow its friends anywhere.
const maxExtension = 2000

// uncertainty is how far from p its user may be, in metres. It is 0 for a precise fix, whose noise
// the exit radius absorbs, and for nil.
func uncertainty(p *presence.Position) float64 {
	if p == nil || !p.Coarse() {
		return 0
	}
	return float64(p.Accuracy)
}

// pairUncertainty is the uncertainty of the distance between two positions, whose errors are independent.
func pairUncertainty(a, b *presence.Position) float64 {
	return math.Hypot(uncertainty(a), uncertainty(b))
}

// extension is how far beyond the radius the pair of a and b is still not clearly beyond it.
func extension(a, b *presence.Position) float64 { return min(pairUncertainty(a, b), maxExtension) }

// clearlyWithin reports whether a friend at theirs, distance metres away, enters a view of this radius.
func (s *State) clearlyWithin(radius float32, theirs *presence.Position, distance float64) bool {
	if distance > float64(radius) { // this spares a read of both positions
		return false
	}
	return distance+pairUncertainty(s.position, theirs) <= float64(radius)
}

// clearlyBeyond reports whether a friend at theirs, distance metres away, leaves a view of this radius.
func (s *State) clearlyBeyond(radius float32, theirs *presence.Position, distance float64) bool {
	if distance <= float64(model.ExitRadius(radius)) {
		return false
	}
	return distance > float64(radius)+extension(s.position, theirs)
}
