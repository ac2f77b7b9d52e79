package user

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// dormant is a friend in the most common state, in 24 bytes without a pointer: well out of
// range, sharing exactly in both directions, and with the user's own radius. Its points are
// rounded, and quiet zones shrink by the possible error, so views stay exact.
type dormant struct {
	idLow, rev, versionLow uint32
	versionHigh            uint16
	idHigh                 uint8
	node                   presence.Node
	at, told               roughPoint
}

// dormantBits are the bits of every dormant friend.
const dormantBits = knows | hasTold | spoke

// roughPoint is a cell of 364 m by at most 729 m.
type roughPoint struct{ lat, lng int16 }

// roughError bounds the distance in metres from a point to the centre of its cell.
const roughError = 408

// roughness says which points of a friend are still the centres of such cells.
type roughness uint8

const (
	roughAt roughness = 1 << iota
	roughTold
)

func roughen(p geo.Point) roughPoint { return roughPoint{int16(p.Lat >> 15), int16(p.Lng >> 16)} }

func (p roughPoint) centre() geo.Point {
	return geo.Point{Lat: int32(p.lat)<<15 + 1<<14, Lng: int32(p.lng)<<16 + 1<<15}
}

func (d *dormant) id() presence.UserID {
	return presence.UserID(d.idHigh)<<32 | presence.UserID(d.idLow)
}

func (f *friend) pack() dormant {
	return dormant{
		idLow: uint32(f.user), idHigh: uint8(f.user >> 32), rev: f.rev, versionLow: f.versionLow, versionHigh: f.versionHigh,
		node: f.node, at: roughen(f.at), told: roughen(f.told),
	}
}

func (s *State) unpack(d *dormant) friend {
	return friend{
		user: d.id(), rev: d.rev, versionLow: d.versionLow, versionHigh: d.versionHigh, node: d.node,
		at: d.at.centre(), told: d.told.centre(), rough: roughAt | roughTold, bits: dormantBits, exit: s.ownExit(),
	}
}

func (s *State) ownExit() uint16 { return exitSteps(presence.ExitRadius(s.radius)) }

// packs reports whether friends may become dormant now.
func (s *State) packs() bool {
	x := s.extra
	return s.all == presence.Exact && (x == nil || !s.settling() && x.far == nil && x.subscribers == nil)
}

// mayPack reports whether f can be dormant. Its quiet zone must outlast the rounding, or
// two friends would keep telling each other the same points.
func (t *turn) mayPack(f *friend) bool {
	const least = 5 * roughError
	return f.bits&^blurred == dormantBits && f.exit == t.ownExit() && t.leeway(f, presence.Exact, t.at, least) >= least
}
