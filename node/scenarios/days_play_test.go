package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// playedDay plays a plan, and counts the minutes in which a friend sees something wrong.
type playedDay struct {
	dayOracle
	excused  time.Duration // until then, clients are recovering from a restart
	counted  [len(dayMeasures)]map[time.Duration]bool
	views    map[time.Duration][]*dayMarker // at each full minute
	previous map[string]*dayFix             // by friend and kind of marker
	noted    map[string]string              // by friend
}

func newPlayedDay(tw *town, seed uint64) *playedDay {
	w, p := newDayWorld(tw), planDay(seed, tw.cluster != nil)
	d := &playedDay{
		dayOracle: dayOracle{dayWorld: w, plan: p, lifted: -1, revealed: map[*dayFix]bool{}},
		views:     map[time.Duration][]*dayMarker{}, previous: map[string]*dayFix{}, noted: map[string]string{},
	}
	for i := range d.counted {
		d.counted[i] = map[time.Duration]bool{}
	}
	return d
}

func playDay(tw *town, seed uint64, restarts bool) *playedDay {
	d := newPlayedDay(tw, seed)
	w, p := d.dayWorld, d.plan
	clients, sender := newDayClients(w, p)
	w.note("TRUTH  %d devices, %d outages", len(clients), len(p.outages))
	for ; w.now < dayLength; w.nextStep() {
		d.noteTruth()
		for _, c := range clients {
			c.step()
		}
		d.callForHelp(sender)
		if w.now%time.Minute == 0 {
			tw.later(1500 * time.Millisecond) // otherwise milliseconds would decide whether a position has expired
		}
		w.settle()
		d.judge(w.bob)
		if w.now%(10*time.Minute) == 0 {
			d.judge(w.glance("fay"))
		}
		if next := p.share(w.now + dayStep); next != p.share(w.now) {
			w.share(next)
		}
		if restarts && slices.Contains(p.restarts, w.now) {
			w.restart(w.now == p.crash)
			d.excused = w.now + 90*time.Second
		}
	}
	return d
}

func (d *playedDay) noteTruth() {
	p, truth := d.plan, d.plan.at(d.now)
	if p.share(d.now) != thePoint {
		d.lifted = d.now
	}
	before := max(0, d.now-dayStep)
	if truth.speed != p.at(before).speed {
		d.note("TRUTH  ann %s %.1fm/s, carries phone: %t, tablet: %t", truth.ann.text(), truth.speed, truth.carried[onPhone], p.tablet && truth.carried[onTablet])
	}
	if p.outages.has(d.now) != p.outages.has(before) || p.dead.has(d.now) != p.dead.has(before) {
		d.note("TRUTH  phone outage: %t, dead: %t", p.outages.has(d.now), p.dead.has(d.now))
	}
}

// callForHelp starts or ends an SOS. Its first position counts even if it is corrected at once.
func (d *playedDay) callForHelp(sender *dayClient) {
	switch p := d.plan; {
	case p.callBegins(d.now):
		sender.sos(true)
		if i := slices.IndexFunc(d.bob.received, func(m *dayMarker) bool { return m.State == "sos" }); i >= 0 && d.now >= d.excused {
			d.count(wrongSOS, d.bob, d.bob.received[i], d.wrong(d.bob.received[i], dayStep))
		}
		sender.locateForSOS()
	case p.calls.has(d.now-dayStep) && !p.calls.has(d.now):
		sender.sos(false)
	}
}

func (d *playedDay) count(measure int, f *dayFriend, m *dayMarker, reason string) {
	if minute := d.now.Truncate(time.Minute); reason != "" && !d.counted[measure][minute] {
		d.counted[measure][minute] = true
		d.note("!! %s: %s sees %s, ann is at %s; %s", dayMeasures[measure].name, f.name, m, d.plan.at(d.now).ann.text(), reason)
	}
}

// judge checks what must never happen at every step, and the rest at full minutes.
func (d *playedDay) judge(f *dayFriend) {
	dot := f.dot()
	d.noteView(f)
	for _, m := range f.received {
		d.count(restrictedFix, f, m, d.restricted(m))
		if m.after != nil && m.fix != nil {
			d.count(sosBehindDot, f, m, d.backwards(m.after, m.fix))
		}
	}
	if f.received = nil; d.now < d.excused {
		return
	}
	for i, m := range []*dayMarker{dot, f.sos} {
		if m != nil && m.fix != nil {
			key := f.name + [...]string{" dot", " sos"}[i]
			d.count(olderFix, f, m, d.backwards(d.previous[key], m.fix))
			d.count(tooNewFix, f, m, d.tooNew(m))
			d.previous[key] = m.fix
		}
	}
	if d.plan.calls.has(d.now) && d.faults == nil { // see clusterDay.judgeSOS
		d.count(wrongSOS, f, f.sos, cmp.Or(d.wrong(f.sos, dayStep), d.missing(f.sos, dayStep)))
	}
	if d.now%time.Minute != 0 {
		return
	}
	d.views[d.now] = append(d.views[d.now], dot, f.sos)
	if d.count(falseOffline, f, dot, d.offline(dot)); dot.live() {
		d.count(wrongDot, f, dot, d.wrong(dot, dayGrace))
	} else {
		d.count(wrongLastKnown, f, dot, cmp.Or(d.wrong(dot, dayGrace), d.missing(dot, dayGrace)))
	}
}

// noteView logs the changes of bob's map, and another map where it differs from his.
func (d *playedDay) noteView(f *dayFriend) {
	if len(f.received) == 0 && f.dot() != nil {
		return
	}
	view := f.dot().String()
	if f.sos != nil {
		view += fmt.Sprint(" and ", f.sos)
	}
	if view != d.noted[f.name] && view != d.noted["bob"] {
		d.note("    -> %s sees %s; ann %s", f.name, view, d.plan.at(d.now).ann.text())
	}
	d.noted[f.name] = view
}

// compare counts the minutes in which the maps differ from those of the same day without restarts.
func (d *playedDay) compare(plain *playedDay) {
	for _, d.now = range slices.Sorted(maps.Keys(d.views)) {
		for i, m := range d.views[d.now] {
			if other := plain.views[d.now][i]; m.differs(other) {
				d.count(changedByRestart, &dayFriend{name: [...]string{"bob", "fay"}[i/2]}, m, "without restarts: "+other.String())
			}
		}
	}
	slices.SortStableFunc(d.lines, func(a, b string) int { return cmp.Compare(a[:len(time.TimeOnly)], b[:len(time.TimeOnly)]) })
}
