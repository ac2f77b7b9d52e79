package position

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// offer lets d lead if a rule says so.
func (t *turn) offer(d device, s *step) {
	switch l := t.leader(); {
	case l.none():
		t.promote(d, l)
	case l != d:
		t.challenge(t.contest(d, s))
	}
	if !d.Is(leading) {
		return
	}
	if withUser := s.moved || t.wanted(d); withUser {
		d.Mark(behind, false)
	}
	if t.wanted(d) && !d.Is(chosen) {
		d.Mark(chosen, true)
		d.since, t.change.Save = d.vouched, t.more != nil
	}
	d.requested = 0
	if t.more != nil {
		t.passGuide(d, s)
	}
}

// challenge carries out the decision of the rules.
func (t *turn) challenge(c contest) {
	d := c.challenger
	wasBehind := d.Is(behind)
	switch {
	case c.rejoins():
		d.Mark(behind, false)
	case c.stayedBehind():
		d.Mark(behind, true)
	}
	if d.Is(behind) != wasBehind {
		t.change.Save = true
	}
	d.decidedBy = decide(c)
	if d.decidedBy.result == challengerLeads {
		// Replacing an absent leader does not show that the user carries the device.
		staysBehind := d.Is(behind) && d.decidedBy.scope == sameSpot
		if c.departsCoarsely() { // its next precise fix would take the lead back
			c.leader.Mark(behind, true)
		}
		inheritDeparture(c)
		t.promote(d, c.leader)
		d.Mark(behind, staysBehind)
	}
}

// Closed follows the end of a connection.
func (s *Set) Closed(c *Context) Change {
	t := turn{Set: s, Context: *c}
	if l := s.Leader(); l != nil && l.Is(closed) && s.Contested() && c.Position != nil {
		t.reconsider()
		t.settle()
	}
	return t.change
}

// reconsider offers the moves again that the leader has not answered, since a device may not report for long.
func (t *turn) reconsider() {
	for i := range t.All() {
		d, l := t.at(i), t.leader()
		if d == l || !d.known() {
			continue
		}
		// Any other fix tells nothing new, and may be from a restriction.
		moved := d.leaving != 0 || d.lastMoved() > l.vouched
		if unanswered := d.last > l.vouched; unanswered && moved {
			t.offer(d, &step{from: d.anchorSpot(), away: d.leaving != 0, departed: d.departed})
		}
	}
}

// inheritDeparture keeps the order of departures when the challenger takes the lead. Otherwise a device
// that the old leader has left behind could win against the new one.
func inheritDeparture(c contest) {
	d, departure := c.challenger, c.leader.departure()
	switch setsOut := c.setsOut(); {
	case setsOut && c.moved:
		d.departed = max(d.departed, departure+1)
	case setsOut: // if the fix proves to be a stray one, the device falls back to just before the old leader
		d.leaving = max(d.leaving, departure+1)
		d.departed = max(d.departed, departure-1)
	case c.together() || c.continuesJourney():
		d.departed = max(d.departed, departure-1)
	}
}

// promote makes d the leader in place of l, which may be none.
func (t *turn) promote(d, l device) {
	if !l.none() {
		// Places keep following the old leader until passGuide has a reason to change that.
		l.Mark(guiding, t.index(guiding) < 0 && !l.onlyCoarse())
		l.Mark(leading|shown|chosen, false)
		l.decidedBy = nil
		t.keepOrder(d, l)
	}
	d.Mark(guiding|behind, false)
	d.Mark(leading, true)
	t.change.Save = true
}

// keepOrder gives the fix of a new leader the time of its last still, if the fix is older than the position.
// Clients and the store order positions by their time, and would ignore it otherwise.
func (t *turn) keepOrder(d, l device) {
	olderThanPosition := t.Position != nil && d.fix.TS < t.Position.TS
	if d.fix.TS >= l.taken() && !olderThanPosition {
		return
	}
	d.fix.TS = max(d.fix.TS, d.vouched)
	if withinRounding := l.taken() <= d.fix.TS+rounding; withinRounding {
		d.fix.TS = max(d.fix.TS, l.taken())
	}
}

// passGuide lets places follow the leader once it has moved, so that a look at the map on a laptop causes no arrival.
func (t *turn) passGuide(d device, s *step) {
	g := t.at(t.index(guiding))
	if g.none() {
		return
	}
	wasBeside := together(d.where(), g.where()) || together(s.from, g.where())
	guideWasAPage := g.Is(closed) && !g.Is(carried)
	// The guide no longer reports, and the leader was with it or has moved since.
	succeeds := t.absent(g) && (s.moved || wasBeside && (d.Is(carried) || guideWasAPage))
	departedLast := d.Is(carried) && d.departed > g.departed
	if succeeds || departedLast || d.byHand() {
		g.Mark(guiding, false)
		t.change.Save = true
	}
}

// BesideGuide reports whether the device that places follow is at a point.
func (s *Set) BesideGuide(at geo.Point) bool {
	h := s.stored(s.Guide())
	return h == nil || s.Guide().Is(leading) || geo.Distance(h.precise.at, at) <= oneSpot
}

// Request notes that the user is at a device. During an SOS, only another SOS counts.
func (s *Set) Request(c *Context, id model.DeviceID, sos bool) Change {
	if c.SOS && !sos {
		return Change{}
	}
	i, t := s.add(c, id), turn{Set: s, Context: *c}
	t.begin()
	d := t.at(i)
	d.requested, d.sos = c.Now, sos
	switch {
	case t.fulfilsRequest(d):
		t.offer(d, &step{departed: d.departed})
	case sos:
		t.SOS = true
		t.reconsider()
	}
	t.settle()
	return t.change
}

// fulfilsRequest reports whether d can lead without another report.
func (t *turn) fulfilsRequest(d device) bool {
	if !d.known() {
		return false
	}
	if d.Is(leading) || t.leader().none() {
		return true
	}
	c := t.contest(d, &step{})
	return c.fulfilsLeadRequest() || c.fulfilsSOS()
}

// RestoreSOS is Request for an SOS that a device sent at an earlier time, perhaps to another session.
func (s *Set) RestoreSOS(c *Context, id model.DeviceID, requested presence.Millis) Change {
	if c.Now-requested >= c.StaleAfter {
		return Change{}
	}
	// The sender leads only until another device moves. An earlier session may have seen both.
	if l := s.Leader(); l != nil && l.ID != id && (device{Device: l}).arrival() > requested {
		return Change{}
	}
	i, t := s.add(c, id), turn{Set: s, Context: *c}
	t.begin()
	d := t.at(i)
	d.requested, d.sos = requested, true
	// Only a fix counts, because it is not known whether the device's stills came from a socket.
	current := d.known() && !t.stale(d) && d.last >= t.leader().taken()
	if current || d.known() && d.Is(leading) {
		t.offer(d, &step{departed: d.departed})
	} else {
		t.reconsider()
	}
	t.settle()
	return t.change
}
