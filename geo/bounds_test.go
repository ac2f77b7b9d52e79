package geo

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// pairsAtAllScales calls check with pairs from a centimetre to half the Earth apart.
func pairsAtAllScales(check func(a, b Point)) {
	rng := rand.New(rand.NewPCG(3, 9))
	for range 50_000 {
		a := Point{Lat: rng.Int32N(2*maxLat+1) - maxLat, Lng: canonical(rng.Int64N(turn))}
		check(a, Offset(a, 0.01*math.Pow(2e9, rng.Float64()), float64(rng.IntN(360))))
	}
}

func TestBoundsEncloseDistance(t *testing.T) {
	pairsAtAllScales(func(a, b Point) {
		require.LessOrEqual(t, DistanceAtLeast(a, b), Distance(a, b))
		require.GreaterOrEqual(t, DistanceAtMost(a, b), Distance(a, b))
	})
}

func TestBearingEqualsTheTextbookFormula(t *testing.T) {
	pairsAtAllScales(func(a, b Point) {
		got := Bearing(a, b)
		require.True(t, got >= 0 && got < 360)
		sin1, cos1 := math.Sincos(float64(a.Lat) * radiansPerUnit)
		sin2, cos2 := math.Sincos(float64(b.Lat) * radiansPerUnit)
		sin, cos := math.Sincos((float64(b.Lng) - float64(a.Lng)) * radiansPerUnit)
		if Distance(a, b) > 10 { // below that the textbook formula cancels
			want := math.Atan2(sin*cos2, cos1*sin2-sin1*cos2*cos) * 180 / math.Pi
			require.InDelta(t, 0, math.Remainder(got-want, 360), 1e-7)
		}
	})
}
