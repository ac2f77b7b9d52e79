package geo

import "math"

// Bearing is the initial great-circle bearing from a to b in degrees, clockwise
// from north, in [0, 360). It is 0 for equal points; from a pole it follows the
// pole's stored longitude.
func Bearing(a, b Point) float64 {
	if a == b {
		return 0
	}
	dLat, dLng := int64(b.Lat)-int64(a.Lat), int64(b.Lng)-int64(a.Lng)
	lat1, lat2 := float64(a.Lat)*radiansPerUnit, float64(b.Lat)*radiansPerUnit
	north, east := float64(dLat)*radiansPerUnit, float64(dLng)*radiansPerUnit
	// The second argument of the arctangent is cos1·sin2 − sin1·cos2·cos(dLng), rewritten so
	// that points next to each other do not cancel.
	var deg float64
	if within(dLat, Units) && within(dLng, Units) && within(int64(b.Lat), nearPolar) {
		cos2, half := sinWide(math.Pi/2-math.Abs(lat2)), sinSmall(east/2)
		deg = compass(sinSmall(east)*cos2, sinSmall(north)+2*sinWide(lat1)*cos2*half*half)
	} else {
		cos2 := math.Cos(lat2)
		sin, cos := math.Sincos(east / 2)
		if deg = math.Atan2(2*sin*cos*cos2, math.Sin(north)+2*math.Sin(lat1)*cos2*sin*sin) * 180 / math.Pi; deg < 0 {
			deg += 360
		}
	}
	if deg >= 360 { // a tiny negative rounds up to a full turn
		deg = 0
	}
	return deg
}

// sinSmall is sin x for |x| ≤ 1°, within 1e-14 of the value.
func sinSmall(x float64) float64 {
	z := x * x
	return x - x*z*(1.0/6-z*(1.0/120))
}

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
