package scenarios

import (
	"fmt"
	"slices"
	"time"
)

// The oracle of TestDays knows where ann is and what the node has received, but not how Kith chooses
// a position. Each check returns its reason for counting a marker, or "".

const (
	dayTolerance = 300             // metres within which two positions agree
	dayGrace     = 2 * time.Minute // for the node to act on a report; an SOS gets one step

	cellTolerance = 1500 // metres between a fix and the centre of a cell that may stand for it
)

type dayOracle struct {
	*dayWorld
	plan     *dayPlan
	lifted   time.Duration    // the last step of the latest restriction
	revealed map[*dayFix]bool // by an SOS, rightly
	shares   []precision      // by step, in a cluster; see share
}

// share returns the most that ann may have shared with everyone during a step. In a cluster, a
// choice takes effect at some time between its request and its answer.
func (o *dayOracle) share(t time.Duration) precision {
	if step := int(t / dayStep); step < len(o.shares) {
		return o.shares[step]
	}
	return o.plan.share(t)
}

func (f *dayFix) claimed() time.Duration { return slices.Max(f.claims) }

func (f *dayFix) agrees(with *dayFix) bool { return f.at.to(with.at) <= dayTolerance+f.acc+with.acc }

func (r dayReport) String() string {
	return fmt.Sprintf("%s#%d %s of %s", r.device.name, r.seq, r.at.text(), dayClock(r.made))
}

// newest returns each device's last report that was received grace ago and is accurate to acc.
func (o *dayOracle) newest(grace time.Duration, acc float64) (found []dayReport) {
	for _, d := range o.devices {
		for _, r := range slices.Backward(o.reports) {
			if r.device == d && r.received <= o.now-grace && r.acc <= acc {
				found = append(found, r)
				break
			}
		}
	}
	return found
}

// witnesses returns the newest reports that were true, were made after the last restriction, and came
// from what ann carried: the phone, a borrowed browser, or the tablet if she has left the phone at home.
func (o *dayOracle) witnesses(grace time.Duration, acc float64) []dayReport {
	return o.witnessesSince(o.lifted+1, grace, acc)
}

// witnessesSince is witnesses with another earliest time.
func (o *dayOracle) witnessesSince(since, grace time.Duration, acc float64) []dayReport {
	return slices.DeleteFunc(o.newest(grace, acc), func(r dayReport) bool {
		truth, hardware := o.plan.at(r.made), r.device.hardware
		carried := truth.carried[hardware] && (hardware == onPhone || hardware == onBorrowed || !truth.carried[onPhone])
		return !carried || r.made < since || r.at.to(truth.ann) > r.acc+100
	})
}

// wrong counts a marker that is far from ann although the node had a later and better report.
func (o *dayOracle) wrong(m *dayMarker, grace time.Duration) string {
	ann := o.plan.at(o.now).ann
	if m == nil || m.fix == nil || m.at.to(ann) <= dayTolerance {
		return ""
	}
	for _, r := range o.witnesses(grace, 100) {
		better := r.at.to(m.at) > dayTolerance+m.acc && r.at.to(ann) < m.at.to(ann)
		if better && r.made >= o.lastWithAnn(m.fix)+time.Minute && !o.plausibleStray(m.fix, r, grace) && !o.unseenReturn(m.fix, r) {
			return "the node had " + r.String()
		}
	}
	return ""
}

// lastWithAnn returns when f was last reported, or when ann left the spot where it was taken, if that was earlier.
func (o *dayOracle) lastWithAnn(f *dayFix) time.Duration {
	t, where := f.claimed(), o.plan.at(f.taken).at[f.device.hardware]
	for t > 0 && o.plan.at(t).ann.to(where) > 100 {
		t -= dayStep
	}
	return t
}

// plausibleStray reports whether f looks like ann leaving the device of r behind: f's device was
// beside it and has not corrected f, and r is still from that spot.
func (o *dayOracle) plausibleStray(f *dayFix, r dayReport, grace time.Duration) bool {
	corrected := slices.ContainsFunc(o.newest(grace, 100), func(n dayReport) bool { return n.device == f.device && n.seq > f.seq })
	return f.stray && !corrected && r.at.to(o.plan.at(f.taken).at[f.device.hardware]) <= dayTolerance
}

// unseenReturn reports whether ann has come back from f to a device that lay at the spot of r meanwhile.
// That looks like a tablet at home, unless f is from a laptop that she has closed.
func (o *dayOracle) unseenReturn(f *dayFix, r dayReport) bool {
	then, hardware := o.plan.at(o.lastWithAnn(f)), r.device.hardware
	closed := f.device.hardware == onLaptop && !f.device.open() && r.made > f.claimed()
	return !then.carried[hardware] && then.at[hardware].to(r.at) <= dayTolerance && !closed
}

// missing counts the lack of any marker although the node had a position to show.
func (o *dayOracle) missing(m *dayMarker, grace time.Duration) string {
	if m == nil {
		if all := o.witnesses(grace, 100); len(all) > 0 {
			return "the node had " + all[0].String()
		}
	}
	return ""
}

// offline counts a marker that is not live while a carried device keeps to its reporting interval.
func (o *dayOracle) offline(m *dayMarker) string {
	if m.live() {
		return ""
	}
	for _, r := range o.witnesses(dayGrace, 10_000) {
		d, age := r.device, o.now-r.made
		if d.tracker && age <= 15*time.Minute+dayGrace || d.hasSocket() && d.opened <= r.received && age <= 3*time.Minute+dayGrace {
			return "the node had " + r.String()
		}
	}
	return ""
}

// backwards counts a visible move to a fix that was last reported before the previous one was taken.
// Withdrawing a stray fix, or that of a device that was left behind, is a correction.
func (o *dayOracle) backwards(from, to *dayFix) string {
	if from == nil || from.stray || from.at.to(to.at) <= 100 || to.claimed() >= min(from.taken, o.lastWithAnn(from)) {
		return ""
	}
	return fmt.Sprintf("it replaces %s#%d of %s", from.device.name, from.seq, dayClock(from.taken))
}

// tooNew counts a marker whose time or live state is supported by no report from that spot.
func (o *dayOracle) tooNew(m *dayMarker) string {
	if m == nil || m.fix == nil {
		return ""
	}
	since := m.dated
	if m.live() {
		lasts := 10 * time.Minute // as docs/phones.md promises
		if slices.ContainsFunc(o.devices, func(d *dayDevice) bool { return d.tracker }) {
			lasts = time.Hour
		}
		since = max(since, o.now-lasts)
	}
	for _, r := range slices.Backward(o.sent) {
		if r.made >= since-time.Minute && r.agrees(m.fix) {
			return ""
		}
	}
	return "it was last reported at " + dayClock(m.fix.claimed())
}

// restricted counts a marker that is more precise than the share was at every report of its fix.
func (o *dayOracle) restricted(m *dayMarker) string {
	excepted := m.State == "sos" && o.share(o.now) != noPosition // see docs/privacy.md
	if m.fix == nil {
		if slices.ContainsFunc(o.sent, func(r dayReport) bool {
			return r.at.to(m.at) < cellTolerance && (excepted || o.share(r.made) != noPosition)
		}) {
			return ""
		}
		return "no shared fix is near that cell"
	}
	if excepted && o.share(o.now) == thePoint && o.current(m.fix) {
		o.revealed[m.fix] = true
	}
	if excepted && o.revealed[m.fix] || slices.ContainsFunc(m.fix.claims, func(t time.Duration) bool { return o.share(t) == thePoint }) {
		return ""
	}
	return "it was reported only during a restriction"
}

// current reports whether, before this step, no device that was with ann had contradicted f.
func (o *dayOracle) current(f *dayFix) bool {
	return !slices.ContainsFunc(o.newest(dayStep, 10_000), func(r dayReport) bool {
		return !r.stray && !f.stray && o.lastWithAnn(r.dayFix) > f.claimed()+time.Minute && !r.agrees(f)
	})
}

// differs reports whether a friend would notice the difference between two markers.
func (m *dayMarker) differs(from *dayMarker) bool {
	if m == nil || from == nil {
		return m != from
	}
	return m.live() != from.live() || m.at.to(from.at) > dayTolerance
}
