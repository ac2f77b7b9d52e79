package main

import (
	"cmp"
	"math"
	"slices"

	"github.com/kith-nearby/kith/geo"
)

// The truth of a recording, in seconds.
const (
	leastStay = 300
	step      = 10
)

func median(v []int) int {
	if slices.Sort(v); len(v) == 0 {
		return 0
	}
	return v[len(v)/2]
}

// despike keeps good fixes, except excursions of up to two minutes that leave by a leap and come back.
func despike(fixes []fix) (kept []fix) {
	good := slices.DeleteFunc(slices.Clone(fixes), func(f fix) bool { return !f.good() })
	for i := 0; i < len(good); i++ {
		f := good[i]
		f.note = "moving"
		kept = append(kept, f)
		for j := i + 2; j < len(good) && good[j].t-good[i+1].t <= 120 && dist(f.at, good[i+1].at) > 250; j++ {
			if dist(f.at, good[j].at) < dist(f.at, good[i+1].at)/3 && dist(good[j-1].at, good[j].at) > 250 {
				i = j - 1
				break
			}
		}
	}
	return kept
}

func middle(fixes []fix) geo.Point {
	var lat, lng []int
	for _, f := range fixes {
		lat, lng = append(lat, int(f.at.Lat)), append(lng, int(f.at.Lng))
	}
	return geo.Point{Lat: int32(median(lat)), Lng: int32(median(lng))}
}

// detect finds stays with hindsight: five minutes within 75 m of a median. It overlooks absences of
// three minutes. Silence counts if the next fix is within 1 km, less the time to walk there.
func detect(good, all []fix) (stays []stay) {
	for i := 0; i < len(good); i++ {
		in, centre, last := []fix{good[i]}, good[i].at, i
		for j := i + 1; j < len(good) && good[j].t-good[last+1].t <= 180; j++ {
			if dist(centre, good[j].at) <= 75 {
				if in, last = append(in, good[j]), j; len(in) < 50 || len(in)%50 == 0 {
					centre = middle(in)
				}
			}
		}
		from := in[max(0, slices.IndexFunc(in, func(f fix) bool { return dist(f.at, centre) <= 75 }))].t
		to := good[last].t
		if n := after(all, to+1); n < len(all) && dist(all[n].at, centre) < 1000 {
			to = max(to, all[n].t-int(dist(all[n].at, centre)))
		}
		if to-from >= leastStay && len(in) > 1 {
			stays, i = append(stays, stay{from, to, centre}), last
		}
	}
	return stays
}

// label fills in the truth. Without an independent track, a stay is sure only between two of
// its fixes that are at most ten minutes apart.
func (r *recording) label(track []fix, independent bool) {
	first, end := r.fixes[0].t, r.fixes[len(r.fixes)-1].t
	for _, s := range r.stays {
		first, end = min(first, s.from), max(end, s.to)
	}
	r.start, r.truth = first, make([]moment, (end-first)/step+2)
	fill := func(from, to int, m func(t int) moment) {
		for i := max(0, (from-first+step-1)/step); i < len(r.truth) && first+i*step <= to; i++ {
			r.truth[i] = m(first + i*step)
		}
	}
	for i, a := range track {
		fill(a.t, a.t+step, func(int) moment { return moment{a.at, true, false, a.note} })
		if b := track[min(i+1, len(track)-1)]; b.t > a.t && b.t-a.t <= 120 && dist(a.at, b.at) < 60*float64(b.t-a.t) {
			d, bearing := geo.Course(a.at, b.at)
			fill(a.t, b.t, func(t int) moment {
				return moment{geo.Offset(a.at, d*float64(t-a.t)/float64(b.t-a.t), bearing), true, true, a.note}
			})
		}
	}
	for _, s := range r.stays {
		fill(s.from, s.to, func(int) moment { return moment{s.at, true, independent, "stay"} })
		last := 0
		for _, f := range track[after(track, s.from):after(track, s.to+1)] {
			if dist(f.at, s.at) <= 100 {
				if f.t-last <= 600 {
					fill(last, f.t, func(int) moment { return moment{s.at, true, true, "stay"} })
				}
				last = f.t
			} else if f.speed >= 2 { // it may be a drive around the block
				last = 0
			}
		}
	}
	for next, i := 0, 0; i < len(r.fixes); i++ { // a day is 24 hours that begin with a fix
		if r.fixes[i].t >= next {
			r.days, next = r.days+1, r.fixes[i].t+86400
		}
	}
}

func (r *recording) at(t int) moment {
	if i := (t - r.start) / step; t >= r.start && i < len(r.truth) {
		return r.truth[i]
	}
	return moment{}
}

// span returns the least and greatest true distance from p, and whether the truth is sure throughout.
func (r *recording) span(p geo.Point, from, to int) (least, most float64, sure bool) {
	least, sure = math.Inf(1), true
	for t := from; t <= to; t += step {
		m := r.at(t)
		if sure = sure && m.sure; m.known {
			d := dist(m.at, p)
			least, most = min(least, d), max(most, d)
		}
	}
	return least, most, sure
}

// visit lasts from entering a circle to the last moment in it before being 300 m from its centre.
// One that is neither a stay nor a pass is not judged.
type visit struct {
	from, to, clear int
	stay            stay
	pass            bool
}

type place struct {
	at     geo.Point
	visits []visit
}

func (r *recording) place(at geo.Point) place {
	p, open := place{at: at}, false
	for i, m := range r.truth {
		if !m.known {
			continue
		}
		switch t, d := r.start+i*step, dist(m.at, at); {
		case d <= radius && !open:
			p.visits, open = append(p.visits, visit{from: t, to: t}), true
		case d <= radius:
			p.visits[len(p.visits)-1].to = t
		case d > 2*radius && open:
			p.visits[len(p.visits)-1].clear, open = t, false
		}
	}
	for i := range p.visits {
		v := &p.visits[i]
		_, _, sure := r.span(at, v.from-30, v.to+30)
		_, before, _ := r.span(at, v.from-180, v.from)
		_, later, _ := r.span(at, v.to, v.to+180)
		v.pass = sure && v.to-v.from < leastStay && min(before, later) > 2*radius
		for _, s := range r.stays {
			if s.from <= v.to+leastStay && s.to >= v.from-leastStay && dist(s.at, at) <= 2*radius {
				v.pass = false
			}
			if s.from <= v.to && s.to >= v.from && s.to-s.from >= leastStay && dist(s.at, at) <= 100 {
				v.stay = stay{cmp.Or(v.stay.from, s.from), s.to, s.at}
			}
		}
	}
	return p
}

// choosePlaces puts places at the longest stays, and up to 40 on the ways between them.
func (r *recording) choosePlaces() {
	free := func(places []place, at geo.Point) bool {
		return len(places) < 40 && !slices.ContainsFunc(places, func(p place) bool { return dist(p.at, at) < 400 })
	}
	longest := slices.Clone(r.stays)
	slices.SortStableFunc(longest, func(a, b stay) int { return (b.to - b.from) - (a.to - a.from) })
	for _, s := range longest {
		if s.to-s.from >= leastStay && free(r.homes, s.at) {
			r.homes = append(r.homes, r.place(s.at))
		}
	}
	var way []geo.Point // evenly by distance: by time, it would favour red lights
	for _, m := range r.truth {
		if m.sure && m.mode != "underground" && (way == nil || dist(way[len(way)-1], m.at) > 600) {
			way = append(way, m.at)
		}
	}
	for i := 0; i < len(way); i += len(way)/40 + 1 {
		if free(r.roads, way[i]) && !slices.ContainsFunc(r.stays, func(s stay) bool { return dist(s.at, way[i]) < 400 }) {
			r.roads = append(r.roads, r.place(way[i]))
		}
	}
}
