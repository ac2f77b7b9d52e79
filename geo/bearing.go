package geo

import "math"

// Bearing is the initial great-circle bearing from a to b in degrees, clockwise
// from north, in [0, 360). It is 0 for equal points; from a pole it follows the
// pole's stored longitude.
func Bearing(a, b Point) float64 {
	if adjacent(a, b) {
		_, deg := Course(a, b)
		return deg
	}
	if a == b {
		return 0
	}
	lat1, lat2 := float64(a.Lat)*radiansPerUnit, float64(b.Lat)*radiansPerUnit
	north, east := float64(int64(b.Lat)-int64(a.Lat))*radiansPerUnit, float64(int64(b.Lng)-int64(a.Lng))*radiansPerUnit
	// The second argument of the arctangent is cos1·sin2 − sin1·cos2·cos(dLng), rewritten so
	// that points next to each other do not cancel.
	cos2 := math.Cos(lat2)
	sin, cos := math.Sincos(east / 2)
	deg := math.Atan2(2*sin*cos*cos2, math.Sin(north)+2*math.Sin(lat1)*cos2*sin*sin) * 180 / math.Pi
	if deg < 0 {
		deg += 360
	}
	return belowFullTurn(deg)
}

// Course returns Distance(a, b) and Bearing(a, b). For points within a degree of each other
// it is faster than the two calls, because they share most terms.
func Course(a, b Point) (metres, degrees float64) {
	if !adjacent(a, b) {
		return Distance(a, b), Bearing(a, b)
	}
	north, east := sinHalf(int64(b.Lat)-int64(a.Lat)), sinHalf(int64(b.Lng)-int64(a.Lng))
	s, t := float64(north*north), float64(east*east)
	cosines := cosSquared(sinWide(colatitude(int64(a.Lat)+int64(b.Lat)))) - s
	h := s + float64(cosines*t)
	// These are the arguments of Bearing's arctangent, times cos1/2.
	sin1, cos1 := sinCos(a.Lat)
	north = north*cosOf(s)*cos1 + sin1*t*cosines
	east = east * cosOf(t) * cosines
	return arc(h), belowFullTurn(compass(east, north))
}

// adjacent reports whether two different points are within a degree of each other in both
// coordinates, and away from the poles.
func adjacent(a, b Point) bool {
	return a != b && within(int64(b.Lat)-int64(a.Lat), Units) && within(int64(b.Lng)-int64(a.Lng), Units) &&
		within(int64(a.Lat), nearPolar-Units)
}

// belowFullTurn corrects a tiny negative angle that has rounded up to 360.
func belowFullTurn(deg float64) float64 {
	if deg >= 360 {
		return 0
	}
	return deg
}

// cosOf is cos x, from sin² x for |x| ≤ 0.5°, within 3e-14.
func cosOf(sinSquared float64) float64 { return 1 - sinSquared*(0.5+sinSquared*0.125) }

// sinCos returns the sine and cosine of a latitude, within 1e-11.
func sinCos(lat int32) (sin, cos float64) {
	t := &sinCosTable[uint32(lat)>>sinCosShift%uint32(len(sinCosTable))]
	d := float64(lat&(1<<sinCosShift-1)-1<<(sinCosShift-1)) * radiansPerUnit
	z := d * d
	s, c := d-d*z*(1.0/6), 1-z*(0.5-z*(1.0/24))
	return t.sin*c + t.cos*s, t.cos*c - t.sin*s
}

const sinCosShift = 24

// sinCosTable holds the middle of each 1.7° of latitude. Negative latitudes are at its end.
var sinCosTable = func() (t [128]struct{ sin, cos float64 }) {
	for k := -len(t) / 2; k < len(t)/2; k++ {
		e := &t[k&(len(t)-1)]
		e.sin, e.cos = math.Sincos((float64(k) + 0.5) * (1 << sinCosShift) * radiansPerUnit)
	}
	return t
}()

// compass is the direction of a vector that is not zero, in degrees from 0 to 360. It has no
// branch on the quadrant, which a processor could not predict.
func compass(east, north float64) float64 {
	e, n := math.Abs(east), math.Abs(north)
	tan := (e - n) / (e + n) // of the angle from the quadrant's diagonal
	k := int(tan*atanSteps + (atanSteps + 0.5))
	t := &atanTable[k]
	d := tan - t.at // at most 1/128, so the series leaves out less than 1e-9°
	z := d * d
	q := &quadrants[math.Float64bits(east)>>63<<1|math.Float64bits(north)>>63]
	return q.diagonal + q.turn*(t.c[0]+t.c[1]*d+z*(t.c[2]+t.c[3]*d+z*t.c[4]))
}

// quadrants are indexed by the signs of east and north.
var quadrants = [4]struct{ diagonal, turn float64 }{{45, 1}, {135, -1}, {315, -1}, {225, 1}}

const atanSteps = 64

// series holds the Taylor coefficients of a function at a point.
type series struct {
	at float64
	c  [5]float64
}

// atanTable expands the arctangent in degrees from −1 to 1, in steps of 1/atanSteps.
var atanTable = func() (t [2*atanSteps + 1]series) {
	for k := range t {
		x := float64(k-atanSteps) / atanSteps
		r := 1 / (1 + x*x)
		t[k].at = x
		for i, c := range [...]float64{math.Atan(x), r, -x * r * r, (x*x - 1.0/3) * r * r * r, x * (1 - x*x) * r * r * r * r} {
			t[k].c[i] = c * 180 / math.Pi
		}
	}
	return t
}()
