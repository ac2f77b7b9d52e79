package user

import (
	"cmp"
	"math"
	"slices"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// The rules for places. docs/alerts.md summarizes them, and make bench-places scores them.
const (
	goodAccuracy = 100  // metres; a worse fix never counts alone
	walkingSpeed = 0.7  // m/s
	beyondStray  = 1500 // metres; wrong Wi-Fi fixes are rarely farther off
	// A Wi-Fi fix from an access point that has moved is hundreds of metres off, and claims an
	// accuracy in this range.
	strayFrom, strayTo = 20, 35
	doubtsToMove       = 3 // consecutive fixes that are not all strays

	dwell     = presence.Millis(50_000)    // of a stop that is a stay
	shortRest = presence.Millis(20_000)    // shorter ones may be a message that was sent twice
	sureWait  = presence.Millis(90_000)    // of a departure whose fix shows travel
	doubtRest = presence.Millis(180_000)   // of one whose fix may be a stray, if the device rests there
	doubtWait = presence.Millis(3_600_000) // and if it is silent
	// A stray fix is corrected by the next one. Apps measure every 5 to 15 minutes, and may be offline.
	unvouchedWait = presence.Millis(6 * 60_000)
	suspectWait   = presence.Millis(35 * 60_000)

	frequent    = presence.Millis(150_000)     // between the fixes of a device that reports often
	longestWalk = presence.Millis(15 * 60_000) // across a place, however large
	longestLate = presence.Millis(3 * 3_600_000)
)

// placeTurn applies reports to a user's places.
type placeTurn struct {
	*turn
	*alerts
	late bool // the fix is not the position that friends are shown
}

type crossing struct {
	*presence.Observation
	fence *presence.Fence
}

func (c crossing) kind() int {
	switch {
	case c.Quiet:
		return 0
	case c.On:
		return 2
	}
	return 1
}

// follow takes the next fix of the device that places follow.
func (t *placeTurn) follow(fix *presence.Fix, region presence.Region) {
	s := &t.Stop
	switch {
	case fix.Nowhere() || fix.TS < s.Last || fix.TS == s.Last && fix.At == s.At && region != presence.InRegion:
		return
	case fix.Coarse():
		s.Coarse = true
		return
	case fix.TS == s.Last && region == presence.InRegion: // the app's event came after its location
		if !s.Settled && !s.Jumped {
			s.Speed, s.Suspect, s.Due = 0, false, t.now+dwell
		}
		return
	}
	t.late = t.position == nil || t.position.TS != fix.TS || !t.fresh()
	for i := range t.Fences {
		if f := &t.Fences[i]; t.late && f.Assumed { // the fix may be from before the shares changed
			f.Shares = f.Reported
		}
		t.Fences[i].Assumed = false
	}
	t.passTime(fix.TS)
	travels := region == presence.LeftRegion || fix.Speed >= walkingSpeed || fix.Speed >= restingSpeed && s.Speed > 0
	sparse := fix.TS-s.Last > frequent
	t.extend(fix, travels, region)
	s.Sparse = sparse && s.Fixes == 1
	for i := range t.Fences {
		if f := &t.Fences[i]; f.Side == presence.UnknownSide {
			t.inferSide(f)
		}
	}
	for i := range t.Fences {
		switch f := &t.Fences[i]; {
		case fix.TS < f.TS:
		case f.Side == presence.UnknownSide && !s.Jumped:
			shares := t.shareRev()
			if t.late {
				shares = f.Shares
			}
			t.decideSide(f, &presence.Position{At: fix.At, TS: fix.TS, Accuracy: fix.Accuracy, Speed: fix.Speed}, shares)
		case f.Side == presence.Inside:
			t.doubt(f, fix, travels)
		case f.Side == presence.Outside:
			t.linger(f, fix, sparse)
		}
	}
	if !t.late {
		t.noteShown(true)
	}
	t.arrive()
}

// extend adds fix to the stop, or begins another. travels says that the device is on its way.
func (t *placeTurn) extend(fix *presence.Fix, travels bool, region presence.Region) {
	s, accuracy := &t.Stop, float32(max(accuracyOf(fix), 10))
	distance, bearing := geo.Course(s.At, fix.At)
	elapsed, weight := fix.TS-s.Last, 1/(accuracy*accuracy)
	next := presence.Stop{At: fix.At, Weight: weight, Best: accuracy, Fixes: 1, Since: fix.TS, Last: fix.TS, Settled: byHand(fix)}
	noise := math.Hypot(float64(s.Best), float64(accuracy))
	mayStray := region == presence.NoRegion && fix.Accuracy >= strayFrom && fix.Accuracy <= strayTo
	stuck := elapsed >= shortRest && distance < min(noise, restingSpeed*seconds(elapsed)) // some apps repeat their last speed
	switch {
	case travels && region != presence.InRegion && !stuck:
		next.Speed = walkingSpeed
		if fix.Speed > walkingSpeed {
			next.Speed = fix.Speed
		}
	case next.Settled:
	case s.Fixes == 0: // the session is new, but the places say where the user was
		next.Suspect = mayStray && slices.ContainsFunc(t.Fences, func(f presence.Fence) bool {
			beyond := geo.Distance(f.At, fix.At) - float64(f.Radius)
			return f.Side == presence.Inside && beyond > 0 && beyond <= beyondStray
		})
		next.Unvouched = mayStray && !slices.ContainsFunc(t.Fences, func(f presence.Fence) bool { return f.Side == presence.Inside })
	case t.cfg.MaxSpeed > 0 && distance > max(agree, t.cfg.MaxSpeed*seconds(elapsed)):
		next.Jumped = true
	case s.Speed > 0 && distance > 0 && (elapsed < suspectWait || distance <= 2*noise): // the last fix outdoors may say more than the first one indoors
		if reach := s.Best + s.Speed*float32(seconds(elapsed)); distance <= 2*math.Hypot(float64(reach), float64(accuracy)) {
			next.Weight += 1 / (reach * reach)
			next.At = geo.Offset(s.At, distance*float64(weight/next.Weight), bearing)
		}
	case distance > 2*noise:
		next.Suspect = mayStray && distance <= beyondStray
	case distance > noise && distance > walkingSpeed*seconds(fix.TS-s.Since): // it walks, but states no speed
	default:
		if next.At = s.At; distance > 0 {
			next.At = geo.Offset(s.At, distance*float64(weight/(s.Weight+weight)), bearing)
		}
		// The errors of consecutive fixes are correlated, so the mean forgets.
		next.Best = min(s.Best, accuracy)
		next.Weight = min(s.Weight+weight, max(1/(next.Best*next.Best), 16*weight))
		next.Fixes, next.Since, next.Due = min(s.Fixes, math.MaxUint8-1)+1, s.Since, s.Due
		next.Settled = s.Settled || distance == 0 || fix.TS-s.Since >= dwell
	}
	switch due := max(t.now+dwell, fix.TS+settlingTime(&next)); {
	case next.Settled, next.Jumped, next.Speed > 0:
		next.Due = 0
	case next.Due == 0 || due < next.Due:
		next.Due = due
	}
	*s = next
}

func settlingTime(s *presence.Stop) presence.Millis {
	switch {
	case s.Suspect:
		return suspectWait
	case s.Unvouched:
		return unvouchedWait
	}
	return dwell
}

// holds reports whether a stop is at a place. A rough one may be slightly beyond the edge, if the
// device reports too rarely to wait for a better one.
func holds(f *presence.Fence, s *presence.Stop) bool {
	distance := float32(geo.Distance(f.At, s.At))
	if s.Best > goodAccuracy {
		return s.Fixes > 1 && distance+s.Best <= f.Radius
	}
	return distance <= f.Radius || s.Sparse && distance <= f.Radius+min(s.Best/2, f.Radius/3)
}

// decideSide gives a new place its side. That is no event.
func (t *placeTurn) decideSide(f *presence.Fence, p *presence.Position, shares presence.ShareRev) {
	if f.Observe(p, shares, t.now) {
		t.crossed = append(t.crossed, crossing{f.Cross(shares), f})
	}
}

// inferSide puts the user outside a new place if they are at another that does not touch it. The
// next fix of an app that is silent at rest may be the arrival.
func (t *placeTurn) inferSide(f *presence.Fence) {
	for i := range t.Fences {
		if at := &t.Fences[i]; at.Side == presence.Inside && at.Pending == 0 && geo.Distance(at.At, f.At) > float64(at.Radius+f.Radius) {
			f.Pending, f.SeenAt = at.TS, at.At
			t.crossed = append(t.crossed, crossing{f.Cross(at.Shares), f})
			return
		}
	}
}

// linger lets a user arrive who never stops, but stays inside for longer than a walk across takes.
func (t *placeTurn) linger(f *presence.Fence, fix *presence.Fix, sparse bool) {
	switch across := presence.Millis(2 * f.Radius / walkingSpeed * 1000); {
	case fix.Accuracy > goodAccuracy:
	case t.Stop.Jumped || t.Stop.Suspect || geo.Distance(f.At, fix.At) > float64(f.Radius):
		f.Pending = 0
	case f.Pending == 0, sparse:
		f.Pending = fix.TS
	case t.Stop.Speed > 0 && fix.TS-f.Pending >= min(across, longestWalk):
		f.Pending = fix.TS // the shares of the earlier fixes are not known
		t.crossed = append(t.crossed, crossing{f.Cross(f.Shares), f})
	}
}

// doubt compares a fix with a place at which the user is.
func (t *placeTurn) doubt(f *presence.Fence, fix *presence.Fix, travels bool) {
	good := !(fix.Accuracy > goodAccuracy)
	switch depth := presence.Depth(f.At, f.Radius, &presence.Position{At: fix.At, Accuracy: fix.Accuracy}); {
	case depth >= 0, depth >= -1 && good:
		f.Last, f.Pending, f.Due, f.Doubts, f.Sure = fix.TS, 0, 0, 0, false
		return
	case depth > -presence.ClearDepth:
		return
	}
	if f.Doubts++; f.Pending == 0 || f.Due == 0 && t.Stop.Fixes == 1 { // the previous fix may have been a stray
		f.Pending = fix.TS
	}
	credible := good && !t.Stop.Jumped
	f.Sure = f.Sure || credible && (travels || geo.Distance(f.At, fix.At) > float64(f.Radius)+beyondStray)
	switch {
	case byHand(fix), f.Doubts >= doubtsToMove, f.Doubts > 1 && (f.Sure || t.Stop.Fixes > 1):
		t.depart(f)
	case credible && !t.Stop.Suspect && f.Due == 0:
		f.Due = t.now + departureWait(f)
	}
}

func departureWait(f *presence.Fence) presence.Millis {
	if f.Sure {
		return sureWait
	}
	return doubtWait
}

func (t *placeTurn) depart(f *presence.Fence) {
	t.crossed = append(t.crossed, crossing{f.Cross(t.shareRev()), f})
	if t.late { // the next arrival may be late too
		f.Shares = t.crossed[len(t.crossed)-1].Shares
		f.Saved = f.Shares
	}
}

// noteShown records that friends are shown the stop, under the present shares. A crossing is told
// only to friends whose share has been exact since the last such moment before it.
// reported is false if the device has said nothing new, and so may have a backlog.
func (t *placeTurn) noteShown(reported bool) {
	for i := range t.Fences {
		f := &t.Fences[i]
		if there := holds(f, &t.Stop); f.Side == presence.Inside && there || f.Side == presence.Outside && (!there || t.Stop.Fixes == 1) {
			if !reported && !f.Assumed && f.Shares != t.shareRev() {
				f.Assumed, f.Reported = true, f.Shares
			}
			f.Last, f.Shares = max(f.Last, t.Stop.Last), t.shareRev()
		}
	}
}

// restUntil takes a report that the device has not moved until a time. A heartbeat is weaker than a
// still: it repeats the app's last fix until its next one, an interval or 500 m later.
func (t *placeTurn) restUntil(until, interval presence.Millis, heartbeat bool) {
	s, patience := &t.Stop, max(doubtRest, interval*3/2)
	rested := until - s.Last
	if s.Fixes == 0 || s.Coarse || s.Jumped && rested < restConfirms || s.Suspect && rested < patience {
		return
	}
	if s.Speed == 0 || !heartbeat && rested >= dwell {
		s.Settled, s.Due = true, 0
	}
	for i := range t.Fences {
		f := &t.Fences[i]
		f.Assumed = f.Assumed && t.now-until >= shortRest
		if f.Side == presence.Inside && f.Pending != 0 && s.Best <= goodAccuracy && (f.Sure || !(s.Suspect && heartbeat) && until-f.Pending >= patience) {
			t.depart(f)
		}
	}
	t.arrive()
}

// passTime does what was due, by the device's clock, before a fix of a backlog.
func (t *placeTurn) passTime(until presence.Millis) {
	t.expire(until-t.Stop.Since >= settlingTime(&t.Stop), func(f *presence.Fence) bool { return until-f.Pending >= departureWait(f) })
}

// expire ends the waits that silence can end: of the stop, and of the departures that are over.
func (t *placeTurn) expire(stop bool, over func(*presence.Fence) bool) {
	for i := range t.Fences {
		if f := &t.Fences[i]; f.Side == presence.Inside && f.Due != 0 && over(f) {
			t.depart(f)
		}
	}
	if s := &t.Stop; s.Due != 0 && stop {
		s.Settled, s.Due = true, 0
		t.arrive()
	}
	t.record()
}

// arrive brings the user to the places that hold a settled stop. That confirms pending departures.
func (t *placeTurn) arrive() {
	s, arrived := &t.Stop, false
	for i := range t.Fences {
		if f := &t.Fences[i]; s.Settled && f.Side == presence.Outside && s.Last >= f.TS && holds(f, s) {
			f.Pending, arrived = max(s.Since, f.TS), true
			t.crossed = append(t.crossed, crossing{f.Cross(f.Shares), f})
		}
	}
	for i := range t.Fences {
		if f := &t.Fences[i]; arrived && f.Side == presence.Inside && f.Pending != 0 {
			t.depart(f)
		}
	}
	t.record()
}

// record emits the crossings: departures first, and of each kind the smallest place last. Only
// that one causes a notification.
func (t *placeTurn) record() {
	slices.SortStableFunc(t.crossed, func(a, b crossing) int {
		return cmp.Or(cmp.Compare(a.kind(), b.kind()), cmp.Compare(b.fence.Radius, a.fence.Radius))
	})
	for i, c := range t.crossed {
		c.fence.Doubts, c.fence.SavedDoubts, c.fence.Sure = 0, 0, false
		c.Covered = i+1 < len(t.crossed) && t.crossed[i+1].kind() == c.kind()
		t.observeAt(c.Observation, c.fence)
	}
	t.crossed = nil
}

// observeAt records a crossing. Without Far, a friend must be in range of the place too, since
// the crossing may be from a backlog.
func (t *placeTurn) observeAt(o *presence.Observation, f *presence.Fence) {
	t.witness(o)
	if t.late {
		o.InRange = slices.DeleteFunc(o.InRange, func(id presence.UserID) bool {
			friend := t.find(id)
			return geo.Distance(friend.at, f.At) > friend.exitRadius()+float64(f.Radius)
		})
	}
	t.out.Call(o)
}

// save stores what the next session needs to know of a place, although its side has not changed.
func (t *placeTurn) save(f *presence.Fence) {
	f.Saved, f.SavedDoubts = f.Shares, f.Doubts
	if f.Assumed { // that session ignores earlier fixes
		f.Last = t.now
	}
	t.out.Call(&presence.Observation{
		Kind: presence.PlaceAlert, User: t.id, Place: f.ID, Rev: f.Rev, On: f.Side == presence.Inside, TS: max(f.TS, f.Last),
		Shares: f.Shares, Doubts: f.Doubts, Stays: true,
	})
}

// checkPlaces does what time, a new place or a change of shares brings.
func (t *placeTurn) checkPlaces() {
	shown := t.trusted() && t.guide() == t.leader()
	t.late = !shown
	for i := range t.Fences {
		if f := &t.Fences[i]; f.Side == presence.UnknownSide && t.trusted() && t.besideGuide() {
			t.decideSide(f, t.position, t.shareRev())
		}
	}
	if shown && t.position.TS == t.Stop.Last {
		t.noteShown(false)
	}
	t.expire(t.now >= t.Stop.Due, func(f *presence.Fence) bool { return t.now >= f.Due })
	t.wakeBy(t.Stop.Due)
	for i := range t.Fences {
		f := &t.Fences[i]
		if f.Side != presence.UnknownSide && f.Saved.Before(t.Widened) && !f.Shares.Before(t.Widened) {
			t.save(f)
		}
		if f.Side == presence.Inside {
			t.wakeBy(f.Due)
		}
	}
}

// endPlaces records what is pending when a session ends. An app that connects for each fix
// would otherwise never arrive or leave.
func (t *turn) endPlaces() {
	a := t.watching()
	if a == nil || !a.checked {
		return
	}
	p := placeTurn{turn: t, alerts: a, late: true}
	p.expire(!a.Stop.Suspect, func(f *presence.Fence) bool { return f.Sure })
	for i := range a.Fences {
		if f := &a.Fences[i]; f.Doubts != f.SavedDoubts {
			p.save(f)
		}
	}
}
