package position

import "github.com/kith-nearby/kith/internal/model"

// A rule is one reason to change the leading device, or to keep it (P3, P4).
type rule struct {
	name    string // as in the manual, the operator's trace and the log of a simulated day
	scope   scope
	result  result
	applies func(contest) bool
}

// scope is the kind of report that a rule is about.
type scope uint8

const (
	anyReport scope = iota
	newDevice       // the challenger's first fix, or its first precise one
	sameSpot        // the challenger is with the leader
	elsewhere       // it is at another spot, or has been left behind
)

type result bool

const (
	leaderStays     result = false
	challengerLeads result = true
)

// noRule is the decision if no rule applies.
var noRule = rule{name: "no-rule", result: leaderStays}

// decide returns the first rule that applies.
func decide(c contest) *rule {
	scope := c.scope()
	for i := range rules {
		r := &rules[i]
		if inScope := r.scope == anyReport || r.scope == scope; inScope && r.applies(c) {
			return r
		}
	}
	return &noRule
}

// rules decide whether the challenger, a device that has just reported, replaces the leader. The first
// rule that applies wins. Each has a story in stories_test.go that fails without it, and a row in
// docs/design/presence.md. Check a change with make bench-days too.
var rules = []rule{
	// A late fix whose audience is not known can never be shown, so its device would block the others.
	{"late-fix", anyReport, leaderStays, func(c contest) bool {
		return c.tooLate
	}},
	// The user has chosen this device. An older fix would move them backwards, so the request waits for a newer one.
	{"lead-request", anyReport, challengerLeads, contest.fulfilsLeadRequest},
	// The user is at the device from which they send an SOS.
	{"sos-request", anyReport, challengerLeads, contest.fulfilsSOS},
	// An older fix would move the user backwards, unless it shows that they have left the leader behind.
	{"older-fix", anyReport, leaderStays, func(c contest) bool {
		return c.older() && !c.leftAfterLeaderArrived()
	}},
	// A jump may be a stray fix. It counts once a second fix confirms it.
	{"unconfirmed-jump", anyReport, leaderStays, func(c contest) bool {
		return c.challenger.jump != nil
	}},
	// A phone with approximate location proves no move, but a tablet at home must not stand in for it.
	{"coarse-departure", anyReport, challengerLeads, contest.departsCoarsely},
	// A browser that is located by its IP address can be kilometres off, even if it has sent an SOS.
	{"coarse-leader", anyReport, challengerLeads, func(c contest) bool {
		return c.leader.onlyCoarse() && !c.challenger.Is(behind)
	}},

	// A position that is set by hand must not lead helpers away from a measured one.
	{"manual-during-sos", anyReport, leaderStays, func(c contest) bool {
		return c.challenger.byHand() && c.SOS
	}},
	// Setting a position by hand is as deliberate as a request.
	{"manual-position", anyReport, challengerLeads, func(c contest) bool {
		return c.challenger.byHand() && (c.first || c.moved)
	}},
	// Repeating that position says nothing about where the user is now.
	{"manual-repeated", anyReport, leaderStays, func(c contest) bool {
		return c.challenger.byHand()
	}},

	// After a restart without history, the leader's spot is not known. An SOS is better without a
	// position than at a device that has never moved.
	{"unknown-during-sos", anyReport, leaderStays, func(c contest) bool {
		neverMoved := !c.challenger.Is(carried)
		return c.SOS && c.leaderUnknown() && neverMoved
	}},
	// Otherwise the user would have no position until the leader reports, which it may never do.
	{"unknown-leader", anyReport, challengerLeads, func(c contest) bool {
		return c.leaderUnknown() && (c.moved || !c.challenger.Is(behind))
	}},

	// A resumed page may vouch for a fix from before the user came to the leader's spot.
	{"new-but-outdated", newDevice, leaderStays, func(c contest) bool {
		return c.challenger.last < c.leader.anchor.ts
	}},
	// Somebody may open the user's laptop at home, to look for them.
	{"new-during-sos", newDevice, leaderStays, func(c contest) bool {
		leaderWithUser := c.leader.Is(chosen) || c.leader.Is(carried)
		return c.SOS && leaderWithUser && !c.together()
	}},
	// A coarse fix is only better than no live position.
	{"new-but-coarse", newDevice, leaderStays, func(c contest) bool {
		return c.challenger.fix.Coarse() && !c.absent(c.leader)
	}},
	// A device that moves is being carried, whereas nothing is known about the new one.
	{"new-while-moving", newDevice, leaderStays, func(c contest) bool {
		return c.moving(c.leader)
	}},
	// The devices agree, and the new one has the newer fix.
	{"new-at-same-spot", newDevice, challengerLeads, contest.together},
	// Nothing shows that the user carries the leader, and they have just used the new device.
	{"leader-never-moved", newDevice, challengerLeads, func(c contest) bool {
		return c.leader.departure() == 0
	}},
	// The user may have replaced their phone.
	{"leader-long-silent", newDevice, challengerLeads, func(c contest) bool {
		return c.Now-c.leader.heard >= model.LongestLasts
	}},
	// The user has just signed in on this device. A tracking app reports whether or not they are near it.
	{"new-sign-in", newDevice, challengerLeads, func(c contest) bool {
		return c.challenger.Conn != 0 && c.leader.Conn == 0
	}},

	// The position must follow a device that still reports.
	{"leader-absent", sameSpot, challengerLeads, func(c contest) bool {
		replacesExpiring := c.leaderExpires() && !rough(&c.challenger.fix)
		return c.absent(c.leader) || replacesExpiring || c.replacesRoughly()
	}},
	// The leader's fix is from a restriction, and another device cannot release it (P5). Friends may see this one.
	{"position-withheld", sameSpot, challengerLeads, func(c contest) bool {
		return c.Restricted && c.challenger.vouched > c.leader.vouched
	}},
	// Of two fixes that agree, the accurate one says more.
	{"more-accurate", sameSpot, challengerLeads, func(c contest) bool {
		return c.hasGoodFix() && rough(&c.leader.fix)
	}},
	// The device that the user has brought along is the likeliest to leave with them. It waits while
	// the leader moves too, or the two would alternate.
	{"arrived-last", sameSpot, challengerLeads, func(c contest) bool {
		choiceHolds := c.leader.Is(chosen) && !c.moved
		if choiceHolds || c.moving(c.leader) {
			return false
		}
		return c.hasGoodFix() && c.departedLast()
	}},

	// An app may report only every few minutes, so a departure counts before a second fix proves it.
	{"sets-out", elsewhere, challengerLeads, func(c contest) bool {
		return c.setsOut() && c.leaderLags()
	}},
	// Two devices on one journey report at different times, and the later fix is further along.
	{"travels-ahead", elsewhere, challengerLeads, func(c contest) bool {
		ahead := c.continuesJourney() || c.challenger.lastMoved() > c.leaderLocated()
		if c.travelsWithUser() && ahead && c.leaderLags() {
			return true
		}
		// A phone that was switched off has reported nothing of the journey but its end.
		return c.returnsAtNewSpot()
	}},
	// Two moving devices would otherwise alternate.
	{"leader-moving", elsewhere, leaderStays, func(c contest) bool {
		return c.moving(c.leader)
	}},
	// Somebody else may have picked up a device that the user has left behind. It counts only if nothing else reports.
	{"behind-during-sos", elsewhere, leaderStays, func(c contest) bool {
		onlyEvidence := c.moved && c.stale(c.leader)
		return c.SOS && c.challenger.Is(behind) && !onlyEvidence
	}},
	// The user's choice outweighs moves from before it. During an SOS, it outlasts a locked screen too.
	{"chosen-leader", elsewhere, leaderStays, func(c contest) bool {
		choiceHolds := c.leader.Is(chosen) && (c.SOS || !c.absent(c.leader))
		movedSince := c.moved || c.challenger.departure() > c.leader.since
		return choiceHolds && !movedSince
	}},
	// Devices do not move by themselves, so the user is with the one that moved last (P4).
	{"departed-last", elsewhere, challengerLeads, func(c contest) bool {
		l := c.leader
		justLocated := l.Is(hasMoved) && c.Now-l.anchor.ts < movingFor
		// A still is weaker evidence than the new spot of a device that is still connected.
		if isStill := !c.fixed; isStill && l.Conn != 0 && justLocated {
			return false
		}
		return c.departedLast()
	}},
	// A move is dated by its start, which may be earlier than the position that was set by hand.
	{"manual-leader", elsewhere, challengerLeads, func(c contest) bool {
		return c.moved && c.leader.byHand()
	}},
	// A tablet at home must not replace a phone whose battery is empty.
	{"left-behind", elsewhere, leaderStays, func(c contest) bool {
		return c.challenger.Is(behind)
	}},
	// The user has closed the page that they chose, and nothing shows that they carry that device.
	{"choice-ended", elsewhere, challengerLeads, func(c contest) bool {
		return c.leader.Is(chosen) && c.absent(c.leader) && c.leader.departure() == 0
	}},
	// The leader took over while the user's usual device was silent, and is now gone itself.
	{"usual-device-returns", elsewhere, challengerLeads, func(c contest) bool {
		d, l := c.challenger, c.leader
		if !d.Is(guiding) || !c.absent(l) {
			return false
		}
		// Nothing shows that the user has carried the leader.
		if c.woke && l.departure() == 0 {
			return true
		}
		// An unconfirmed move of the leader counts only against a device that it is known to have left.
		unconfirmed := l.leaving != 0 && l.departed == 0
		locatedSince := min(d.since, d.anchor.ts) > l.vouched
		return unconfirmed && locatedSince
	}},
	// The leader's last fix may be a stray one that it will never correct, and the challenger is still at its previous spot.
	{"leader-strayed", elsewhere, challengerLeads, func(c contest) bool {
		strayed := c.leader.mayHaveStrayedFrom(c.challenger.where())
		// The user may have left a device that has never moved, but not that fast.
		notLeftThere := c.challenger.Is(carried) || c.leader.leaptFar()
		return strayed && c.absent(c.leader) && notLeftThere
	}},
}

// Rule returns the name of the rule that has let d lead, or that has last refused it. It is "" if d has
// not challenged another device in this session, or not since it lost the lead.
func (s *Set) Rule(d *Device) string {
	if h := s.stored(d); h != nil && h.decidedBy != nil {
		return h.decidedBy.name
	}
	return ""
}
