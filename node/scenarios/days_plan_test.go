package scenarios

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	dayLength = 12 * time.Hour
	dayStep   = 15 * time.Second
)

// daySpan is an interval. All times of a day count from its start, and all spots from ann's home.
type daySpan struct{ from, to time.Duration }

func (s daySpan) has(t time.Duration) bool { return s.from <= t && t < s.to }

type daySpans []daySpan

func (s daySpans) has(t time.Duration) bool {
	return slices.ContainsFunc(s, func(s daySpan) bool { return s.has(t) })
}

// dayHardware is what a client runs on. The node cannot tell which clients share a phone.
type dayHardware int

const (
	onPhone dayHardware = iota
	onTablet
	onLaptop
	onBorrowed // a browser that is always at hand, and that she uses only for an SOS in a cluster
	allHardware
)

// dayTruth is where ann and her hardware really are during one step.
type dayTruth struct {
	ann     spot
	speed   float64
	at      [allHardware]spot // by dayHardware
	carried [allHardware]bool // she takes it along on the current outing
}

// dayVisit is one use of the map page.
type dayVisit struct {
	daySpan
	firstFix time.Duration // how long the browser needs for it
	lingers  time.Duration // how long the socket stays open after the screen is locked
	reloads  bool          // the page has forgotten its last fix
	chooses  bool          // she presses "Use my location"
}

// dayPlan is everything that happens in a day. It does not depend on the node's answers.
type dayPlan struct {
	rng   *rand.Rand
	truth []dayTruth // by step

	app, sdk, page, tablet, laptop bool
	visits                         [allHardware][]dayVisit // by dayHardware

	outages, dead, suspended daySpans // of the phone; only the SDK's application is suspended
	hides, areas, calls      daySpans
	restarts                 []time.Duration
	crash                    time.Duration // one of restarts

	// The rest is for a cluster.

	incidents  []dayIncident
	borrowings []dayBorrowing
	areaFriend bool // ann's share with ada is area
}

func planDay(seed uint64, clustered bool) *dayPlan {
	p := &dayPlan{rng: rand.New(rand.NewPCG(seed, 91))}
	p.app = p.chance(0.75)
	p.sdk = !p.app
	if p.chance(0.8) {
		p.sdk, p.page, p.tablet, p.laptop = p.sdk || p.chance(0.25), p.chance(0.9), p.chance(0.4), p.chance(0.3)
	}
	p.planOutings()
	p.outages, p.dead, p.suspended = p.spans(3, 0.25, 3, 60), p.spans(1, 0.15, 30, 180), p.spans(3, 0.3, 5, 90)
	if len(p.outages) > 0 && p.chance(0.2) { // the battery dies just after the backlog is sent
		end := p.outages[0].to + dayStep
		p.dead = daySpans{{end, end + p.minutes(30, 120)}}
	}
	p.hides, p.areas, p.calls = p.spans(2, 0.2, 5, 60), p.spans(1, 0.25, 15, 90), p.spans(2, 0.4, 5, 30)
	p.calls = slices.DeleteFunc(p.calls, func(s daySpan) bool {
		return p.outages.has(s.from) || p.dead.has(s.from) || !p.at(s.from).carried[onPhone]
	})
	if clustered {
		p.planIncidents()
	}
	p.planVisits()
	for _, s := range p.spans(3, 1, 5, 5) {
		p.restarts = append(p.restarts, s.from)
	}
	p.crash = p.restarts[p.rng.IntN(3)]
	return p
}

func (p *dayPlan) chance(of float64) bool { return p.rng.Float64() < of }

func (p *dayPlan) minutes(least, most float64) time.Duration {
	return time.Duration((least + (most-least)*p.rng.Float64()) * float64(time.Minute)).Truncate(dayStep)
}

// spans divides the day into n parts, each of which may get one span of so many minutes.
func (p *dayPlan) spans(n int, chance, least, most float64) (all daySpans) {
	part := dayLength / time.Duration(n)
	for start := time.Duration(0); start < dayLength; start += part {
		if p.chance(chance) {
			from := start + p.minutes(10, part.Minutes()-most)
			all = append(all, daySpan{from, from + p.minutes(least, most)})
		}
	}
	return all
}

func (p *dayPlan) at(t time.Duration) dayTruth { return p.truth[t/dayStep] }

func (p *dayPlan) share(t time.Duration) precision {
	switch {
	case p.hides.has(t):
		return noPosition
	case p.areas.has(t):
		return theCell
	}
	return thePoint
}

// around returns a random spot at a distance between least and most.
func (s spot) around(rng *rand.Rand, least, most float64) spot {
	sin, cos := math.Sincos(2 * math.Pi * rng.Float64())
	metres := least + (most-least)*rng.Float64()
	return spot{s.x + metres*sin, s.y + metres*cos}
}

// planOutings takes ann to work and on errands. Each outing begins and ends at home.
func (p *dayPlan) planOutings() {
	var home spot
	work, now := home.around(p.rng, 1500, 12_000), dayTruth{}
	if p.chance(0.5) {
		now.at[onLaptop] = work
	}
	for first := true; p.planned() < dayLength; first = false {
		now.carried = [allHardware]bool{onPhone: true, onBorrowed: true}
		p.stay(&now, p.minutes(12, 90))
		now.carried = [allHardware]bool{onPhone: p.chance(0.93), onTablet: p.chance(0.3), onBorrowed: true}
		if first {
			p.travel(&now, work)
			p.stay(&now, p.minutes(120, 300))
		}
		for range 1 + p.rng.IntN(2) {
			p.travel(&now, now.ann.around(p.rng, 500, 3500))
			p.stay(&now, p.minutes(5, 60))
		}
		p.travel(&now, home)
	}
}

func (p *dayPlan) planned() time.Duration { return time.Duration(len(p.truth)) * dayStep }

func (p *dayPlan) stay(now *dayTruth, span time.Duration) {
	if now.ann == now.at[onLaptop] && p.chance(0.7) {
		from := p.planned() + p.minutes(1, span.Minutes()-1)
		visit := dayVisit{daySpan: daySpan{from, from + p.minutes(5, 120)}, reloads: true, chooses: p.chance(0.4)}
		p.visits[onLaptop] = append(p.visits[onLaptop], visit) // she may leave it open when she goes
	}
	now.speed = 0
	p.truth = append(p.truth, slices.Repeat([]dayTruth{*now}, int(span/dayStep))...)
}

func (p *dayPlan) travel(now *dayTruth, to spot) {
	if now.speed = 1.4; now.ann.to(to) > 1800 {
		now.speed = 8 + 8*p.rng.Float64()
	}
	for now.ann != to {
		left := max(0, 1-now.speed*dayStep.Seconds()/now.ann.to(to))
		now.ann = spot{to.x + (now.ann.x-to.x)*left, to.y + (now.ann.y-to.y)*left}
		for hardware, carried := range now.carried {
			if carried {
				now.at[hardware] = now.ann
			}
		}
		p.truth = append(p.truth, *now)
	}
}

// planVisits opens the page on the phone for each SOS, and now and then for a look.
func (p *dayPlan) planVisits() {
	var spans daySpans
	for _, call := range p.calls {
		spans = append(spans, daySpan{call.from - p.minutes(0, 0.5), call.from + p.minutes(0.25, 4)})
	}
	for _, s := range append(spans, p.spans(12, 0.45, 0.25, 4)...) {
		visit := dayVisit{daySpan: s, lingers: p.minutes(0, 1.5), reloads: p.chance(0.5), chooses: p.chance(0.1)}
		visit.firstFix = []time.Duration{0, 0, 0, dayStep, dayStep, time.Minute, dayLength}[p.rng.IntN(7)]
		if p.at(s.from).carried[onPhone] {
			p.visits[onPhone] = append(p.visits[onPhone], visit)
		}
	}
}

func (p *dayPlan) callBegins(t time.Duration) bool { return p.calls.has(t) && !p.calls.has(t-dayStep) }
