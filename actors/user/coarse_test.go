package user_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// restart gives a user of a farTown a new session without a position.
func (tw *farTown) restart(name presence.PublicID) {
	tw.disconnect(name, tw.phones[name])
	tw.wait(tw.cfg.Grace + time.Second)
	tw.connect(name, "phone")
}

func TestU19_CoarsePhonesAreInOneOfTheLists(t *testing.T) {
	for _, acc := range []float32{1001, 2500, 149_000} {
		for _, apart := range []float64{300, 325_000} {
			for _, coarse := range [][]presence.PublicID{{"ann"}, {"bob"}, {"ann", "bob"}} {
				t.Run(fmt.Sprint(acc, apart, coarse), func(t *testing.T) {
					tw := newFarTown(t)
					at := map[presence.PublicID]geo.Point{"ann": tw.home, "bob": geo.Offset(tw.home, apart, 0)}
					for _, name := range coarse {
						tw.restart(name)
						tw.fix(name, at[name], accuracy(acc))
					}
					bobIsCoarse := coarse[len(coarse)-1] == "bob"
					if !bobIsCoarse {
						tw.fix("bob", at["bob"])
					}
					tw.look(true)
					near, clearlyNear := tw.inspect("ann").Near, apart == 300 && acc <= 2500
					pin, far := tw.screen.view["bob"]
					require.Equal(t, !clearlyNear, far)
					require.Equal(t, clearlyNear, len(near) == 1)
					if clearlyNear {
						pin = near[0]
					}
					require.Equal(t, at["bob"], pin.Position.At)
					require.InDelta(t, apart, pin.Distance, 1)
					if bobIsCoarse {
						require.Equal(t, acc, pin.Position.Accuracy)
						require.GreaterOrEqual(t, model.FarError(&pin), float64(acc))
					}

					for _, name := range coarse {
						tw.fix(name, at[name], accuracy(10))
					}
					require.Equal(t, apart == 300, len(tw.inspect("ann").Near) == 1, "a precise fix decides who is near")
					require.Equal(t, apart == 300, len(tw.inspect("bob").Near) == 1)
					require.Equal(t, apart == 300, len(tw.screen.view) == 0)
				})
			}
		}
	}
}

func TestU19_APhoneThatTurnsCoarse(t *testing.T) {
	tw := newFarTown(t)
	tw.look(true)
	there := geo.Offset(tw.home, 20_000, 0)
	tw.fix("bob", there, accuracy(2500))
	pin := tw.screen.view["bob"]
	require.Equal(t, there, pin.Position.At)
	require.EqualValues(t, 2500, model.FarError(&pin))

	tw.fix("ann", geo.Offset(there, 100_000, 0), accuracy(2500))
	require.InDelta(t, 100_000, tw.screen.view["bob"].Distance, 1)
}

func TestU4_AnAreaOfACoarseFix(t *testing.T) {
	for name, onlyCoarse := range map[string]bool{"only coarse": true, "turns coarse": false} {
		t.Run(name, func(t *testing.T) {
			tw := newFarTown(t)
			tw.share("bob", "ann", presence.Area, 0)
			if onlyCoarse {
				tw.restart("bob")
			}
			there := geo.Offset(tw.home, 7000, 0) // not clearly near
			tw.fix("bob", there, accuracy(2345))
			tw.look(true)
			tw.wait(6 * time.Minute)
			require.Contains(t, tw.screen.view, presence.PublicID("bob"))
			pin := tw.screen.view["bob"]
			require.Equal(t, presence.AreaGrid.Snap(there), pin.Position.At)
			require.Equal(t, presence.Area, pin.Position.Precision)
			require.EqualValues(t, 3000, pin.Position.Accuracy)
			require.Greater(t, model.FarError(&pin), 3000.)
			tw.told("ann")
		})
	}
}

// An SOS and a last known position ignore an older cell, and would stay at the stray one.
func TestU4_TheTimeOfAnAreaDoesNotGoBackAfterAStrayCoarseFix(t *testing.T) {
	tw := newFarTown(t)
	tw.share("bob", "ann", presence.Area, 0)
	tw.look(true)
	tw.wait(time.Second)
	cell := tw.screen.view["bob"].Position.At
	report := func(at geo.Point) *presence.Position {
		tw.fix("bob", at, accuracy(2000))
		tw.wait(6 * time.Minute)
		return tw.screen.view["bob"].Position
	}
	tw.wait(6 * time.Minute)
	stray := report(geo.Offset(cell, 9000, 0))
	require.NotEqual(t, cell, stray.At)
	back := report(cell)
	require.Equal(t, cell, back.At)
	require.Greater(t, back.TS, stray.TS)
}
