package user_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// twin is the dumb model that a world of users is compared with: everything is
// known at once, and who is near is worked out from nothing but that.
type twin struct {
	cfg     user.Config
	people  []*person
	friends map[[2]presence.UserID]*pair
	rev     uint64                            // the latest that was given to anything
	core    func(presence.UserID) *user.State // for the cell, and for whether a coarse fix is deferred
}

// areaLag is how much longer who has `area` may see somebody who reports no more.
const areaLag = presence.AreaTick + 30_000

// newsLag is how long a change of a share may be on its way to the actor.
const newsLag = 5000

// pair is a friendship, from the smaller to the larger id.
type pair struct {
	friends bool
	rev     uint64
	share   [2]model.Share
}

// person is what the twin knows of one user.
type person struct {
	id     presence.UserID
	public presence.PublicID
	all    model.Share
	allRev uint64
	turned presence.Millis // when they last changed how they share with anybody

	approximate bool // the phone gives only coarse fixes, until it is switched

	ends  []presence.Millis // of all their timed shares
	eased []presence.Millis // when a restriction was lifted or an area share ended, or will be
	fixed presence.Millis   // the time of the last precise fix that was believed at once

	running bool            // an actor exists
	ghost   presence.Millis // when an actor last reported that vanished without a word
	conns   map[model.DeviceID]*client
	radius  float32
	located bool
	at      geo.Point
	coarse  geo.Point       // of an inaccurate fix after at; else zero
	doubt   float64         // the accuracy of coarse
	defers  presence.Millis // until when at may be shown instead of coarse (U7)
	heard   presence.Millis
	back    presence.Millis // when they last reported after they had been stale
	quit    presence.Millis
	last    map[model.DeviceID]presence.Millis
	seq     uint64
	reports map[model.DeviceID]presence.Millis // when each came last
	pause   presence.Millis                    // the longest between two of a device

	held       geo.Point
	heldUntil  presence.Millis
	jumped     bool // no fix has confirmed held
	jumpedAt   presence.Millis
	leapt      bool            // the newest coarse fix may be out of reach from the position before it
	lastCoarse bool            // the newest fix is coarse, so a still says nothing about held
	sure       geo.Point       // the position before the jump
	sureFor    presence.Millis // time between sure and held
	mayBeAt    []geo.Point     // the fixes after at that were held here, but that the actor may have believed at once

	radiusUntil presence.Millis
	failedLoads int // of the list of friends, since the last comparison
}

func (t *twin) pair(a, b presence.UserID) (*pair, int) {
	side := 0
	if a > b {
		a, b, side = b, a, 1
	}
	key := [2]presence.UserID{a, b}
	if t.friends[key] == nil {
		t.friends[key] = &pair{}
	}
	return t.friends[key], side
}

// mode is how a shares with b.
func (t *twin) mode(a, b *person, now presence.Millis) presence.Mode {
	pair, side := t.pair(a.id, b.id)
	if !pair.friends {
		return presence.None
	}
	return model.Tighter(a.all.At(now), pair.share[side].At(now))
}

// unconfirmed reports whether the position of p may be a jump.
func (p *person) unconfirmed() bool { return p.jumped || p.leapt && p.lastCoarse }

// waits reports whether the position may be from before the end of a timed share (U26).
func (p *person) waits(now presence.Millis) bool {
	return slices.ContainsFunc(p.ends, func(end presence.Millis) bool { return p.fixed < end && end <= now })
}

// replaceShare changes one of the shares of p.
func (p *person) replaceShare(share *model.Share, next model.Share, now presence.Millis) {
	eases := func(from, to presence.Mode) bool { return to < from || from == presence.Area && to != from }
	if eases(share.At(now), next.At(now)) {
		p.eased = append(p.eased, now)
	}
	if next.Until != 0 && eases(next.Mode, next.Then) {
		p.eased = append(p.eased, next.Until)
	}
	*share = next
}

// mayBelieveJump reports whether the actor may accept at once a fix that the model holds. Beside an
// area it measures between cells, and after a restriction it does not measure from a fix of that time.
func (t *twin) mayBelieveJump(p *person, now presence.Millis) bool {
	sharesArea := func(other *person) bool {
		pair, side := t.pair(p.id, other.id)
		return pair.share[side].At(now) == presence.Area
	}
	if p.all.At(now) == presence.Area || slices.ContainsFunc(t.people, sharesArea) {
		return true
	}
	return slices.ContainsFunc(p.eased, func(at presence.Millis) bool { return at <= now && p.fixed <= at+newsLag })
}

// started begins a session.
func (p *person) started(cfg *user.Config) {
	if p.running {
		return
	}
	*p = person{
		id: p.id, public: p.public, all: p.all, allRev: p.allRev, turned: p.turned, ends: p.ends, eased: p.eased, seq: p.seq, ghost: p.ghost, approximate: p.approximate,
		running: true, radius: cfg.Radius, conns: map[model.DeviceID]*client{}, last: map[model.DeviceID]presence.Millis{}, reports: map[model.DeviceID]presence.Millis{},
	}
}

// pass lets time pass for the model.
func (t *twin) pass(now presence.Millis) {
	for _, p := range t.people {
		if p.running && p.heldUntil != 0 && now >= p.heldUntil && (len(p.conns) > 0 || p.heldUntil < p.quit) {
			p.at, p.coarse, p.heldUntil, p.mayBeAt = p.held, geo.Point{}, 0, nil
		}
		if p.radiusUntil != 0 && now >= p.radiusUntil {
			p.radiusUntil = 0
			t.endRadius(p)
		}
		if p.running && len(p.conns) == 0 && now >= p.quit {
			p.running, p.located = false, false
		}
	}
}

// endRadius replaces a radius that no open connection has requested.
func (t *twin) endRadius(p *person) {
	newest := &client{radius: t.cfg.Radius}
	for _, c := range p.conns {
		if c.radius == p.radius {
			return
		}
		if c.radius != 0 && c.conn > newest.conn {
			newest = c
		}
	}
	p.radius = newest.radius
}

// hear notes a report.
func (t *twin) hear(p *person, now presence.Millis) {
	if p.heard != 0 && now-p.heard >= presence.Millis(t.cfg.StaleAfter.Milliseconds()) {
		p.back = now
	}
	p.heard = now
}

// reported is what a fix does, given that it is the device's newest.
func (t *twin) reported(p *person, at geo.Point, coarse bool, since, taken, now presence.Millis) {
	t.hear(p, now)
	afterCoarse := p.lastCoarse
	if p.lastCoarse = coarse; coarse {
		p.coarse, p.heldUntil = at, 0
		return
	}
	within := func(from geo.Point, speed float64, time presence.Millis) bool {
		return geo.Distance(from, at) <= speed*math.Max(1, float64(time)/1000)
	}
	agrees := p.jumped && (geo.Distance(p.held, at) <= 500 || within(p.held, 3.5*t.cfg.MaxSpeed, since))
	// After a restriction or beside an area, the actor may have believed held at once, and then measures from there.
	leavesHeld := p.jumped && p.turned != 0 && !within(p.held, t.cfg.MaxSpeed, since)
	if !p.jumped {
		p.sure, p.sureFor = p.at, 0
	}
	if p.sureFor += since; afterCoarse {
		p.sureFor = max(p.sureFor, taken-p.fixed)
	}
	if p.jumped = p.located && t.cfg.MaxSpeed > 0 && (leavesHeld || !agrees && !within(p.sure, t.cfg.MaxSpeed, p.sureFor)); p.jumped {
		p.jumpedAt = now
		// With leavesHeld, the model itself is unsure whether this fix confirms the previous one.
		if p.held = at; leavesHeld || t.mayBelieveJump(p, now) {
			p.mayBeAt = append(p.mayBeAt, at)
		}
		if p.heldUntil == 0 {
			p.heldUntil = now + presence.Millis(t.cfg.JumpHold.Milliseconds())
		}
		return
	}
	p.at, p.coarse, p.located, p.heldUntil, p.mayBeAt = at, geo.Point{}, true, 0, nil
}

// believed adopts the actor's precise position if a coarse fix has ended a hold that the actor need not have begun.
func (p *person) believed(at geo.Point) {
	if p.lastCoarse && slices.Contains(p.mayBeAt, at) {
		p.at = at
	}
}

// shown returns p at the position that friends have, with its uncertainty in doubt.
func (t *twin) shown(p *person, now presence.Millis) *person {
	shown := *p
	switch {
	case !p.running || p.coarse == (geo.Point{}):
		shown.doubt = 0
	case p.located && now <= p.defers && !t.core(p.id).Coarse():
		shown.doubt = 0
	default:
		shown.located, shown.at = true, p.coarse
	}
	return &shown
}

// verdict of the twin on one viewer and one friend.
type verdict uint8

const (
	mustNot verdict = iota
	must
	either
)

// verdict takes both people as shown returns them.
func (t *twin) verdict(viewer, friend *person, now presence.Millis) verdict {
	stale := presence.Millis(t.cfg.StaleAfter.Milliseconds())
	lasts := max(stale, model.Lasts(friend.pause)) // at most
	silent, mode := now-friend.heard, t.mode(friend, viewer, now)
	pair, _ := t.pair(viewer.id, friend.id)
	ghost := (!friend.running || !friend.located) && friend.ghost != 0 && now-friend.ghost < max(stale, model.LongestLasts)+areaLag
	switch {
	case !pair.friends,
		t.cfg.Mutual && t.mode(viewer, friend, now) == presence.None,
		!viewer.located:
		return mustNot
	case viewer.waits(now), friend.waits(now):
		return either
	case ghost:
		return either // nobody has told the viewer
	case !friend.running || !friend.located, silent >= lasts && mode == presence.Exact, silent >= lasts+areaLag:
		return mustNot
	case mode == presence.None:
		return either // for a while, as it was with exact or area: see scene.fades
	}
	at, doubt := friend.at, friend.doubt
	if mode == presence.Area {
		var known bool
		if at, known = t.core(friend.id).ToldCell(); !known || silent >= stale || now-friend.back < areaLag {
			return either
		}
		doubt = t.core(friend.id).ToldAccuracy()
	}
	doubt = math.Hypot(viewer.doubt, doubt)
	switch d := geo.Distance(viewer.at, at); {
	case d+doubt <= float64(viewer.radius) && silent < stale:
		return must
	case d > max(float64(model.ExitRadius(viewer.radius)), float64(viewer.radius)+min(doubt, 2000)):
		return mustNot
	}
	return either
}

// hidden is when friend last began to hide from viewer, or something else changed.
func (t *twin) hidden(friend, viewer *person, now presence.Millis) presence.Millis {
	pair, side := t.pair(friend.id, viewer.id)
	since := friend.turned
	for _, until := range []presence.Millis{friend.all.Until, pair.share[side].Until} {
		if until <= now {
			since = max(since, until)
		}
	}
	return since
}

// client is one connection, with the view that it has built from what was pushed.
type client struct {
	conn    model.ConnID
	owner   *person
	radius  float32
	welcome bool
	view    map[presence.PublicID]model.Near
	faults  []string
}

func (c *client) fault(format string, args ...any) {
	c.faults = append(c.faults, fmt.Sprintf(format, args...))
}

// push takes in a change as a client does, and notes whatever is not right (U2).
func (c *client) push(change *model.Change) {
	if !c.welcome {
		c.fault("pushed before the welcome")
	}
	if change.Full {
		c.view = map[presence.PublicID]model.Near{}
	}
	for _, n := range change.Near {
		name := n.Position.User
		_, had := c.view[name]
		switch {
		case name == "":
			c.fault("a friend without a name")
		case !change.Full && had == n.Entered:
			c.fault("%s: entered=%t but had=%t", name, n.Entered, had)
		}
		c.view[name] = n
	}
	for _, g := range change.Gone {
		if _, had := c.view[g.User]; !had {
			c.fault("%s gone(%s) but was not there", g.User, g.Reason)
		}
		delete(c.view, g.User)
	}
}

func TestTwin_AdoptsAHeldFixOnlyBesideAnAreaOrAfterARestriction(t *testing.T) {
	const start, changed, jumped = 100_000, 110_000, 120_000
	none, area := model.Share{Mode: presence.None}, model.Share{Mode: presence.Area}
	for name, c := range map[string]struct {
		earlier, later model.Share // set long before the first fix, and between the fixes
		adopts         bool
	}{
		"exact again":         {},
		"a hide":              {later: none},
		"a hide that ran out": {later: model.Share{Mode: presence.None, Until: jumped - 1}, adopts: true},
		"a running hide":      {later: model.Share{Mode: presence.None, Until: jumped + 1}},
		"a lifted hide":       {earlier: none, adopts: true},
		"an area":             {later: area, adopts: true},
		"an area of long ago": {earlier: model.Share{Mode: presence.Area, Until: start / 2}},
	} {
		p, home := &person{turned: changed, fixed: start}, geo.Point{Lat: 1e7}
		model := &twin{cfg: user.Default(), people: []*person{p}, friends: map[[2]presence.UserID]*pair{}}
		p.replaceShare(&p.all, c.earlier, 1)
		model.reported(p, home, false, 0, start, start)
		p.replaceShare(&p.all, c.later, changed)
		away := geo.Offset(home, 500_000, 0)
		model.reported(p, away, false, jumped-start, jumped, jumped)
		model.reported(p, away, true, 1, jumped+1, jumped+1)
		p.believed(away)
		require.Equal(t, c.adopts, p.at == away, name)
	}
}
