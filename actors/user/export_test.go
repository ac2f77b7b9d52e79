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
	return s.area.shown.At, true
}

// ShownCell is ToldCell, or the cell of a coarse fix that replaces it.
func (s *State) ShownCell() geo.Point { return s.positionFor(presence.Area).At }

// Dormant is the number of dormant friends.
func (s *State) Dormant() int { return s.dormant.len() }
