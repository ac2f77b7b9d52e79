package scenarios

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// dayClient decides when a device measures, reports and connects.
type dayClient struct {
	*dayDevice
	plan *dayPlan
	seed uint64
	act  func(*dayClient)

	speeds bool          // its fixes have a speed
	stride float64       // OwnTracks reports after so many metres…
	pause  time.Duration // …and at most this often

	from               spot // where it really was at its last fix
	fixed, said, moved time.Duration
	visit              dayVisit
	locating           bool // the page waits for the first fix of a visit
}

// newDayClients returns the clients of a plan. The last one on the phone sends the SOS calls.
func newDayClients(w *dayWorld, p *dayPlan) (all []*dayClient, sender *dayClient) {
	add := func(present bool, name string, hardware dayHardware, tracker bool, act func(*dayClient)) {
		if !present {
			return
		}
		c := &dayClient{dayDevice: w.device(name, hardware, tracker), plan: p, seed: p.rng.Uint64(), act: act}
		c.speeds, c.stride, c.pause = hardware != onLaptop && p.chance(0.6), 500, 5*time.Minute
		if p.chance(0.5) {
			c.stride, c.pause = 150, time.Minute
		}
		if all = append(all, c); hardware == onPhone {
			sender = c
		}
	}
	tracker := p.chance(0.6)
	add(p.app, "app", onPhone, true, (*dayClient).runTracker)
	add(p.sdk, "sdk", onPhone, false, (*dayClient).runSDK)
	add(p.page, "page", onPhone, false, (*dayClient).runPage)
	add(p.tablet && tracker, "tablet", onTablet, true, (*dayClient).runTracker)
	add(p.tablet && !tracker, "tablet", onTablet, false, (*dayClient).runSDK)
	add(p.laptop, "desk", onLaptop, false, (*dayClient).runPage)
	add(len(p.borrowings) > 0, "loan", onBorrowed, false, (*dayClient).runBorrowed)
	p.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all, sender
}

// dice depends only on the client and the time, so a restart does not change the rest of the day.
func (c *dayClient) dice(purpose uint64) *rand.Rand {
	return rand.New(rand.NewPCG(c.seed+purpose, uint64(c.w.now)))
}

func (c *dayClient) here() spot { return c.plan.at(c.w.now).at[c.hardware] }

func (c *dayClient) speed() float64 {
	if truth := c.plan.at(c.w.now); truth.carried[c.hardware] {
		return truth.speed
	}
	return 0
}

// online reports whether there is a network. Some tablets have none on the road.
func (c *dayClient) online() bool {
	if c.hardware == onPhone {
		return !c.plan.outages.has(c.w.now)
	}
	cellular := c.seed%2 == 0
	return cellular || c.speed() == 0
}

func (c *dayClient) step() {
	if c.hardware == onPhone && c.plan.dead.has(c.w.now) {
		c.hangUp()
		return
	}
	if !c.online() {
		c.hangUp()
	}
	if c.speed() > 0 {
		c.moved = c.w.now
	}
	if c.act(c); c.running() || c.tracker && c.online() {
		c.flush()
	}
}

func (c *dayClient) measure() {
	rng := c.dice(0)
	f := dayFix{acc: math.Round(5 + 45*rng.Float64()), speed: -1}
	switch n := rng.IntN(100); {
	case n < 5:
		f.acc = math.Round(300 + 2200*rng.Float64())
	case n < 6:
		f.stray = true
	case c.speeds:
		f.speed = c.speed()
	}
	if f.at = c.here().around(rng, 0, f.acc); f.stray {
		f.at = c.here().around(rng, 500, 3000)
	}
	c.take(f)
	c.from, c.fixed, c.said = c.here(), c.w.now, c.w.now
}

// runTracker reports significant moves, and otherwise every 15 minutes, mostly with the same fix.
func (c *dayClient) runTracker() {
	now, gone := c.w.now, c.here().to(c.from)
	switch {
	case c.last == nil, gone >= c.stride && now-c.fixed >= c.pause:
		c.measure()
	case now-c.said < 15*time.Minute:
	case gone > 100 || c.dice(1).IntN(4) == 0:
		c.measure()
	default:
		c.still()
		c.said = now
	}
}

func (c *dayClient) runSDK() {
	if c.hardware == onPhone && c.plan.suspended.has(c.w.now) {
		c.hangUp()
		return
	}
	if !c.open() && c.online() {
		c.connect()
	}
	c.follow()
}

// follow sends fixes until the device has rested for two minutes, and then mostly stills.
func (c *dayClient) follow() {
	now := c.w.now
	switch {
	case c.last == nil:
		c.measure()
	case now-c.fixed < 30*time.Second:
	case now-c.moved < 2*time.Minute, c.here() != c.from, now-c.fixed >= 25*time.Minute,
		(c.last.stray || c.last.acc > 100) && now-c.fixed >= 2*time.Minute:
		c.measure()
	default:
		c.stillIfDue()
	}
}

// stillIfDue follows sdk/js/stills.js: the interval grows from 30 seconds to three minutes.
func (c *dayClient) stillIfDue() {
	switch now := c.w.now; {
	case now-c.said >= max(30*time.Second, min(c.said-c.fixed, 3*time.Minute)):
		c.still()
		c.said = now
	case now-c.opened == 30*time.Second:
		c.still()
	}
}

// runPage follows web/src/pin.js.
func (c *dayClient) runPage() {
	now, visits := c.w.now, c.plan.visits[c.hardware]
	i := slices.IndexFunc(visits, func(v dayVisit) bool { return v.has(now) })
	if i < 0 {
		if now >= c.visit.to+c.visit.lingers {
			c.hangUp()
		}
		return
	}
	if visits[i] != c.visit {
		if c.visit, c.locating = visits[i], true; c.visit.reloads {
			c.hangUp()
			c.last = nil
		}
	}
	if !c.open() && c.online() {
		if c.connect(); !c.locating && c.here().to(c.last.at) <= 50 && c.last.acc <= 50 {
			c.take(*c.last) // the page measures again after a reconnect
		}
		if c.flush(); c.visit.chooses && now == c.visit.from {
			c.lead()
		}
	}
	switch {
	case !c.locating:
		c.follow()
	case now >= c.visit.from+c.visit.firstFix && !c.plan.callBegins(now): // an SOS does not wait for its fix
		c.locate()
	case c.last != nil && now-c.said < time.Hour && now-c.opened >= 30*time.Second:
		c.stillIfDue() // a resumed page vouches for its old fix, wherever it is by now
	}
}

// runBorrowed is a page that ann opens for an SOS. callForHelp presses the button.
func (c *dayClient) runBorrowed() {
	now := c.w.now
	b := c.plan.borrowingAt(now)
	if b == nil {
		c.hangUp()
		return
	}
	if now == b.from {
		c.last, c.remote.blocked = nil, b.blocked
		c.connect()
	}
	if now >= b.from+b.firstFix {
		c.follow()
	}
}

// locate sends the first fix of a visit. A page that was just loaded leads if no other device is live.
func (c *dayClient) locate() {
	c.measure()
	if c.locating = false; !c.open() {
		return
	}
	c.read()
	self := c.self
	if c.flush(); c.visit.reloads && (self == nil || self.Until <= c.w.tw.now.now().UnixMilli() && !self.ThisDevice) {
		c.lead()
	}
}

// locateForSOS sends the fix that the page asks for with an SOS, unless the browser is slow.
func (c *dayClient) locateForSOS() {
	switch {
	case !c.visit.has(c.w.now) || c.visit.firstFix > 0:
	case c.locating:
		c.locate()
	default:
		c.measure()
		c.flush()
	}
}
