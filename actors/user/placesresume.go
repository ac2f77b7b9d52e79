package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/presence"
)

// During a restriction, the side of a place and its timer follow fixes that some friends may not see.
// Whether and when those friends hear of a later crossing must not depend on that state (U26). The first
// decisive fix after the restriction therefore sets the side without a timer, and a crossing that it
// causes reaches only the friends who could see the earlier side.

// restsOnWithheld reports whether the side of a place may have been decided by a withheld fix.
func (t *placeTurn) restsOnWithheld(f *presence.Fence) bool {
	end := t.lifted().lastEndForFriends()
	if f.Side == presence.UnknownSide { // the same fix, taken elsewhere, would have decided it
		return f.SeenTS != 0 && f.SeenTS < end
	}
	// Assumed says that the position was still shown after the last change of shares.
	return !f.Assumed && max(f.TS, f.Last) < end
}

// placeRestsOnWithheld reports whether restsOnWithheld is true of any place.
func (t *turn) placeRestsOnWithheld() bool {
	p := placeTurn{turn: t, alerts: t.watching()}
	return p.alerts != nil && slices.ContainsFunc(p.Fences, func(f presence.Fence) bool { return p.restsOnWithheld(&f) })
}

// precedesResumedSide reports whether a fix is from a restriction after which a side has been decided, perhaps
// by an earlier session. That side ignores the fix and is not resumed again, so its next wait must not depend on the fix.
func (t *placeTurn) precedesResumedSide(fix *presence.Fix) bool {
	end := t.lifted().lastEndForFriends()
	if fix.TS >= end {
		return false
	}
	return slices.ContainsFunc(t.Fences, func(f presence.Fence) bool { return f.TS >= end })
}

// resumes reports whether a fix decides the side of such a place, whichever side it has now.
func (t *placeTurn) resumes(f *presence.Fence, fix *presence.Fix, region presence.Region) bool {
	if !t.restsOnWithheld(f) || fix.TS < t.lifted().lastEndForFriends() {
		return false
	}
	inside, outside := *f, *f
	inside.Side, outside.Side = presence.Inside, presence.Outside
	side := t.verdict(&inside, fix, region)
	return side != presence.UnknownSide && side == t.verdict(&outside, fix, region)
}

// resumePlaces sets the sides that a fix decides after a restriction, and returns their places.
func (t *placeTurn) resumePlaces(fix *presence.Fix, region presence.Region) (resumed []*presence.Fence) {
	for i := range t.Fences {
		f := &t.Fences[i]
		if !t.resumes(f, fix, region) {
			continue
		}
		resumed = append(resumed, f)
		f.SeenAt = fix.At          // from which Cross takes a first side
		f.Last = max(f.Last, f.TS) // a stored side has only TS, and the crossing must say how old that side is
		if t.verdict(f, fix, region) == f.Side {
			f.Pending, f.Due = 0, 0
		} else if f.Pending == 0 || endless(f) {
			f.Pending = fix.TS
		}
	}
	t.expire(func(f *presence.Fence) bool { return t.resumes(f, fix, region) })
	for _, f := range resumed {
		f.Last = fix.TS
	}
	return resumed
}

// withdrawAssumptions takes back what noteShown has assumed of a position that turns out to be withheld,
// or that a withheld fix follows. The first fix after the restriction then resumes every side.
func (t *placeTurn) withdrawAssumptions() {
	end := t.lifted().lastEndForFriends()
	for i := range t.Fences {
		f := &t.Fences[i]
		if f.Assumed {
			f.Shares, f.Assumed = f.Reported, false
		}
		// save has dated the side after the restriction, although places have followed no fix from then.
		if datedAhead := max(f.TS, t.Stop.Last) < end && end <= f.Last; datedAhead {
			f.Last, f.Saved = max(f.TS, t.Stop.Last), f.Shares
			t.storeWithheld(f)
		}
	}
}

// storeWithheld sets the stored side back to the time and the shares of f.
func (t *placeTurn) storeWithheld(f *presence.Fence) {
	t.observeAt(&presence.Observation{
		Kind: presence.PlaceAlert, Place: f.ID, Rev: f.Rev, TS: f.Last, Shares: f.Shares, Stays: true, Quiet: true,
	}, f)
}

// observeCrossing records a crossing. An arrival at the present position is dated by the present shares.
// The store excludes the restricted friends. The side keeps its earlier shares.
func (t *placeTurn) observeCrossing(o *presence.Observation, f *presence.Fence) {
	atPosition := !t.late && t.position != nil && o.TS == t.position.TS
	if mayBeWithheld := o.TS < t.lifted().lastEndForFriends(); !o.On || !atPosition || !mayBeWithheld {
		t.observeAt(o, f)
		return
	}
	o.Shares = t.shareRev()
	t.observeAt(o, f)
	t.storeWithheld(f)
}

// followRetaken follows the position if a still has taken it again after a restriction.
func (t *placeTurn) followRetaken() {
	end := t.lifted().lastEndForFriends()
	if retaken := t.Stop.Last < end && end <= t.position.TS; retaken && len(t.unordered) == 0 {
		t.follow(new(position.FixOf(t.position)), presence.NoRegion)
	}
}
