package wire

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

func TestW5_UsualEntriesEqualTheGeneralOnes(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	value := func(bound float32) float32 {
		switch rng.IntN(32) {
		case 0:
			return math.Float32frombits(rng.Uint32())
		case 1:
			return []float32{presence.Unset(), 0, float32(math.Copysign(0, -1)), float32(math.Inf(1))}[rng.IntN(4)]
		case 2, 3, 4: // halfway between two results
			return float32(rng.IntN(int(bound)*200)) / 200
		case 5:
			return bound - rng.Float32()*1.5
		}
		return rng.Float32() * bound
	}
	coordinate := func(bound int64) int32 {
		n := rng.Int64N(2*bound+1) - bound
		return int32(n - n%pow10[rng.IntN(8)])
	}
	const cases = 100_000
	usual, buffer := 0, make([]byte, 1024)
	for range cases {
		p := &presence.Position{
			User: presence.PublicID(strings.Repeat("u", rng.IntN(65))), At: geo.Point{Lat: coordinate(90e7), Lng: coordinate(180e7)},
			TS: presence.Millis(rng.Int64N(1.01e13)), Accuracy: value(1000), Speed: value(1000), Heading: value(360), Battery: value(1),
			FewViewers: true,
		}
		if rng.IntN(8) == 0 {
			p.State, p.Precision = presence.State(rng.IntN(4)), presence.Mode(rng.IntN(2))
		}
		n := &model.Near{Position: p, Distance: value([]float32{1000, 999_001}[rng.IntN(2)]), Bearing: value(360), Entered: rng.IntN(2) == 0}
		b := append(buffer[:0:1+rng.IntN(len(buffer))], '[')
		got := string(AppendNear(b, n))
		require.False(t, FirstEncoding(p))
		if want := string(appendEntry([]byte("["), n)); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
		if _, ok := appendUsual(b, n); ok {
			usual++
		}
	}
	require.Greater(t, usual, cases/4, "too few cases are usual to prove anything")
}
