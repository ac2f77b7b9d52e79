package roompos

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Pair is a position as it is shown exactly, and as an area. Either may be nil.
type Pair struct{ Exact, Area *presence.Position }

// NewerThan reports whether p is known to be from a later time than other, or other is empty.
func (p Pair) NewerThan(other Pair) bool {
	a, b := cmp.Or(p.Area, p.Exact), cmp.Or(other.Area, other.Exact)
	switch {
	case a == nil || b == nil:
		return a != nil
	case p.Exact != nil && other.Exact != nil:
		return p.Exact.TS > other.Exact.TS
	}
	return presence.Area.TimeFor(a.TS) > presence.Area.TimeFor(b.TS)
}

// mostForTracker is how many people of one room a tracking app is sent.
const mostForTracker = model.DefaultCapacity

// ForTracker returns the others in a state who have a position. Of too many, it returns those
// nearest to from, or those with the newest positions if from is nil.
func ForTracker(state *model.RoomView, viewer presence.PublicID, from *presence.Position) []presence.RoomPeer {
	all := slices.DeleteFunc(slices.Concat(state.Peers, state.Absent), func(p presence.RoomPeer) bool {
		return p.Position == nil || p.User == viewer
	})
	if len(all) <= mostForTracker {
		return all
	}
	rank := make(map[*presence.Position]float64, len(all))
	for _, p := range all {
		if rank[p.Position] = -float64(p.Position.TS); from != nil {
			rank[p.Position] = geo.Distance(from.At, p.Position.At)
		}
	}
	slices.SortStableFunc(all, func(a, b presence.RoomPeer) int { return cmp.Compare(rank[a.Position], rank[b.Position]) })
	return all[:mostForTracker]
}
