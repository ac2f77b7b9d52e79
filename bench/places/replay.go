package main

import (
	"math"
	"slices"
	"sort"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// reporting is how a recorded phone is assumed to report: its newest fix, at most once per interval.
type reporting struct {
	name   string
	every  int     // seconds
	filter float64 // metres that it must move to report a fix
	socket bool    // it also sends stills, as the SDK does
}

var reportings = []reporting{
	{"Socket, 30 s", 30, 0, true},
	{"HTTP, 30 s", 30, 0, false},
	{"HTTP, 75 m filter", 30, 75, false},
	{"HTTP, 5 min", 300, 0, false},
	{"HTTP, 5 min 1 s", 301, 0, false},
}

func millis(seconds int) presence.Millis { return presence.Millis(seconds) * second }

func (a reporting) reports(fixes []fix) (all []report) {
	var last fix
	var lastSent int
	stills := func(until int) {
		for t := lastSent + 30; a.socket && lastSent != 0 && t < min(until, lastSent+3600); t += min(t-lastSent, 180) {
			all = append(all, report{Batch: model.Batch{Device: phone}, at: millis(t), socket: true})
		}
	}
	for i, f := range fixes {
		sent := max(f.t, lastSent+a.every)
		if i+1 < len(fixes) && fixes[i+1].t <= sent || dist(last.at, f.at) < a.filter {
			continue
		}
		stills(sent)
		last, lastSent = f, sent
		ts, unset := millis(f.t), presence.Unset()
		all = append(all, report{at: millis(sent), socket: a.socket, Batch: model.Batch{Device: phone, Fixes: []model.Fix{{
			At: f.at, Seq: uint64(ts), TS: ts, Sent: ts, Accuracy: float32(f.acc), Speed: float32(f.speed), Heading: unset, Altitude: unset, Battery: unset,
		}}}})
	}
	stills(math.MaxInt)
	return all
}

// tally is how a rule did on recordings.
type tally struct {
	days                    float64
	stays, announced        int
	passes, announcedPasses int
	falseEvents             int
	delays                  []int // seconds
}

// replay scores a rule on one recording: once with places at its stays, and once with places on its roads.
func (s *tally) replay(r *recording, reports []report, by rule) {
	events := func(places []place) [][]event {
		centres, of := make([]geo.Point, len(places)), make([][]event, len(places))
		for i, p := range places {
			centres[i] = p.at
		}
		for _, e := range by.events(fencesAt(centres), reports) {
			of[e.place] = append(of[e.place], e)
		}
		return of
	}
	s.days += r.days
	for i, own := range events(r.homes) {
		s.countFalse(r, r.homes[i], own)
		s.countStays(r.homes[i], reports, own)
	}
	for i, own := range events(r.roads) {
		for _, v := range r.roads[i].visits {
			if v.pass && v.to >= r.fixes[0].t && v.from <= r.fixes[len(r.fixes)-1].t {
				if s.passes++; slices.ContainsFunc(own, v.announcedBy) {
					s.announcedPasses++
				}
			}
		}
	}
}

func (v visit) announcedBy(e event) bool {
	return e.on && !e.quiet && millis(v.from-30) <= e.ts && e.ts <= millis(v.to+30)
}

// countFalse counts the events that the truth surely contradicts, and the events that undo them.
func (s *tally) countFalse(r *recording, p place, events []event) {
	undo := false
	for _, e := range events {
		least, most, sure := r.span(p.at, int(e.ts/second)-30, int(e.at/second)+30)
		switch {
		case e.quiet:
		case undo:
			s.falseEvents, undo = s.falseEvents+1, false
		case sure && (!e.on && most <= 100 || e.on && least > radius+100),
			slices.ContainsFunc(p.visits, func(v visit) bool { return v.pass && v.announcedBy(e) }):
			s.falseEvents, undo = s.falseEvents+1, true
		}
	}
}

// countStays counts the stays of which the server got a good fix inside, after one outside. A stay
// is announced if the arrival is told before it ends.
func (s *tally) countStays(p place, reports []report, events []event) {
	firstFix := func(from, to int, inside bool) (sent int) {
		for _, r := range reports {
			for _, f := range r.Fixes {
				if millis(from) <= f.TS && f.TS <= millis(to) && !(f.Accuracy > 100) && dist(f.At, p.at) <= radius == inside {
					return int(r.at / second)
				}
			}
		}
		return 0
	}
	for _, v := range p.visits {
		seen := firstFix(v.from-step, v.stay.to, true)
		if v.stay.from == 0 || seen == 0 || firstFix(0, v.from-step, false) == 0 {
			continue
		}
		k := slices.IndexFunc(events, func(e event) bool { return e.on && e.at >= millis(v.from-leastStay) && e.at < millis(v.stay.to+31) })
		before := sort.Search(len(events), func(k int) bool { return events[k].at >= millis(v.from) })
		switch {
		case k >= 0:
			s.stays, s.announced = s.stays+1, s.announced+1
			s.delays = append(s.delays, max(0, int(events[k].at/second)-max(seen, v.stay.from)))
		case before == 0 || !events[before-1].on: // otherwise the truth may have split one stay
			s.stays++
		}
	}
}
