package sim

import (
	"math"
	"math/rand/v2"
)

// stroll is where somebody is on the streets.
type stroll struct {
	streets    *Streets
	pace       float64 // of those on foot; see Config.Pace
	from, to   int32   // corners
	gone, long float64 // metres since from, and between the two
}

// newStroll begins near a person's home.
func newStroll(s *Streets, pace, lat, lng float64, random *rand.Rand) *stroll {
	here := s.nearest(place{lat, lng})
	t := &stroll{streets: s, pace: pace, from: -1, to: here}
	t.turn(place{lat, lng}, math.Inf(1), random)
	return t
}

// turn goes on from the corner that was reached.
func (t *stroll) turn(home place, reach float64, random *rand.Rand) {
	t.from, t.to = t.to, t.streets.onward(t.from, t.to, home, reach, random)
	t.gone, t.long = 0, t.streets.at[t.from].metres(t.streets.at[t.to])
}

// stroll lives on for some seconds on the streets, at an even speed.
func (w *way) stroll(seconds float64) {
	t, h := w.on, &habits[w.gait]
	if w.speed == 0 {
		w.speed = h.slowest + min(h.fastest-h.slowest, 6)*w.random.Float64()
	}
	far := w.speed * seconds
	if w.gait == walking {
		far *= t.pace
	}
	home := place{w.homeLat, w.homeLng}
	for turns := 0; far > t.long-t.gone && turns < 1000; turns++ { // a street may be a circle of no length
		far -= t.long - t.gone
		t.turn(home, h.reach, w.random)
	}
	t.gone = min(t.gone+far, t.long)
	a, b := t.streets.at[t.from], t.streets.at[t.to]
	share := 0.0
	if t.long > 0 {
		share = t.gone / t.long
		north, east := a.to(b)
		w.heading = math.Mod(math.Atan2(east, north)*180/math.Pi+360, 360)
	}
	w.lat, w.lng = a.lat+(b.lat-a.lat)*share, a.lng+(b.lng-a.lng)*share
}
