package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/domain/appregion"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A user crosses the edge of a place when the fixes have been on the other side for a time, and
// silence counts. docs/alerts.md states the rule, and make bench-places scores it.
const (
	longestLeave = presence.Millis(2 * 60_000)
	punctuality  = presence.Millis(500) // lets a fix that is sent as a wait ends still cancel it
)

// placeTurn applies reports to a user's places.
type placeTurn struct {
	*turn
	*alerts
	late bool // the fix is not the position that friends are shown

	named model.PlaceID // whose region the app has entered or left with the fix
}

// follow takes the next fix of the device that places follow.
func (t *placeTurn) follow(fix *model.Fix, region model.Region) {
	region, t.named = appregion.Split(region, t.Fences)
	// This must not depend on whether the fix decides anything, and so on where it is.
	if mayBeWithheld := t.Stop.Last < fix.TS && fix.TS < t.lifted().lastEndForFriends(); mayBeWithheld {
		t.withdrawAssumptions()
	}
	switch s := &t.Stop; {
	case fix.TS < s.Last:
	case fix.TS == s.Last && fix.At == s.At: // OwnTracks lists its regions only after it has reported leaving one
		for i := range t.Fences {
			if f := &t.Fences[i]; region == model.InRegion && f.Pending == fix.TS && t.verdict(f, fix, region) == f.Side {
				f.Pending, f.Due = 0, 0
			} else if t.enters(f, region) && fix.TS > f.TS && t.resumptionOf(f) == nil {
				t.compare(f, fix, region)
			}
		}
	case !(fix.Accuracy > position.UsableAccuracy) || t.decides(fix):
		t.passTime(fix.TS)
		t.apply(fix, region)
	}
	if region == model.LeftRegion {
		t.cancelArrival(fix.TS)
	}
}

// cancelArrival ends the wait at the place whose region the app has left, wherever its fix is.
func (t *placeTurn) cancelArrival(left presence.Millis) {
	for i := range t.Fences {
		f := &t.Fences[i]
		if f.ID != t.named {
			continue
		}
		if f.Side == model.Outside && f.Pending <= left && left < f.Pending+f.Wait {
			f.Pending, f.Due = 0, 0
		}
		if r := t.resumptionOf(f); r != nil && r.side == model.Inside && r.since <= left {
			t.cancelResumption(f)
		}
	}
}

// followRest takes a heartbeat. Unlike silence, it confirms an implausible fix in the end.
func (t *placeTurn) followRest(at presence.Millis) {
	for i := range t.Fences {
		f := &t.Fences[i]
		wait, inside := t.usualWait(f), f.Side == model.Inside
		if !endless(f) || t.Stop.Last < f.Pending || inside == (beyond(f, t.Stop.At) <= 0) || at-t.Stop.Last < longer(wait) {
			continue
		}
		if inside {
			wait *= strayFactor
		}
		f.Wait, f.Due = wait, t.now+max(0, f.Pending+wait-at)
	}
}

// beyond is the distance in metres of a point outside a place; inside, it is negative.
func beyond(f *model.Fence, p geo.Point) float64 { return geo.Distance(f.At, p) - float64(f.Radius) }

// passTime ends the waits that were over, by the device's clock, before a fix of a backlog. Before
// a current fix the timer decides, unless the crossing itself came late.
func (t *placeTurn) passTime(until presence.Millis) {
	t.late = t.position == nil || t.position.TS != until || t.position.Coarse() || t.marked(late) || !t.fresh()
	over := func(since, wait presence.Millis) bool { return until-since > 2*wait || t.late && until-since > wait }
	t.expire(func(f *model.Fence) bool { return over(f.Pending, f.Wait) })
	t.expireResumptions(func(r *resumption) bool { return over(r.since, r.wait) })
	t.noteGap(until)
}

func (t *placeTurn) apply(fix *model.Fix, region model.Region) {
	end := t.lifted().lastEndForFriends()
	resumed := t.resumePlaces(fix, region)
	for i := range t.Fences {
		f := &t.Fences[i]
		if f.Assumed && !t.late { // nothing has been withheld since the shares changed
			f.Last = max(f.Last, end)
		}
		if f.Assumed && t.late { // the fix may be from before the shares changed
			f.Shares = f.Reported
		}
		if f.Assumed = false; f.Side == model.UnknownSide {
			t.firstSide(f, fix)
		}
		if f.Side != model.UnknownSide && fix.TS >= f.TS && t.resumptionOf(f) == nil {
			t.compare(f, fix, region)
		}
	}
	t.Stop.At, t.Stop.Last, t.Stop.Best = fix.At, fix.TS, float32(position.AccuracyOf(fix))
	t.noteShown(true)
	t.expire(func(f *model.Fence) bool { return fix.TS-f.Pending >= f.Wait })
	t.noteShown(true) // on the new sides
	for _, f := range resumed {
		t.save(f) // or each later session would resume it again
	}
}

// compare starts, shortens, suspends or cancels the wait for a crossing.
func (t *placeTurn) compare(f *model.Fence, fix *model.Fix, region model.Region) {
	if endless(f) && fix.TS-f.Pending > strayFactor*t.usualWait(f) { // a stray must not date a later crossing
		f.Pending, f.Due = 0, 0
	}
	switch t.verdict(f, fix, region) {
	case f.Side:
		f.Pending, f.Due = 0, 0
		return
	case model.UnknownSide:
		// Only entering its region starts the wait for a place from outside.
		entered := t.afterGoodFix() && beyond(f, t.Stop.At) > 0 && (f.Pending == t.Stop.Last || region == model.InRegion)
		if f.Side == model.Outside && f.Pending != 0 && !entered && within(-beyond(f, fix.At), fix) { // the user may have stopped short of the place
			f.Due, f.Wait = f.Due-f.Wait+forever, forever
		}
		return
	}
	wait := t.waitAfter(f, fix, region)
	if f.Pending == 0 {
		f.Pending, f.Due, f.Wait = fix.TS, t.now+wait+punctuality, wait
	} else if wait < f.Wait && (fix.TS > f.Pending || wait == 0) { // a new session may see the first fix again
		f.Due, f.Wait = f.Due-f.Wait+wait, wait
	}
}

func (t *turn) usualWait(f *model.Fence) presence.Millis {
	if f.Side == model.Inside {
		return min(millis(t.cfg.Dwell), longestLeave)
	}
	return millis(t.cfg.Dwell)
}

// firstSide gives a new place its side, which is no event. A user who is at another place is
// outside, since the next fix of an app that is silent at rest may be the arrival.
func (t *placeTurn) firstSide(f *model.Fence, fix *model.Fix) {
	i := slices.IndexFunc(t.Fences, func(at model.Fence) bool {
		return at.Side == model.Inside && at.TS < fix.TS && beyond(f, at.At) > float64(at.Radius)
	})
	if i >= 0 {
		f.Shares = t.Fences[i].Shares
		fix = &model.Fix{At: t.Fences[i].At, TS: t.Fences[i].TS}
	}
	t.decideSide(f, fix)
}

func (t *placeTurn) decideSide(f *model.Fence, fix *model.Fix) {
	mayBeWithheld := fix.TS < t.lifted().lastEndForFriends()
	if t.restsOnWithheld(f) && !mayBeWithheld { // resumePlaces decides
		return
	}
	if !t.late && !mayBeWithheld { // or the departure would reveal the stay
		f.Shares = t.shareRev()
	}
	if f.Observe(&presence.Position{At: fix.At, TS: fix.TS, Accuracy: fix.Accuracy, Speed: fix.Speed}, f.Shares, t.now) {
		t.observeAt(f.Cross(f.Shares), f)
	}
}

// noteShown records that friends are shown the last fix, under the present shares. A crossing is
// told only to friends whose share has been exact since the last such moment before it.
// reported is false if the device has said nothing new, and so may have a backlog.
func (t *placeTurn) noteShown(reported bool) {
	for i := 0; i < len(t.Fences) && !t.late; i++ {
		f := &t.Fences[i]
		there := beyond(f, t.Stop.At) <= 0
		if r := t.resumptionOf(f); r != nil {
			if reported && t.Stop.Last == r.last && there == (r.side == model.Inside) {
				r.shown, r.shares = true, t.shareRev()
			}
			continue
		}
		// Only a position from before the restriction, which is shown again, vouches for such a side.
		spared := !reported && !t.limitedForFriends() && t.Stop.Last < t.lifted().lastEndForFriends()
		if t.restsOnWithheld(f) && !spared {
			continue
		}
		stays := f.Pending == 0 && (f.Side == model.Inside && there || f.Side == model.Outside && !there)
		if stays || f.Side == model.Outside && f.Pending == t.Stop.Last {
			if !reported && !f.Assumed && f.Shares != t.shareRev() {
				f.Assumed, f.Reported = true, f.Shares
			}
			f.Last, f.Shares = max(f.Last, t.Stop.Last), t.shareRev()
		}
	}
}

// expire records the crossings whose wait is over. An arrival also confirms pending departures.
func (t *placeTurn) expire(over func(*model.Fence) bool) {
	var crossed []*model.Fence
	arrives := slices.ContainsFunc(t.Fences, func(f model.Fence) bool { return f.Side == model.Outside && f.Pending != 0 && over(&f) })
	for i := range t.Fences {
		if f := &t.Fences[i]; f.Pending != 0 && (over(f) || arrives && f.Side == model.Inside) {
			crossed = append(crossed, f)
		}
	}
	// Departures come first, and of each kind the smallest place last. Only that one causes a notification.
	slices.SortStableFunc(crossed, func(a, b *model.Fence) int {
		return cmp.Or(cmp.Compare(b.Side, a.Side), cmp.Compare(b.Radius, a.Radius))
	})
	for i, f := range crossed {
		covered := i+1 < len(crossed) && crossed[i+1].Side == f.Side
		o := f.Cross(f.Shares)
		o.Covered = covered
		t.observeCrossing(o, f)
	}
}

// observeAt records a crossing. Without Far, a friend must be in range of the place too, since
// the crossing may be from a backlog.
func (t *placeTurn) observeAt(o *model.Observation, f *model.Fence) {
	t.witness(o)
	if t.late {
		o.InRange = slices.DeleteFunc(o.InRange, func(id presence.UserID) bool {
			friend := t.find(id)
			return beyond(f, friend.at) > friend.exitRadius()
		})
	}
	t.out.Call(o)
}

// save stores what must outlast the session, although the side of the place has not changed.
func (t *placeTurn) save(f *model.Fence) {
	f.Saved, f.SavedDue = f.Shares, f.Due
	// Fixes after a restriction date a side only once one of them has decided it.
	if undecided := t.restsOnWithheld(f) && t.Stop.Last >= t.lifted().lastEndForFriends(); !undecided {
		f.Last = max(f.Last, t.Stop.Last)
	}
	if f.Assumed { // the next session ignores earlier fixes
		f.Last = t.now
	}
	t.observeAt(&model.Observation{
		Kind: model.PlaceAlert, Place: f.ID, Rev: f.Rev, On: f.Side == model.Inside, TS: max(f.TS, f.Last),
		Shares: f.Shares, Stays: true, Pending: f.Pending, Due: f.Due,
	}, f)
}

// checkPlaces does what time, a new place or a change of shares brings.
func (t *placeTurn) checkPlaces() {
	if t.limitedForFriends() {
		t.withdrawAssumptions()
	}
	shown := t.trusted() && t.set.Guide() == t.set.Leader()
	if shown {
		t.followRetaken()
	}
	t.late = !shown
	if shown && t.position.TS == t.Stop.Last {
		t.noteShown(false)
	}
	t.expire(func(f *model.Fence) bool { return t.now >= max(f.Due, t.orderAt) })
	t.expireResumptions(func(r *resumption) bool { return t.now >= max(r.due, t.orderAt) })
	for _, r := range t.resuming {
		if r.wait != forever {
			t.wakeBy(max(r.due, t.orderAt))
		}
	}
	for i := range t.Fences {
		switch f, anchor := &t.Fences[i], t.set.Guide().Anchor(); {
		case f.Side != model.UnknownSide:
			if f.SavedDue != 0 && f.Due != 0 && f.Due < t.orderAt { // or the store would end it before the backlog is followed
				f.Due = t.orderAt
			}
			if f.SavedDue != 0 && f.SavedDue != f.Due || f.Saved.Before(t.Widened) && !f.Shares.Before(t.Widened) {
				t.save(f)
			}
			if !endless(f) {
				t.wakeBy(max(f.Due, t.orderAt))
			}
		case t.trusted() && t.set.BesideGuide(t.lastPrecise()):
			t.decideSide(f, new(position.FixOf(t.position)))
		case anchor != nil && beyond(f, anchor.At) > position.UsableAccuracy:
			t.decideSide(f, anchor) // the device is stale, or does not lead
		}
	}
}

// endPlaces stores the pending crossings when a session ends or moves. The next session resumes
// their waits, and without one the store ends them.
func (t *turn) endPlaces() {
	if a := t.watching(); a != nil && a.checked {
		p := placeTurn{turn: t, alerts: a}
		p.followUnordered()
		p.late = true
		// No later session knows these timers, and without one the store would not end them.
		p.expireResumptions(func(r *resumption) bool { return r.wait != forever })
		for i := range a.Fences {
			if f := &a.Fences[i]; f.Due != f.SavedDue {
				p.save(f)
			}
		}
	}
}
