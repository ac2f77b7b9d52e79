package user

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// One device leads: only its fixes move the user (U17). Reports of the others keep the
// user present. docs/design/position.md gives the reasons for these values.
const (
	leastMove       = 50  // metres
	assumedAccuracy = 15  // metres, of a fix that states none
	noiseMargin     = 100 // metres added to the accuracies, at most
	restingSpeed    = 0.3 // m/s between two fixes
	travelSpeed     = 2   // m/s, as reported by the device
	// movingFor is how long a device counts as moving after a move, at least.
	movingFor = presence.Millis(2 * 60_000)
)

// anchor is the fix from which the movement of a device is measured. It stays put while
// fixes scatter around it, so slow movement adds up and noise does not.
type anchor struct {
	at geo.Point       // zero = not known
	ts presence.Millis // 0 = the device has never sent a precise fix
}

func (a anchor) known() bool { return a.at != geo.Point{} }

// evidence is what a report says in favour of its device.
type evidence struct {
	first     bool            // its first precise fix ever
	moved     bool            // it left its anchor
	byHand    bool            // the user chose the position
	wasMoving bool            // before this report
	previous  presence.Millis // when it reported before
}

// leader returns the leading device, or nil before the first fix.
func (s *State) leader() *device {
	for i := range s.devices() {
		if s.devices()[i].is(leading) {
			return &s.devices()[i]
		}
	}
	return nil
}

// track takes a precise, plausible fix into the anchor of d.
func (d *device) track(fix *presence.Fix) (first, moved bool) {
	first, moved = d.anchor.ts == 0, d.anchor.known() && d.differs(fix)
	if moved || !d.anchor.known() || accuracyOf(fix) < float64(d.accuracy)/2 {
		d.setAnchor(fix)
		d.mark(hasMoved, moved)
	}
	return first, moved
}

func (d *device) setAnchor(fix *presence.Fix) {
	d.anchor, d.accuracy = anchor{at: fix.At, ts: fix.TS}, 0
	if fix.Accuracy > 0 {
		d.accuracy = uint16(min(max(fix.Accuracy, 1), presence.CoarseAccuracy))
	}
}

// anchorFix returns what is kept of the fix at the anchor.
func (d *device) anchorFix() *presence.Fix {
	unset := presence.Unset()
	return &presence.Fix{
		At: d.anchor.at, TS: d.anchor.ts, Accuracy: float32(d.accuracy), Mock: d.is(mocked),
		Altitude: unset, Speed: unset, Heading: unset, Battery: unset,
	}
}

// differs reports whether noise cannot explain the distance between fix and the anchor.
func (d *device) differs(fix *presence.Fix) bool {
	if byHand(fix) {
		return fix.At != d.anchor.at
	}
	both := accuracyOf(fix) + accuracyOf(&presence.Fix{Accuracy: float32(d.accuracy)})
	return geo.Distance(d.anchor.at, fix.At) > max(leastMove, both+min(both, noiseMargin))
}

func accuracyOf(fix *presence.Fix) float64 {
	if fix.Accuracy > 0 {
		return float64(fix.Accuracy)
	}
	return assumedAccuracy
}

// byHand reports whether fix was chosen rather than measured, and so has no error.
func byHand(fix *presence.Fix) bool { return fix.Mock && !(fix.Accuracy > 0) }

func (d *device) byHand() bool { return d.is(mocked) && d.accuracy == 0 }

// moving reports whether d has moved recently. The window grows with its interval.
func (t *turn) moving(d *device) bool {
	window := max(movingFor, presence.Millis(d.pause)*3/2)
	if d.is(leading) && t.now-d.heard < window && !t.still && t.position != nil && t.position.Speed >= travelSpeed {
		return true
	}
	return d.is(hasMoved) && t.now-d.anchor.ts < window
}

func (t *turn) stale(d *device) bool {
	return t.now >= presence.StaleAt(d.heard, millis(t.cfg.StaleAfter), presence.Lasts(presence.Millis(d.every)))
}

// yields reports whether leader gives way to another device that has just sent a fix.
func (t *turn) yields(leader *device, e evidence) bool {
	switch {
	case leader == nil, t.stale(leader), !t.precise():
		return true
	case !e.first && !e.moved:
		return false
	case e.byHand, !t.moving(leader):
		return true
	case e.first:
		return false
	}
	// Both have moved. Two moving devices must not alternate, so the leader stays for as
	// long as it keeps reporting movement.
	overdue := t.now-leader.heard > presence.Millis(leader.pause)*3/2
	return leader.is(halted) || leader.heard < e.previous && (!e.wasMoving || overdue)
}

// promote makes d the leading device.
func (t *turn) promote(d *device) {
	if old := t.leader(); old != nil {
		old.mark(leading, false)
	}
	d.mark(leading, true)
	t.dropHeld()
	t.leadChanged = true
}

// weigh decides what the newest fix of d does. previous is when d reported before, and
// since is the time between its last two fixes. It reports whether d leads, and whether
// the fix is an impossible jump.
func (t *turn) weigh(d *device, fix *presence.Fix, previous, since presence.Millis) (leads, jumps bool) {
	e := evidence{previous: previous, byHand: byHand(fix), wasMoving: t.moving(d)}
	if !fix.Coarse() {
		jumps = t.jumps(d, fix, since)
		if !jumps {
			e.first, e.moved = d.track(fix)
		}
	}
	d.mark(mocked, fix.Mock)
	t.leadChanged = t.leadChanged || e.first
	if !d.is(leading) && t.yields(t.leader(), e) {
		t.promote(d)
	}
	return d.is(leading), jumps
}

// restOn handles a report of d that brings no new position.
func (t *turn) restOn(d *device) {
	d.mark(halted, true)
	switch leader := t.leader(); {
	case d == leader:
		t.rest()
		t.confirmByRest(d)
	case leader == nil, d.last == 0: // it has no position that could contradict the user's
		t.rest()
	case !t.stale(leader):
		t.stayPresent()
	case d.anchor.known():
		t.promote(d)
		d.jump = nil
		t.heard, t.still = t.now, true
		t.take(d.anchorFix(), 0)
	}
}
