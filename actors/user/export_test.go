package user

import "github.com/kith-nearby/kith/geo"

// ToldCell is the centre of the cell that `area` friends are told; false = none yet.
func (s *State) ToldCell() (geo.Point, bool) {
	if s.area == nil || s.area.shown == nil {
		return geo.Point{}, false
	}
	return s.area.shown.At, true
}

// Dormant is the number of dormant friends.
func (s *State) Dormant() int { return len(s.dormant) }
