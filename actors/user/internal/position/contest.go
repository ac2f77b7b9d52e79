package position

import (
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

const (
	// oneSpot is the distance in metres within which two devices agree.
	oneSpot = 250
	// unreported is the distance in metres that an app may travel while it repeats its last fix.
	unreported = 700
	// lag is the silence after which the leader may have missed a move that another device reports.
	lag = presence.Millis(50_000)
	// rounding is by how much a time may be early, because many apps send whole seconds.
	rounding = presence.Millis(999)
	// stationary is the time at one spot after which a device is unlikely to be a phone.
	stationary = presence.Millis(24 * 3_600_000)
)

// contest is the report of a device that does not lead. Its methods are the conditions of the rules.
type contest struct {
	Context
	step               // of the challenger
	challenger, leader device
	tooLate            bool // the challenger's sighting is late, and can never be shown
}

// contest compares d with the leader, which must be another device.
func (t *turn) contest(d device, s *step) contest {
	// The rules are function values, so their arguments escape to the heap. Taking both
	// devices from the expansion keeps the turn on the stack.
	x := t.more
	i, l := slices.IndexFunc(x.devices, func(e Device) bool { return e.ID == d.ID }), t.index(leading)
	return contest{
		Context: t.Context, step: *s, challenger: x.at(i), leader: x.at(l),
		tooLate: d.Is(late) && t.horizon != 0 && !t.admits(d.vouched),
	}
}

func (c contest) scope() scope {
	switch {
	case c.first:
		return newDevice
	case accompanies(c.challenger, c.leader) && (!c.challenger.Is(behind) || c.leaderEndedHere()):
		return sameSpot
	case c.replacesRoughly():
		return sameSpot
	}
	return elsewhere
}

// roughlyAtLeader reports whether the challenger travels with the user, and its rough fix agrees with the leader.
// Such a fix does not change the challenger's spot, which may be far back on a journey of both devices.
func (c contest) roughlyAtLeader() bool { return roughlyAt(c.challenger, c.leader) }

func roughlyAt(d, leader device) bool {
	hasRoughFix := d.known() && rough(&d.fix)
	// Rough fixes prove no move, so a device may still be on its first journey.
	travels := (d.Is(carried) || d.leaving != 0) && !d.Is(behind)
	return hasRoughFix && travels && together(spotOf(&d.fix), leader.where())
}

// replacesRoughly reports whether the user would soon be offline without the challenger's rough fix.
func (c contest) replacesRoughly() bool {
	if !c.roughlyAtLeader() {
		return false
	}
	// Helpers need the better fix for as long as it lasts.
	if c.SOS {
		return c.stale(c.leader)
	}
	return c.absent(c.leader) || c.leaderExpires()
}

// leaderExpires reports whether the position is about to go stale, despite the challenger's report.
// An app may not report again for a quarter of an hour, so it cannot wait until then.
func (c contest) leaderExpires() bool {
	soon := c.staleAt(c.leader)-c.Now < c.StaleAfter/2
	return soon && !c.agrees(c.challenger, c.leader)
}

// leaderEndedHere reports whether the leader is absent, and was last at the challenger's very spot. The
// challenger then shows nothing new, even if it was left behind, as it may be by a stray fix of the leader.
func (c contest) leaderEndedHere() bool {
	here, l := c.challenger.where(), c.leader
	// A rough fix may have left the leader's spot as it was, although it is the position and far from here.
	fixIsElsewhere := l.known() && here.differs(spotOf(&l.fix))
	return c.absent(l) && !here.differs(l.where()) && !fixIsElsewhere
}

// together reports whether two spots are known, and close enough to be one.
func together(a, b spot) bool {
	if !a.known() || !b.known() {
		return false
	}
	return geo.Distance(a.at, b.at) <= oneSpot || !a.differs(b)
}

func (c contest) together() bool { return together(c.challenger.where(), c.leader.where()) }

// accompanies reports whether d is where the leader is.
func accompanies(d, leader device) bool {
	// A device that has never moved does not accompany one that has just walked out of the door.
	leftAtTheDoor := !d.Is(carried) && leader.Is(carried) && d.where().differs(leader.where())
	return together(d.where(), leader.where()) && !leftAtTheDoor
}

// leaderUnknown reports whether the leader is from a stored record, and history does not have its fixes.
func (c contest) leaderUnknown() bool { return !c.leader.where().known() }

// absent reports whether no further report of d is expected.
func (c *Context) absent(d device) bool {
	// A position that was set by hand outlasts its page.
	return c.stale(d) || d.Is(closed) && !d.byHand()
}

// wanted reports whether a request of the user waits for d.
func (c *Context) wanted(d device) bool { return d.requested != 0 && c.Now-d.requested < c.StaleAfter }

// taken returns the time of the sighting's fix, by a clock that is not ahead.
func (d device) taken() presence.Millis { return max(d.last, min(d.fix.TS, d.vouched)) }

// onlyCoarse reports whether d has never sent a precise fix.
func (d device) onlyCoarse() bool { return d.anchor.ts == 0 }

// mayHaveStrayedFrom reports whether the device has left a spot, and that move is not proven.
func (d device) mayHaveStrayedFrom(at spot) bool {
	return d.leaving != 0 && together(at, d.anchorSpot())
}

// leaptFar reports whether the unproven move of d is a good fix, far from its anchor and faster than leapSpeed.
func (d device) leaptFar() bool {
	here := d.where()
	limit := max(BeyondStray, leapSpeed*Seconds(d.last-d.leaving))
	return here.accuracy <= roughAccuracy && farther(d.anchor.at, here.at, limit)
}

// arrival returns the time of the fix that has proven the last move of d, or 0.
func (d device) arrival() presence.Millis {
	if d.Is(hasMoved) {
		return d.anchor.ts
	}
	return 0
}

// lastMoved is like arrival, but outlasts a restart, which keeps only the time of departure.
func (d device) lastMoved() presence.Millis { return max(d.arrival(), d.departed) }

// older reports whether the challenger last vouched for its fix before the leader's was taken.
func (c contest) older() bool {
	d := c.challenger
	// A page sends stills without measuring. After a break, they do not vouch for a spot that the user has left.
	resumedPage := d.Conn != 0 && d.since > d.last
	if resumedPage && d.last < c.leader.arrival() && !c.together() {
		return true
	}
	return d.vouched+rounding < c.leader.taken()
}

// requested reports whether the user has asked for the challenger, and its sighting is still live.
// A stale one may be from a restriction, and the request must not reveal it.
func (c contest) requested() bool { return c.wanted(c.challenger) && !c.stale(c.challenger) }

func (c contest) fulfilsLeadRequest() bool { return c.requested() && !c.challenger.sos && !c.older() }

// fulfilsSOS reports whether the challenger has sent an SOS, and has measured no earlier than the leader.
func (c contest) fulfilsSOS() bool {
	d := c.challenger
	measured := d.last
	// A page sends stills without measuring, so the user may have carried it to the leader since its fix.
	if stillsCount := d.Conn == 0 || c.leaderOutOfReach(); stillsCount {
		measured = max(measured, d.vouched)
	}
	return c.requested() && d.sos && measured >= c.leader.taken()
}

// leaderOutOfReach reports whether the leader has never moved, and its fix is farther from the
// challenger's than the user can have travelled between the two.
func (c contest) leaderOutOfReach() bool {
	d, l := c.challenger, c.leader
	if !d.known() || !l.known() {
		return false
	}
	// A rough fix or an unconfirmed jump may be far from where the challenger is.
	if rough(&d.fix) || d.jump != nil {
		return false
	}
	if hasMoved := l.Is(carried) || l.departure() != 0; hasMoved {
		return false
	}
	return farther(d.fix.At, l.fix.At, max(BeyondStray, leapSpeed*Seconds(l.taken()-d.last)))
}

// leftAfterLeaderArrived reports whether the challenger has moved away while the leader stayed where it is.
func (c contest) leftAfterLeaderArrived() bool {
	d, l := c.challenger, c.leader
	movedAway := c.moved && !c.together()
	return movedAway && d.last >= l.since && d.departure() > l.departure()
}

// hasGoodFix reports whether the report has a new fix that is not rough.
func (c contest) hasGoodFix() bool { return c.fixed && !rough(&c.challenger.fix) }

// departedLast reports whether the challenger's last proven move began after every move of the leader.
func (c contest) departedLast() bool { return c.challenger.departed > c.leader.departure() }

// travelsWithUser reports whether the challenger has moved before, and has not been left behind since.
func (c contest) travelsWithUser() bool { return c.challenger.Is(carried) && !c.challenger.Is(behind) }

// setsOut reports whether the challenger has just left the user's spot, and is likely to be carried.
func (c contest) setsOut() bool {
	fromUser := together(c.from, c.leader.where()) || c.leader.mayHaveStrayedFrom(c.from)
	return c.away && fromUser && c.mayBeCarried()
}

// departsCoarsely reports whether the challenger has only coarse fixes, and these show that it has left the leader.
func (c contest) departsCoarsely() bool {
	d, l := c.challenger, c.leader
	if !c.fixed || !d.onlyCoarse() {
		return false
	}
	// A laptop that is located by its IP address seems to travel too. Any evidence for the leader outweighs that.
	if leaderWithUser := l.Is(carried|chosen) || l.byHand(); leaderWithUser {
		return false
	}
	here := spotOf(&d.fix)
	travelled := d.firstCoarse.apart(here)
	// One fix may be a stray one.
	twiceElsewhere := l.where().apart(here) && l.where().apart(c.prior)
	return travelled && twiceElsewhere
}

// mayBeCarried reports whether a single fix of the challenger is more likely a departure than a stray fix.
func (c contest) mayBeCarried() bool {
	d, l := c.challenger, c.leader
	if d.Is(carried) || !l.Is(carried) || c.distant {
		return true
	}
	// The challenger has never moved, unlike the leader. After a day at one spot, it is no phone.
	if c.Now-d.anchor.ts >= stationary {
		return false
	}
	// An SOS cannot wait for a second fix, and an absent leader will not contradict this one.
	onlyDeviceLeft := c.absent(l) && !d.Is(behind)
	return c.SOS || onlyDeviceLeft
}

func (c contest) continuesJourney() bool { return continuesJourney(c.challenger, c.leader, &c.step) }

// continuesJourney reports whether d may have come to its sighting by way of the leader's: the two
// are no further apart than its last step, or than it has travelled since the leader's fix.
func continuesJourney(d, leader device, s *step) bool {
	if !s.away {
		return false
	}
	stride := geo.Distance(s.from.at, d.fix.At)
	speed := stride / Seconds(d.last-s.from.until)
	travelled := speed * Seconds(min(d.last-leader.precise.until, movingFor))
	gap := geo.Distance(leader.where().at, d.fix.At)
	// The leader's last fix may be a stray one, so the journey may also continue from the spot before it.
	if leader.leaving != 0 && leader.anchorSpot().known() {
		gap = min(gap, geo.Distance(leader.anchor.at, d.fix.At))
	}
	return gap <= max(stride, travelled)+oneSpot
}

// returnsAtNewSpot reports whether the challenger ends a silence at a new spot, after the last report
// of an absent leader. A phone that was switched off may have been with the leader all the time.
func (c contest) returnsAtNewSpot() bool {
	d := c.challenger
	wokeAfterLeader := c.woke && d.last > c.leader.vouched
	if !wokeAfterLeader {
		return false
	}
	if !c.away && !c.mayHaveMovedUnseen() {
		return false
	}
	// A device that has never moved may be a laptop at home with a stray fix. That is accepted only in
	// place of a device that the user has chosen and then closed, and not during an SOS.
	replacesChoice := c.leader.Is(chosen) && !c.SOS
	mayBeWithUser := !d.Is(behind) && (d.Is(carried) || replacesChoice)
	return mayBeWithUser && c.absent(c.leader)
}

// mayHaveMovedUnseen reports whether a carried challenger has a good fix, and no earlier spot to compare it
// with. The spot of a user's only device is not restored when another one begins a session.
func (c contest) mayHaveMovedUnseen() bool {
	if c.from.known() {
		return false
	}
	// Helpers must not be sent elsewhere on an assumption.
	if c.SOS {
		return false
	}
	return c.hasGoodFix() && c.challenger.Is(carried)
}

// leaderLocated returns when the leader last showed that it was not with the challenger.
func (c contest) leaderLocated() presence.Millis {
	l := c.leader
	// A rough fix that agrees with both spots does not tell at which of them the leader is.
	leftSpotUnchanged := l.known() && l.where().at != l.fix.At
	if leftSpotUnchanged && rough(&l.fix) && together(spotOf(&l.fix), c.challenger.where()) {
		return l.where().until
	}
	return l.vouched
}

// leaderLags reports whether the leader may have missed the move that the challenger reports.
func (c contest) leaderLags() bool {
	l := c.leader
	silent := c.absent(l) || c.challenger.vouched-l.vouched >= lag
	return silent || rough(&l.fix) || !c.moving(l)
}

// rejoins reports whether the challenger has moved, and is now nearer to the leader than to its previous spot.
func (c contest) rejoins() bool {
	here := c.challenger.where()
	// The leader's last fix may be a stray one, and a second stray is unlikely to hit the spot before it.
	if c.away && c.leader.mayHaveStrayedFrom(here) {
		return true
	}
	gap, stride := geo.Distance(here.at, c.leader.where().at), geo.Distance(here.at, c.from.at)
	// Nor is a stray fix of a carried device likely to end near a distant leader.
	carriedAway := c.away && c.challenger.Is(carried)
	comesFromAfar := gap < unreported && stride > BeyondStray+gap
	if carriedAway && comesFromAfar {
		return true
	}
	return c.moved && gap < stride
}

// stayedBehind reports whether the user has evidently gone elsewhere without the challenger (P4).
func (c contest) stayedBehind() bool {
	d, l := c.challenger, c.leader
	here, there := d.where(), l.where()
	apart := here.known() && there.known() && !together(here, there)
	leaderLeftLater := !c.first && c.departed < l.departed
	if !apart || !leaderLeftLater {
		return false
	}
	// The challenger may have come along since this report.
	if d.vouched < l.taken() {
		return false
	}
	// It may be coming along now.
	if c.continuesJourney() || c.roughlyAtLeader() {
		return false
	}
	// It may have come along while it was switched off.
	if c.returnsAtNewSpot() {
		return false
	}
	// The leader may be the one that is wrong.
	if l.mayHaveStrayedFrom(here) {
		return false
	}
	if neverMoved := c.departed == 0; neverMoved {
		return true
	}
	// An app that is carried repeats its last fix during a short trip, so its still counts only from afar.
	measuredInPlace := c.hasGoodFix() && !c.away
	return measuredInPlace || geo.Distance(here.at, there.at) > unreported
}
