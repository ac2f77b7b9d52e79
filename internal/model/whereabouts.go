package model

import (
	"math"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// AreaSpread is over how long the changes of all users are spread after a tick.
func AreaSpread(tick presence.Millis) presence.Millis { return min(1<<14, tick/16) }

// MaxPlaces is how many Places are remembered of a user.
const MaxPlaces = 16

// Place is where a user has rested, and the cell that is told of them there. GPS
// noise and the side from which they come would else decide it anew each time, and
// who is told now this cell and now that one knows that the user is at the edge.
type Place struct {
	At   geo.Point
	Cell geo.Point // its centre
	Days int       // on how many days they were there
	Last int       // the last of these, in days since 1970
}

// staying is until when p is worth remembering: a week for each day spent there,
// for a year at most.
func (p *Place) staying() int { return p.Last + 7*min(p.Days, 52) }

// Whereabouts is the one rule of which cell of AreaGrid is told of a user, given
// their fixes and the Places remembered. It is pure: whoever has one keeps the
// Places and tells the cell.
type Whereabouts struct {
	// Places are at most MaxPlaces, and each keeps its index. The first says nothing but
	// the cell told last, from which a new session goes on.
	Places []Place

	at    geo.Point       // the mean of the fixes since they came here
	since presence.Millis // when they came here
	sum   float64         // of the weights in that mean; 0 = no fix yet
	best  float64         // the accuracy of the best of them, metres
	found int             // the Place remembered since they came here, while they have not settled at it; 0 = none
}

// Dwell is the state of a Whereabouts besides its Places.
type Dwell struct {
	At        geo.Point
	Since     presence.Millis
	Sum, Best float64
	Found     int
}

// Dwell returns what ResumeWhereabouts needs besides the Places.
func (w *Whereabouts) Dwell() Dwell { return Dwell{w.at, w.since, w.sum, w.best, w.found} }

// ResumeWhereabouts returns the Whereabouts that had this state.
func ResumeWhereabouts(places []Place, d Dwell) Whereabouts {
	return Whereabouts{Places: places, at: d.At, since: d.Since, sum: d.Sum, best: d.Best, found: d.Found}
}

// Distances of the rule, in metres. Noise of 25 m puts one fix of thousands 100 m
// off, and two that far apart.
const (
	noise   = 25  // the least accuracy that is believed
	vague   = 200 // the worst that widens the distances below
	stay    = 100 // from the mean: who is nearer has not moved
	clearOf = 100 // beyond the edge of the told cell: who is nearer is still told in it
	around  = 200 // a Place: who is nearer is there
	apart   = 100 // least distance of two Places
	settled = 30  // from a Place: who rests farther from it is where it should be
	astray  = 300 // beyond the edge of a Place's cell: who rests farther is told in another, so that short ways do not add up
)

const (
	// resting is how long somebody stays who has come to a place and does not pass it.
	resting = presence.Millis(2 * 60_000)
	// living is how long they stay before a Place is forgotten for that one: else the
	// stops of one day would take the stead of a home.
	living = presence.Millis(60 * 60_000)
)

// Fix takes in where the user is now, and how sure that is, as Fix has it.
func (w *Whereabouts) Fix(at geo.Point, accuracy float32, now presence.Millis) {
	a := float64(noise)
	if accuracy > noise { // not if unknown
		a = min(float64(accuracy), presence.CoarseAccuracy)
	}
	away := geo.Distance(w.at, at)
	if w.sum == 0 || away > stay+2*max(a, w.best) {
		w.at, w.since, w.sum, w.best, w.found, away = at, now, 0, a, 0, 0
	}
	weight := 1 / (a * a)
	w.sum = min(w.sum, 15*weight) + weight // the mean is of the last 16 or so
	w.best = min(w.best, a)
	if away > 0 {
		w.at = geo.Offset(w.at, away*weight/w.sum, geo.Bearing(w.at, at))
	}
}

// Next returns the cell to be told now, and which of the Places it has changed, a bit
// for each: they are to be kept before the cell is told.
func (w *Whereabouts) Next(now presence.Millis) (cell geo.Point, changed uint16) {
	if len(w.Places) == 0 {
		w.Places = append(w.Places, Place{Cell: presence.AreaGrid.Snap(w.at)})
		changed = 1
	}
	day, last := int(now/86_400_000), &w.Places[0]
	i, away := w.nearest()
	switch {
	case away <= apart+w.slack(), away <= around+w.slack() && !w.strays(i):
		cell = w.Places[i].Cell
	case presence.AreaGrid.Beyond(last.Cell, w.at) <= clearOf+w.slack():
		cell = last.Cell
	default:
		cell = presence.AreaGrid.Snap(w.at)
	}
	if cell != last.Cell {
		last.Cell = cell
		changed = 1
	}
	switch {
	case now-w.since < resting:
	case away > apart+w.slack() || away > settled+w.slack() && w.between(i, away):
		if len(w.Places) < MaxPlaces || now-w.since >= living {
			w.found = w.remember(Place{At: w.at, Cell: cell, Days: 1, Last: day})
			changed |= 1 << w.found
		}
	case w.Places[i].Last < day:
		w.Places[i].Days, w.Places[i].Last = w.Places[i].Days+1, day
		changed |= 1 << i
	case i != w.found:
	case away <= settled+w.slack():
		w.found = 0
	case presence.AreaGrid.Beyond(cell, w.at) <= clearOf: // it was remembered on the way there
		w.Places[i].At = w.at
		changed |= 1 << i
	}
	return cell, changed
}

// slack is by how much the distances are wider for somebody whose fixes are vague.
func (w *Whereabouts) slack() float64 { return 2 * (min(w.best, vague) - noise) }

// nearest is the place of rest nearest to where the user is.
func (w *Whereabouts) nearest() (index int, metres float64) {
	index, metres = -1, math.Inf(1)
	for i := 1; i < len(w.Places); i++ {
		if d := geo.Distance(w.Places[i].At, w.at); d < metres {
			index, metres = i, d
		}
	}
	return index, metres
}

// strays reports whether the user is too far from the cell of number i to be told there.
func (w *Whereabouts) strays(i int) bool {
	far := presence.AreaGrid.Beyond(w.Places[i].Cell, w.at) - w.slack()
	if w.Places[i].Cell == w.Places[0].Cell { // told last: not to and fro
		return far > astray+settled
	}
	return far > astray-settled
}

// between reports whether a Place with another cell is about as near as number i, so that
// noise would decide between the two.
func (w *Whereabouts) between(i int, away float64) bool {
	return slices.ContainsFunc(w.Places[1:], func(p Place) bool {
		return p.Cell != w.Places[i].Cell && geo.Distance(p.At, w.at) < away+2*settled
	})
}

// remember adds p, in the stead of the place of rest least worth it if there are too
// many; of equals that is one of today's stops, and not where the day began.
func (w *Whereabouts) remember(p Place) (index int) {
	if len(w.Places) < MaxPlaces {
		w.Places = append(w.Places, p)
		return len(w.Places) - 1
	}
	index = 1
	for i := 2; i < len(w.Places); i++ {
		if w.Places[i].staying() <= w.Places[index].staying() {
			index = i
		}
	}
	w.Places[index] = p
	return index
}
