package geo

import "math"

// DistanceAtLeast is a lower bound of Distance that needs no trigonometry. It is the larger
// of the way along a meridian and of a bound on the chord across the longitudes, from
// cos x ≥ 1 − x²/2 and sin x ≥ 2x/π.
func DistanceAtLeast(a, b Point) float64 {
	dLat, dLng := spans(a, b)
	x := float64(max(a.Lat, -a.Lat, b.Lat, -b.Lat)) * radiansPerUnit
	across := int64(float64(dLng) * (2 / math.Pi) * (1 - x*x/2))
	return float64(max(dLat, across)-1) * (EarthRadius * radiansPerUnit)
}

// DistanceAtMost is an upper bound of Distance: the way along a meridian and the equator.
func DistanceAtMost(a, b Point) float64 {
	dLat, dLng := spans(a, b)
	return float64(dLat+dLng+1) * (EarthRadius * radiansPerUnit)
}

// spans returns the absolute differences of the coordinates, the shorter way around.
func spans(a, b Point) (dLat, dLng int64) {
	dLat, dLng = int64(a.Lat)-int64(b.Lat), int64(a.Lng)-int64(b.Lng)
	dLng = max(dLng, -dLng)
	return max(dLat, -dLat), min(dLng, turn-dLng)
}
