package main

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

const (
	phone, tablet model.DeviceID = "phone", "tablet"

	daysOfAPerson = 14
	// approach is how long before a stay its arrival may be dated: the walk from the edge to the door.
	approach = 5 * minute
)

// score is how a rule did for the users of one app.
type score struct {
	days                 int
	stays, announced     int // of which the server has a fix that is good enough
	all, allAnnounced    int // whether or not it has
	arrivals, departures int // that were false
	delays               []presence.Millis
}

func (s *score) share() float64 { return 100 * float64(s.announced) / float64(s.stays) }

func (s *score) falsePer100Days() float64 {
	return 100 * float64(s.arrivals+s.departures) / float64(s.days)
}

func (s *score) medianDelay() presence.Millis {
	slices.Sort(s.delays)
	return s.delays[len(s.delays)/2]
}

// run scores every rule on the same people.
func run(a app, seed uint64, people int) []score {
	scores := make([]score, len(rules))
	for person := range people {
		l, reports := simulate(a, seed, person)
		var centres []geo.Point
		for _, s := range l.places {
			centres = append(centres, s.point())
		}
		for i, r := range rules {
			scores[i].add(l, reports, r.events(fencesAt(centres), reports))
		}
	}
	return scores
}

func simulate(a app, seed uint64, person int) (*life, []report) {
	l := newLife(rand.New(rand.NewPCG(seed, uint64(person))), daysOfAPerson)
	reports := l.withGaps(a.reports(&sensor{life: l, way: l.legs}, phone))
	if person%3 == 0 {
		atHome := []leg{{begins: start, ends: l.legs[len(l.legs)-1].ends, accuracy: l.between(30, 100)}}
		reports = append(reports, l.withGaps(app{socket: a.socket, every: 2 * minute}.reports(&sensor{life: l, way: atHome}, tablet))...)
		slices.SortStableFunc(reports, func(a, b report) int { return cmp.Compare(a.at, b.at) })
	}
	return l, reports
}

// add compares events with the truth. An arrival is true if it is the first of a stay. A
// departure is true if it follows a true arrival, and that stay has ended.
func (s *score) add(l *life, reports []report, events []event) {
	s.days += daysOfAPerson
	var good []presence.Millis
	for _, r := range reports {
		for _, fix := range r.Fixes {
			if r.Device == phone && r.Rests == 0 && fix.Accuracy <= 100 {
				good = append(good, fix.TS)
			}
		}
	}
	for place, centre := range l.places {
		stays := slices.DeleteFunc(slices.Clone(l.legs), func(g leg) bool { return g.speed != 0 || g.to.to(centre) > radius })
		announced := make([]presence.Millis, len(stays))
		present := -1
		for _, e := range events {
			during := slices.IndexFunc(stays, func(g leg) bool { return g.begins-approach <= e.ts && e.ts <= g.ends })
			switch {
			case e.place != place:
			case e.on && during >= 0 && announced[during] == 0:
				present, announced[during] = during, e.at
			case e.quiet:
			case e.on:
				present, s.arrivals = during, s.arrivals+1
			case present < 0 || e.ts < stays[present].ends:
				s.departures++
			}
			if e.place == place && !e.on {
				present = -1
			}
		}
		for i, g := range stays {
			if g.begins != start {
				first, _ := slices.BinarySearch(good, g.begins)
				s.count(announced[i], good[first:], g.ends)
			}
		}
	}
}

func (s *score) count(announced presence.Millis, fixes []presence.Millis, ends presence.Millis) {
	if s.all++; announced != 0 {
		s.allAnnounced++
	}
	if len(fixes) == 0 || fixes[0] >= ends {
		return
	}
	if s.stays++; announced != 0 {
		s.announced, s.delays = s.announced+1, append(s.delays, max(0, announced-fixes[0]))
	}
}
