package user

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// ToldCell is the centre of the cell that `area` friends are told; false = none yet.
func (s *State) ToldCell() (geo.Point, bool) {
	if s.area == nil || s.area.shown == nil {
		return geo.Point{}, false
	}
	return s.seenAt(presence.Area), true
}

// ToldAccuracy is the accuracy that the told cell states, or 0.
func (s *State) ToldAccuracy() float64 { return uncertainty(s.positionFor(presence.Area)) }

// PreciseAt is where the last precise fix was taken.
func (s *State) PreciseAt() geo.Point { return s.lastPrecise() }

// Coarse reports whether the position is a coarse fix.
func (s *State) Coarse() bool { return s.position != nil && s.position.Coarse() }

// WithoutShortPath returns a twin of s, which is new, that applies the general rules to all friends.
func (s *State) WithoutShortPath() *State {
	cfg := *s.cfg
	cfg.noShortPath = true
	return New(&cfg, s.id, s.session)
}

// Steady is the number of friends who would take the short path.
func (s *State) Steady(now presence.Millis) (n int) {
	t := turn{State: s, now: now}
	for i := range s.active {
		if t.steady(&s.active[i]) {
			n++
		}
	}
	return n
}

// Contents is s without its Config, and without the place at which a slab keeps its dormant friends.
func (s *State) Contents() any {
	c := struct {
		State
		friends []dormant
	}{*s, s.dormant.all()}
	c.cfg, c.dormant = nil, dormantTable{}
	return c
}

// Dormant is the number of dormant friends.
func (s *State) Dormant() int { return s.dormant.len() }
