package user

import (
	"math"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// dormant is a friend in the most common state, in 16 bytes without a pointer: well out of
// range, sharing exactly in both directions, with the user's own radius, and with a friendship
// that has not changed since State.read. Its points are rounded, and quiet zones shrink by the
// possible error, so views stay exact.
type dormant struct {
	user, versionLow uint32
	versionHigh      uint16
	node             mesh.Node
	rough            roughness
	at, told         roughPoint
}

// dormantBits are the bits of every dormant friend.
const dormantBits = knows | hasTold | spoke

func (d *dormant) id() presence.UserID { return presence.UserID(d.user) }

func (s *State) packed(f *friend) dormant {
	r := s.roughnessOf(f)
	return dormant{
		user: uint32(f.user), versionLow: f.versionLow, versionHigh: f.versionHigh, node: f.node,
		rough: r, at: r.at().round(f.at), told: r.told().round(f.told),
	}
}

func (s *State) unpack(d *dormant) friend {
	return friend{
		user: d.id(), rev: s.read, versionLow: d.versionLow, versionHigh: d.versionHigh, node: d.node,
		at: d.rough.at().centre(d.at, s.anchor), told: d.rough.told().centre(d.told, s.anchor),
		rough: d.rough, bits: dormantBits, exit: s.ownExit(),
	}
}

// roughnessOf returns the finest grids on which the points of f can be packed.
func (s *State) roughnessOf(f *friend) roughness {
	return roughness(f.rough.at().reaching(f.at, s.anchor) | f.rough.told().reaching(f.told, s.anchor)<<4)
}

// dropAnchor moves the anchor to the user. Dormant points that are too far from there get a
// coarser grid.
func (s *State) dropAnchor() {
	all := s.dormant.all()
	for i := range all {
		d := &all[i]
		at, told := d.rough.at().centre(d.at, s.anchor), d.rough.told().centre(d.told, s.anchor)
		d.rough = roughness(d.rough.at().reaching(at, s.at) | d.rough.told().reaching(told, s.at)<<4)
		d.at, d.told = d.rough.at().round(at), d.rough.told().round(told)
	}
	s.anchor = s.at
}

// confirm notes that what f holds of the friendship was still true at State.read. No change
// up to that Rev can be news, so it stands in for the friendship's own.
func (s *State) confirm(f *friend) {
	if s.newer(s.fullRev(s.read), f) {
		f.rev = s.read
	}
}

func (s *State) ownExit() uint16 { return exitSteps(model.ExitRadius(s.radius)) }

// packs reports whether friends may become dormant now.
func (s *State) packs() bool {
	x := s.extra
	return s.all == presence.Exact && !s.marked(limited) && (x == nil || !s.settling() && x.far == nil && x.subscribers == nil)
}

// mayPack reports whether f can be dormant. Its quiet zone must outlast the rounding, or
// two friends would keep telling each other the same points.
func (t *turn) mayPack(f *friend) bool {
	if f.bits&^blurred != dormantBits || f.rev != t.read || f.user > math.MaxUint32 || f.exit != t.ownExit() {
		return false
	}
	r := t.roughnessOf(f)
	least := max(leastLeeway, 5*max(r.at(), r.told()).doubt())
	return t.leeway(f, presence.Exact, t.at, least) >= least
}

// leastLeeway, in metres, keeps friends active who would soon be activated again.
const leastLeeway = 2000
