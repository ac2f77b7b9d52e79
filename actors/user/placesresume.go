package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// During a restriction, the side of a place and its timer follow fixes that some friends may not see.
// Whether and when those friends hear of a later crossing must not depend on that state (U26). The first
// decisive fix after the restriction therefore starts a timer of its own, whichever side the place has. When
// that ends, it sets the side, and a crossing reaches only the friends who could see the earlier side.

// resumption is that timer. It depends only on fixes from after the restriction. A place has at most one.
type resumption struct {
	place model.PlaceID
	rev   uint64
	side  model.Side
	at    geo.Point

	since, last presence.Millis // of the first and the last fix on side
	wait        presence.Millis // from since, by the device's clock
	due         presence.Millis // by the server's clock

	shown  bool           // friends have been shown a fix on side…
	shares model.ShareRev // …under these shares
}

func (r *resumption) isOf(f *model.Fence) bool { return r.place == f.ID && r.rev == f.Rev }

func (a *alerts) resumptionOf(f *model.Fence) *resumption {
	for i := range a.resuming {
		if a.resuming[i].isOf(f) {
			return &a.resuming[i]
		}
	}
	return nil
}

func (a *alerts) cancelResumption(f *model.Fence) {
	a.resuming = slices.DeleteFunc(a.resuming, func(r resumption) bool { return r.isOf(f) })
}

// restsOnWithheld reports whether the side of a place may have been decided by a withheld fix.
func (t *placeTurn) restsOnWithheld(f *model.Fence) bool {
	end := t.lifted().lastEndForFriends()
	if f.Side == model.UnknownSide { // the same fix, taken elsewhere, would have decided it
		return f.SeenTS != 0 && f.SeenTS < end
	}
	// Assumed says that the position was still shown after the last change of shares.
	return !f.Assumed && max(f.TS, f.Last) < end
}

// placeRestsOnWithheld reports whether restsOnWithheld is true of any place.
func (t *turn) placeRestsOnWithheld() bool {
	p := placeTurn{turn: t, alerts: t.watching()}
	return p.alerts != nil && slices.ContainsFunc(p.Fences, func(f model.Fence) bool { return p.restsOnWithheld(&f) })
}

// precedesResumedSide reports whether a fix is from a restriction after which a side has been decided, perhaps
// by an earlier session. That side ignores the fix and is not resumed again, so its next wait must not depend on the fix.
func (t *placeTurn) precedesResumedSide(fix *model.Fix) bool {
	end := t.lifted().lastEndForFriends()
	if fix.TS >= end {
		return false
	}
	return slices.ContainsFunc(t.Fences, func(f model.Fence) bool { return f.TS >= end })
}

// resumes reports whether a fix decides the side of such a place, whichever side it has now.
func (t *placeTurn) resumes(f *model.Fence, fix *model.Fix, region model.Region) bool {
	if !t.restsOnWithheld(f) || fix.TS < t.lifted().lastEndForFriends() {
		return false
	}
	side := t.verdictFrom(model.Inside, f, fix, region)
	return side != model.UnknownSide && side == t.verdictFrom(model.Outside, f, fix, region)
}

// verdictFrom is verdict for a user who was on a given side.
func (t *placeTurn) verdictFrom(side model.Side, f *model.Fence, fix *model.Fix, region model.Region) model.Side {
	assumed := *f
	assumed.Side = side
	return t.verdict(&assumed, fix, region)
}

// resumePlaces applies a fix to the resumptions, and returns the places whose side it sets.
func (t *placeTurn) resumePlaces(fix *model.Fix, region model.Region) (resumed []*model.Fence) {
	end := t.lifted().lastEndForFriends()
	if fix.TS < end {
		return nil
	}
	// A timer from before the end of a further restriction depends on withheld fixes itself.
	t.resuming = slices.DeleteFunc(t.resuming, func(r resumption) bool { return r.since < end || fix.TS < r.since })
	for i := range t.Fences {
		f := &t.Fences[i]
		if t.resumes(f, fix, region) {
			t.advanceResumption(f, fix, region)
		} else if r := t.resumptionOf(f); r != nil && t.contradicts(r, f, fix, region) {
			t.cancelResumption(f)
		}
	}
	return t.endResumptions(func(r *resumption) bool { return fix.TS-r.since >= r.wait })
}

// contradicts reports whether a fix would cancel the usual timer for a crossing to the side of r.
func (t *placeTurn) contradicts(r *resumption, f *model.Fence, fix *model.Fix, region model.Region) bool {
	other := model.Inside
	if r.side == model.Inside {
		other = model.Outside
	}
	return t.verdictFrom(other, f, fix, region) == other
}

// advanceResumption starts or shortens the timer of a place whose side a fix decides.
func (t *placeTurn) advanceResumption(f *model.Fence, fix *model.Fix, region model.Region) {
	side := t.verdictFrom(model.Inside, f, fix, region)
	if side == f.Side {
		f.Pending, f.Due = 0, 0
	}
	r := t.resumptionOf(f)
	if r == nil || r.side != side {
		t.cancelResumption(f)
		t.resuming = append(t.resuming, resumption{place: f.ID, rev: f.Rev, side: side, since: fix.TS, wait: forever, due: t.now + forever + punctuality})
		r = &t.resuming[len(t.resuming)-1]
	}
	if wait := t.resumptionWait(r, f, fix, region); wait < r.wait {
		r.due, r.wait = r.due-r.wait+wait, wait
	}
	r.at, r.last = fix.At, fix.TS
}

// resumptionWait is like waitAfter, but knows neither the previous fix nor any side.
func (t *placeTurn) resumptionWait(r *resumption, f *model.Fence, fix *model.Fix, region model.Region) presence.Millis {
	dwell, lone := millis(t.cfg.Dwell), fix.TS == r.since
	if dwell == 0 || position.ByHand(fix) {
		return 0
	}
	if r.side == model.Outside {
		// A longer wait would cost the restricted friends the next arrival.
		atAnotherPlace := slices.ContainsFunc(t.Fences, func(other model.Fence) bool { return within(beyond(&other, fix.At), fix) })
		if lone && mayStray(f, fix, region) && !atAnotherPlace {
			return min(dwell, longestLeave) * strayFactor
		}
		return 0
	}
	switch {
	case fix.TS-r.since >= dwell:
		return dwell
	case fix.Speed > townSpeed:
		return forever
	case lone && fix.Speed >= position.TravelSpeed:
		return longer(dwell) // the device may report rarely, so its next fix should decide
	}
	return dwell
}

// endResumptions sets the sides whose timer is over, and returns their places.
func (t *placeTurn) endResumptions(over func(*resumption) bool) (resumed []*model.Fence) {
	if len(t.resuming) == 0 {
		return nil
	}
	var crossing []*model.Fence
	for i := range t.Fences {
		f := &t.Fences[i]
		r := t.resumptionOf(f)
		if r == nil || !over(r) {
			continue
		}
		resumed = append(resumed, f)
		f.SeenAt = r.at            // from which Cross takes a first side
		f.Last = max(f.Last, f.TS) // a stored side has only TS, and the crossing must say how old that side is
		if r.side == f.Side {
			continue
		}
		if crossing = append(crossing, f); f.Pending == 0 || endless(f) {
			f.Pending = r.since
		}
	}
	t.expire(func(f *model.Fence) bool { return slices.Contains(crossing, f) })
	for _, f := range resumed {
		r := t.resumptionOf(f)
		if f.Last = r.last; r.shown {
			f.Shares = r.shares
		}
	}
	t.resuming = slices.DeleteFunc(t.resuming, func(r resumption) bool {
		placeIsGone := !slices.ContainsFunc(t.Fences, func(f model.Fence) bool { return r.isOf(&f) })
		return placeIsGone || over(&r)
	})
	return resumed
}

// expireResumptions is endResumptions between fixes.
func (t *placeTurn) expireResumptions(over func(*resumption) bool) {
	for _, f := range t.endResumptions(over) {
		t.save(f) // or each later session would resume it again
	}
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
func (t *placeTurn) storeWithheld(f *model.Fence) {
	t.observeAt(&model.Observation{
		Kind: model.PlaceAlert, Place: f.ID, Rev: f.Rev, TS: f.Last, Shares: f.Shares, Stays: true, Quiet: true,
	}, f)
}

// observeCrossing records a crossing. An arrival at the present position is dated by the present shares.
// The store excludes the restricted friends. The side keeps its earlier shares.
func (t *placeTurn) observeCrossing(o *model.Observation, f *model.Fence) {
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
		t.follow(new(position.FixOf(t.position)), model.NoRegion)
	}
}
