package user

import "github.com/kith-nearby/kith/geo"

// grid is one of 15 nested grids, whose cells have 2^(9+grid) units a side: from 11 m to
// 187 km. 0 = the point is exact. Rounding a centre to a coarser grid gives the same cell as
// rounding the original point, so errors do not add up.
type grid uint8

// coarsest has 256 cells a side, and so reaches every point.
const coarsest grid = 15

// roughPoint is the low bits of a cell's row and column. An anchor within 127 cells supplies
// the rest, so the error is a few percent of the distance from the anchor.
type roughPoint struct{ lat, lng uint8 }

// roughness holds the grids of a friend's two points.
type roughness uint8

const (
	roughAt   roughness = 0x0f
	roughTold roughness = 0xf0
)

func (r roughness) at() grid   { return grid(r & roughAt) }
func (r roughness) told() grid { return grid(r >> 4) }

func (g grid) shift() uint8 { return uint8(g&15) + 9 }

// doubt bounds the distance in metres from a point to the centre of its cell: half a
// diagonal at the equator.
func (g grid) doubt() float64 {
	if g == 0 {
		return 0
	}
	return 0.0079 * float64(int32(1)<<g.shift())
}

// reaching returns the first grid from g on in which anchor determines the cell of p.
func (g grid) reaching(p, anchor geo.Point) grid {
	for g = max(g, 1); g < coarsest; g++ {
		n := g.shift()
		if uint32(p.Lat>>n-anchor.Lat>>n+128)|uint32(p.Lng>>n-anchor.Lng>>n+128) < 256 {
			break
		}
	}
	return g
}

func (g grid) round(p geo.Point) roughPoint {
	return roughPoint{uint8(p.Lat >> g.shift()), uint8(p.Lng >> g.shift())}
}

// centre returns the valid point that is nearest to the centre of the cell.
func (g grid) centre(p roughPoint, anchor geo.Point) geo.Point {
	const pole, dateLine = 90 * geo.Units, 180 * geo.Units
	return geo.Point{
		Lat: min(max(g.middle(p.lat, anchor.Lat), -pole), pole),
		Lng: min(max(g.middle(p.lng, anchor.Lng), -dateLine), dateLine-1),
	}
}

func (g grid) middle(low uint8, anchor int32) int32 {
	n := g.shift()
	cell := anchor >> n
	return (cell+int32(int8(low-uint8(cell))))<<n + 1<<(n-1)
}
