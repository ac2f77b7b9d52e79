package main

import (
	"math"
	"math/rand/v2"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

const (
	second = presence.Millis(1000)
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour

	start  = presence.Millis(1_799_020_800_000) // a Monday, at midnight
	radius = 150                                // metres; the page's default
)

// spot is metres north and east of home.
type spot struct{ north, east float64 }

func (s spot) to(other spot) float64 { return math.Hypot(other.north-s.north, other.east-s.east) }

func (s spot) point() geo.Point {
	return geo.Offset(geo.Point{Lat: 48e7, Lng: 11e7}, s.to(spot{}), math.Atan2(s.east, s.north)*180/math.Pi)
}

// leg is a stay indoors, or a straight trip outdoors.
type leg struct {
	from, to     spot
	begins, ends presence.Millis
	speed        float64 // m/s; 0 = a stay
	accuracy     float64 // of a stay: what is usual in that building
}

// life is the truth about one person.
type life struct {
	random *rand.Rand
	places []spot // Home, Work, two others and, if the commute is long enough, a school beside its road
	legs   []leg
}

func (l *life) between(least, most float64) float64 { return least + (most-least)*l.random.Float64() }

// spread draws so that each doubling is equally likely.
func (l *life) spread(least, most float64) float64 {
	return least * math.Pow(most/least, l.random.Float64())
}

func (l *life) around(s spot, metres float64) spot {
	sin, cos := math.Sincos(l.between(0, 2*math.Pi))
	return spot{s.north + metres*cos, s.east + metres*sin}
}

func (l *life) within(s spot, metres float64) spot {
	return l.around(s, metres*math.Sqrt(l.random.Float64()))
}

func newLife(random *rand.Rand, days int) *life {
	l := &life{random: random, places: []spot{{}}}
	add := func(s spot) {
		for _, other := range l.places {
			if s.to(other) < 400 {
				return
			}
		}
		l.places = append(l.places, s)
	}
	for len(l.places) < 4 {
		add(l.around(spot{}, l.spread(500, 8000)))
	}
	along := l.between(0.2, 0.8)
	add(l.within(spot{l.places[1].north * along, l.places[1].east * along}, 100))
	l.legs = []leg{{begins: start, accuracy: l.between(30, 100)}}
	for d := range days {
		l.live(start+presence.Millis(d)*day, d%7 < 5)
	}
	l.legs[len(l.legs)-1].ends = start + presence.Millis(days)*day + 6*hour
	return l
}

func (l *life) live(midnight presence.Millis, works bool) {
	leaves := midnight + presence.Millis(l.between(7, 9)*float64(hour))
	errands := func(n int) {
		for range n {
			to := l.within(spot{}, 4000) // a shop, which may happen to be beside a place
			if l.random.IntN(2) == 0 {
				to = l.within(l.places[2+l.random.IntN(len(l.places)-2)], radius/2)
			}
			leaves = l.travel(to, leaves) + presence.Millis(l.spread(5, 120)*float64(minute))
		}
	}
	home := func() {
		leaves = l.travel(l.within(spot{}, radius/2), leaves) + presence.Millis(l.spread(20, 180)*float64(minute))
	}
	if works {
		leaves = l.travel(l.within(l.places[1], radius/2), leaves) + presence.Millis(l.between(4, 8)*float64(hour))
		errands(l.random.IntN(3))
	} else {
		leaves += 2 * hour
		errands(1 + l.random.IntN(3))
	}
	if home(); l.random.IntN(5) < 2 && leaves < midnight+21*hour {
		errands(1)
		home()
	}
}

// travel ends the present stay, and returns when the next begins. It stays if it is there already.
func (l *life) travel(to spot, leaves presence.Millis) (arrives presence.Millis) {
	here := &l.legs[len(l.legs)-1]
	leaves, metres := max(leaves, here.begins+5*minute), here.to.to(to)
	if metres < 2*radius {
		return leaves
	}
	speed := l.between(8, 14)
	if metres < 1200 {
		speed = l.between(1.1, 1.6)
	} else if metres < 3000 && l.random.IntN(2) == 0 {
		speed = l.between(3.5, 5.5)
	}
	here.ends, arrives = leaves, leaves+presence.Millis(metres/speed*1000)
	l.legs = append(l.legs, leg{from: here.to, to: to, begins: leaves, ends: arrives, speed: speed},
		leg{from: to, to: to, begins: arrives, accuracy: l.between(30, 100)})
	return arrives
}

func (g *leg) at(t presence.Millis) spot {
	part := float64(t-g.begins) / float64(g.ends-g.begins)
	return spot{g.from.north + part*(g.to.north-g.from.north), g.from.east + part*(g.to.east-g.from.east)}
}
