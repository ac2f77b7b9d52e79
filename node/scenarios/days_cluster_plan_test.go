package scenarios

import (
	"slices"
	"time"
)

// dayIncident is a fault in a day on a cluster. Most have an SOS or a hide next to them.
type dayIncident struct {
	plannedFault
	at    time.Duration
	first bool          // in its step, the fault precedes the choice
	gap   time.Duration // between the two
}

// dayBorrowing is the use of a borrowed browser, which begins with an SOS.
type dayBorrowing struct {
	daySpan
	blocked  bool // its network forbids sockets
	firstFix time.Duration
}

func (p *dayPlan) borrowingAt(t time.Duration) *dayBorrowing {
	if i := slices.IndexFunc(p.borrowings, func(b dayBorrowing) bool { return b.has(t) }); i >= 0 {
		return &p.borrowings[i]
	}
	return nil
}

// planIncidents gives each quarter of the day a fault, with an SOS or a hide just before, during or after it.
func (p *dayPlan) planIncidents() {
	p.areaFriend = p.chance(0.67)
	const part = dayLength / 4
	for start := time.Duration(0); start < dayLength; start += part {
		chosen := p.drawMoment(daySpan{start + 45*time.Minute, start + part - 20*time.Minute})
		lasts := anyOf(p.rng, 5*time.Second, 12*time.Second, 27*time.Second, 57*time.Second)
		switch {
		case !p.free(chosen): // the fault comes alone
		case p.chance(0.75):
			p.planCall(chosen)
		default:
			p.hides = append(p.hides, daySpan{chosen, chosen + p.minutes(5, 15)})
			lasts = anyOf(p.rng, lasts, 102*time.Second, 102*time.Second) // long enough for a hide to take effect
		}
		steps := lasts.Truncate(dayStep) + dayStep
		p.incidents = append(p.incidents, dayIncident{
			plannedFault: drawFault(p.rng, lasts), at: chosen - anyOf(p.rng, -dayStep, 0, 0, 0, 0, 0, dayStep, steps),
			first: p.chance(0.67), gap: anyOf(p.rng, 0, 10*time.Millisecond, 100*time.Millisecond, 2*time.Second, 2*time.Second),
		})
	}
}

// drawMoment prefers times at which an old position is wrong: on the way, and just after it.
func (p *dayPlan) drawMoment(within daySpan) (t time.Duration) {
	travelling := func() bool { return p.at(t).speed > 0 && p.at(t-2*time.Minute).speed > 0 }
	driving := func() bool { return travelling() && p.at(t).speed > 5 }
	arrived := func() bool { return p.at(t).speed == 0 && p.at(t-5*time.Minute).speed > 0 }
	suits := anyOf(p.rng, driving, driving, travelling, arrived, arrived)
	for range 400 {
		if t = p.minutes(within.from.Minutes(), within.to.Minutes()); suits() && p.free(t) {
			break
		}
	}
	return t
}

// free reports whether ann has a working phone with her, and no other SOS or hide is near.
func (p *dayPlan) free(t time.Duration) bool {
	for near := t - 2*time.Minute; near < t+18*time.Minute; near += dayStep {
		if p.calls.has(near) || p.hides.has(near) {
			return false
		}
	}
	return p.at(t).carried[onPhone] && !p.outages.has(t) && !p.dead.has(t)
}

func (p *dayPlan) planCall(from time.Duration) {
	call := daySpan{from, from + p.minutes(4, 12)}
	if p.calls = append(p.calls, call); p.chance(0.55) {
		return
	}
	p.borrowings = append(p.borrowings, dayBorrowing{
		daySpan: daySpan{from, from + anyOf(p.rng, time.Minute, call.to-from)}, blocked: p.chance(0.67), firstFix: anyOf(p.rng, 0, dayStep),
	})
	if p.chance(0.67) { // she borrows it because her battery is empty
		p.dead = append(p.dead, daySpan{from - p.minutes(12, 40), call.to + dayStep})
	}
}
