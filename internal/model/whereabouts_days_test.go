package model

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

const minute = presence.Millis(60_000)

// walker is somebody whose phone reports each half minute, off by 10 m, and who is told
// to friends each five.
type walker struct {
	w   Whereabouts
	now presence.Millis
	rng *rand.Rand
}

func newWalker(seed uint64) *walker {
	return &walker{now: 20_000 * day, rng: rand.New(rand.NewPCG(seed, 1))}
}

func (p *walker) report(at geo.Point) {
	p.now += minute / 2
	at = geo.Offset(geo.Offset(at, p.rng.NormFloat64()*10, 0), p.rng.NormFloat64()*10, 90)
	p.w.Fix(at, 10, p.now)
}

// rest returns in which cells somebody was told who stays at a place.
func (p *walker) rest(at geo.Point, d presence.Millis) map[geo.Point]int {
	cells := map[geo.Point]int{}
	for end := p.now + d; p.now < end; {
		p.report(at)
		if p.now%presence.AreaTick == 0 {
			cell, _ := p.w.Next(p.now)
			cells[cell]++
		}
	}
	return cells
}

// drive comes to a place from 5 km away.
func (p *walker) drive(to geo.Point, from float64) {
	for far := 5000.0; far > 0; far -= 300 {
		p.rest(geo.Offset(to, far, from), minute/2)
	}
	p.rest(to, presence.AreaTick-p.now%presence.AreaTick) // until the tick that they are there
}

// corner is 3 m from a corner of the grid.
func corner(t *testing.T) geo.Point {
	at := presence.AreaGrid.Snap(secret(t))
	for _, bearing := range []float64{0, 90} {
		for inside := presence.AreaGrid.Snap(at); presence.AreaGrid.Snap(geo.Offset(at, 3, bearing)) == inside; {
			at = geo.Offset(at, 1, bearing)
		}
	}
	return at
}

// Who goes from one place to the next, never far and with a rest at each, is told where
// they are all the same.
func TestWhereabouts_ShortWaysDoNotAddUp(t *testing.T) {
	for _, step := range []float64{90, 150, 190} {
		p, at := newWalker(1), secret(t)
		for far := 0.0; far < 5000; far += step {
			at = geo.Offset(at, step, 70)
			p.rest(at, 2*presence.AreaTick)
			cells := p.rest(at, 3*presence.AreaTick)
			require.Len(t, cells, 1, "steps of %v m, after %v", step, far)
			for cell := range cells {
				require.LessOrEqual(t, presence.AreaGrid.Beyond(cell, at), 450.0, "steps of %v m, after %v", step, far)
			}
		}
	}
}

// A home is told in one cell whatever else its owner does all day: errands around it,
// more stops than there are places, and the way home from any side.
func TestWhereabouts_AHomeKeepsItsCell(t *testing.T) {
	home := corner(t)
	for seed := range uint64(20) {
		p := newWalker(seed)
		p.rest(home, 8*60*minute)
		told := p.rest(home, 60*minute)
		for days := range 10 {
			for at, n := home, 0; n < 4; n++ { // on foot, each a short way from the last
				at = geo.Offset(at, 90, float64(days*90))
				p.rest(at, 15*minute)
			}
			for range 20 {
				p.rest(geo.Offset(home, 2000+p.rng.Float64()*20_000, p.rng.Float64()*360), 15*minute)
			}
			p.drive(home, p.rng.Float64()*360)
			for cell := range p.rest(home, 12*60*minute) {
				told[cell]++
			}
			require.Len(t, told, 1, "seed %d, day %d", seed, days)
		}
	}
}

// Somebody with as many regular places as are remembered moves house.
func TestWhereabouts_ANewHomeFindsRoom(t *testing.T) {
	home := corner(t)
	for seed := range uint64(10) {
		p := newWalker(seed)
		regular := func() {
			for n := range MaxPlaces - 1 {
				p.rest(geo.Offset(home, 3000+1000*float64(n), 20*float64(n)), 30*minute)
			}
		}
		for range 10 {
			regular()
		}
		told := map[geo.Point]int{}
		for days := range 10 {
			regular()
			p.rest(geo.Offset(home, 30_000, float64(days)*7), 30*minute) // somewhere new
			p.drive(home, p.rng.Float64()*360)
			for cell := range p.rest(home, 12*60*minute) {
				told[cell]++
			}
			require.Len(t, told, 1, "seed %d, day %d", seed, days)
		}
	}
}
