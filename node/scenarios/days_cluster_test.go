package scenarios

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// sosSettles is how long after its last fault an SOS must be right.
	sosSettles = 15 * time.Second
	// sosArrives also allows for the backoff of the sender's SDK.
	sosArrives = 45 * time.Second
	// hideSettles is how long a confirmed hide may take, during a fault too.
	hideSettles = time.Minute
	// areaLag is by how much the cell of an SOS may lag, except at its start.
	areaLag = 5*time.Minute + 2*dayStep
)

// clusterDay is a playedDay under faults, with the real SDK. Ann's choices may wait for their answers.
type clusterDay struct {
	*playedDay
	clients []*dayClient
	sender  *dayClient // on the phone
	laptop  *sdkDevice // changes her share, and never reports

	confirmed, requested precision
	request              *backgroundCall // of requested
	confirmedAt          time.Time
	hidden               time.Duration // the last step in which she may have been hiding
}

func playClusterDay(tw *town, seed uint64, length time.Duration) *playedDay {
	d := &clusterDay{playedDay: newPlayedDay(tw, seed), confirmed: thePoint, requested: thePoint, hidden: -time.Hour}
	w, p := d.dayWorld, d.plan
	if p.areaFriend {
		w.ann.choose("ann", msg{"type": "share", "mode": "area", "user": "ada"})
	}
	d.clients, d.sender = newDayClients(w, p)
	d.laptop = tw.sdkDevice("ann", "laptop", false)
	w.note("TRUTH  %d devices, %d outages, ada gets an area: %t", len(d.clients), len(p.outages), p.areaFriend)
	for ; w.now < length; w.nextStep() {
		d.step()
	}
	return d.playedDay
}

func (d *clusterDay) step() {
	w, tw := d.dayWorld, d.tw
	d.noteTruth()
	if !w.faults.calmFor(recovery) {
		d.excused = w.now + 90*time.Second
	}
	for _, c := range d.clients {
		c.step()
	}
	w.noteOwnStills()
	d.duringIncident(func() {
		d.pressSOS()
		d.requestShare()
	})
	if w.now%time.Minute == 0 {
		w.faults.pass(1500*time.Millisecond, w.tend) // as on one node
	}
	w.settle()
	w.tend()
	for _, f := range w.maps() {
		d.judgeUnderFaults(f)
	}
	if w.now%(10*time.Minute) == 0 && w.faults.calmFor(recovery) {
		d.judge(w.glance("fay"))
	}
	if slices.ContainsFunc(d.plan.incidents, func(i dayIncident) bool { return i.at == w.now+dayStep }) {
		tw.wait(5 * time.Second) // the periodic writers have missed the skipped time
	}
}

// duringIncident makes ann's choices of this step just before or after its fault, if it has one.
func (d *clusterDay) duringIncident(choose func()) {
	i := slices.IndexFunc(d.plan.incidents, func(i dayIncident) bool { return i.at == d.now })
	if i < 0 {
		choose()
		return
	}
	incident := d.plan.incidents[i]
	steps := []func(){choose, func() { d.faults.begin(incident.plannedFault, "ann", "bob") }}
	if incident.first {
		slices.Reverse(steps)
	}
	steps[0]()
	task.Pause(d.tw.t.Context(), incident.gap)
	steps[1]()
	d.excused = d.now + 90*time.Second
}

func (d *clusterDay) pressSOS() {
	p, sender := d.plan, d.sender
	switch {
	case p.callBegins(d.now):
		if p.borrowingAt(d.now) != nil {
			sender = d.clients[slices.IndexFunc(d.clients, func(c *dayClient) bool { return c.hardware == onBorrowed })]
		}
		sender.sos(true)
		sender.locateForSOS()
	case p.calls.has(d.now-dayStep) && !p.calls.has(d.now):
		sender.sos(false)
	}
}

// requestShare follows the plan with one request at a time, and tells the oracle what may apply.
func (d *clusterDay) requestShare() {
	before := d.confirmed
	if d.request != nil && d.request.accepted(d.tw.t) {
		d.note("the share is confirmed")
		d.request, d.confirmed, d.confirmedAt = nil, d.requested, d.tw.now.now()
	}
	if next := d.plan.share(d.now); d.request == nil && next != d.confirmed {
		d.note("ann shares %s", next)
		d.requested = next
		d.request = d.laptop.persist(func(ctx context.Context) error { return d.laptop.Share(ctx, "", next.String(), 0) })
		d.calls = append(d.calls, d.request)
	}
	// She opens the laptop a step before she needs it.
	needed := d.request != nil || d.plan.share(d.now+dayStep) != d.confirmed
	if !needed {
		d.laptop.stop()
	} else if !d.laptop.running() {
		d.laptop.run(true)
	}
	d.shares = append(d.shares, max(before, d.confirmed, d.requested))
	least := min(before, d.confirmed, d.requested)
	if least != thePoint {
		d.lifted = d.now
	}
	if least == noPosition {
		d.hidden = d.now
	}
}

func (d *clusterDay) judgeUnderFaults(f *dayFriend) {
	area := f == d.ada && d.plan.areaFriend
	for _, m := range f.received {
		if area && m.fix != nil {
			d.count(restrictedFix, f, m, "this friend may see only an area")
		}
	}
	if !f.settled() || area { // her cell may lag, so only her SOS is judged
		d.noteView(f)
		for _, m := range f.received {
			d.count(restrictedFix, f, m, d.restricted(m))
		}
		f.received = nil
	} else {
		d.judge(f)
	}
	if !f.settled() {
		return
	}
	hiding := d.confirmed == noPosition && d.request == nil
	if hiding && d.tw.now.now().Sub(d.confirmedAt) >= hideSettles-dayStep && f.dot().live() { // the answer came up to a step earlier
		d.count(liveAfterHide, f, f.dot(), "the hide was confirmed a minute ago")
	}
	d.judgeSOS(f)
}

func (d *clusterDay) judgeSOS(f *dayFriend) {
	i := slices.IndexFunc(d.plan.calls, func(s daySpan) bool { return s.has(d.now) })
	if i < 0 || d.now <= d.hidden+dayStep || !d.faults.calmFor(sosSettles) {
		return
	}
	began, m := d.plan.calls[i].from, f.sos
	if !f.alarmed {
		if d.now >= began+sosArrives && d.faults.calmFor(sosArrives) {
			d.count(lostSOS, f, nil, "it was pressed at "+dayClock(began))
		}
		return
	}
	reason := cmp.Or(d.wrong(m, dayStep), d.wrongCell(m, began, d.hidden), d.missing(m, dayStep))
	if d.strayed(m) {
		d.count(strayedSOS, f, m, reason)
	} else {
		d.count(wrongSOS, f, m, reason)
	}
}

// wrongCell counts a cell that is far from every report since the one that it had to show: the
// newest at the start of the SOS, or a tick ago. Reports up to the end of a hide do not count.
func (o *dayOracle) wrongCell(m *dayMarker, began, hidden time.Duration) string {
	if m == nil || m.fix != nil || m.at.to(o.plan.at(o.now).ann) < cellTolerance {
		return ""
	}
	for _, due := range o.witnessesSince(hidden+1, min(o.now-began+dayStep, areaLag), 100) {
		explained := slices.ContainsFunc(o.sent, func(r dayReport) bool {
			withAnn := !r.stray && r.at.to(o.plan.at(r.made).ann) <= r.acc+100
			return r.made >= due.made-time.Minute && withAnn && r.at.to(m.at) < cellTolerance
		})
		if !explained {
			return "the node had " + due.String()
		}
	}
	return ""
}

// strayed reports whether a marker shows a stray fix, or the cell of one that is recent or of the cell's own time.
func (o *dayOracle) strayed(m *dayMarker) bool {
	if m == nil || m.fix != nil {
		return m != nil && m.fix.stray
	}
	return slices.ContainsFunc(o.sent, func(r dayReport) bool {
		return r.stray && r.made >= min(o.now-2*areaLag, m.dated) && r.at.to(m.at) < cellTolerance
	})
}
