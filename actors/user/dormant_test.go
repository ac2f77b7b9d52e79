package user_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
)

// Two dormant friends approach head-on, which uses up both quiet zones at once. Rounding must
// not delay their meeting, at the equator (the widest cells), the date line or a pole.
func TestU5_DormantFriendsMeetExactlyAtTheRadius(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 5))
	for i := range 90 {
		middle := geo.Offset(point(t, []float64{0, -35, 65, 0, 90}[i%5], []float64{0, 151, -20, 180, 180}[i%5]), rng.Float64()*5000, rng.Float64()*360)
		bearing, start := rng.Float64()*360, 3000+rng.Float64()*2000
		tw := newTown(t, 1000, "ann", "bob")
		var core actors.Core
		newCore := tw.world.Factory
		tw.world.Factory = func(to actors.Address, now time.Time) actors.Core {
			core = newCore(to, now)
			return core
		}
		for half := start; half > 300; half -= 50 {
			ann, bob := geo.Offset(middle, half, bearing), geo.Offset(middle, half, bearing+180)
			tw.fix("ann", ann)
			tw.fix("bob", bob)
			if half == start && i%5 < 3 { // across the date line or a pole, only distant friends are dormant
				require.Equal(t, 1, core.(*user.State).Dormant())
			}
			near := geo.Distance(ann, bob) <= 1000
			require.Equal(t, near, len(tw.inspect("ann").Near) == 1, "case %d", i)
			require.Equal(t, near, len(tw.inspect("bob").Near) == 1, "case %d", i)
		}
	}
}

// A friend who was rounded from far away is asked for the exact position on the approach.
// Otherwise every fix within the rounding error would be told.
func TestU5_ARoughFriendIsAskedOnTheApproach(t *testing.T) {
	tw := newTown(t, 1000, "ann", "bob")
	home := point(t, 48, 11)
	for metres := 4e6; metres > 500; metres *= 0.9 {
		tw.world.RunFor(time.Second)
		at := geo.Offset(home, metres, 70)
		tw.fix("bob", home)
		tw.fix("ann", at)
		tw.fix("ann", at) // confirms the jump
		ann := tw.inspect("ann")
		require.Equal(t, metres <= 1000, len(ann.Near) == 1)
		require.Equal(t, metres <= 1050, ann.InRange == 1)
	}
}
