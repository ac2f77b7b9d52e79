package sim

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// vaduz is the middle of the town.
var vaduz = place{47.1393, 9.5228}

func TestStreets_Way(t *testing.T) {
	s := StreetsAt(vaduz.lat, vaduz.lng)
	way := s.Way(47.1419, 9.5227, 47.1663, 9.5103) // to Schaan, 2.9 km as the crow flies
	require.Greater(t, len(way), 50)
	long := 0.0
	for i := range way[1:] {
		m := place{way[i][0], way[i][1]}.metres(place{way[i+1][0], way[i+1][1]})
		require.Less(t, m, 400.0, "it does not leap")
		long += m
	}
	require.InDelta(t, 3100, long, 300)
	require.Less(t, place{way[0][0], way[0][1]}.metres(place{47.1419, 9.5227}), 60.0)
	require.Len(t, s.Way(47.1419, 9.5227, 47.1419, 9.5227), 1, "one is there")
	require.Nil(t, StreetsAt(52.5, 13.4))
}

// Whoever strolls is always on a street, near home, and as fast as the pace says.
func TestStroll(t *testing.T) {
	s := StreetsAt(vaduz.lat, vaduz.lng)
	const pace = 8
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := newWay(walking, vaduz.lat, vaduz.lng, random)
		w.on = newStroll(s, pace, vaduz.lat, vaduz.lng, random)
		w.stroll(0)
		moved := 0.0
		for range 600 {
			before := place{w.lat, w.lng}
			w.step(1)
			here := place{w.lat, w.lng}
			step := before.metres(here)
			require.LessOrEqual(t, step, pace*habits[walking].fastest+0.1)
			moved += step
			require.Less(t, vaduz.metres(here), habits[walking].reach+1500)
			a, b := s.at[w.on.from], s.at[w.on.to]
			require.InDelta(t, a.metres(b), a.metres(here)+here.metres(b), 0.1, "on the street")
		}
		require.Greater(t, moved, 1500.0)
		require.False(t, math.IsNaN(w.heading))
	}
}
