package user

import (
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The position of an SOS is chosen here, and its area in sosarea.go (U31). The alert service asks for the
// first one. If no actor has it, sosrecall.go applies the same rules to what is stored.

// sosEvery is the least time between two positions of an SOS whose sender hides from nobody.
const sosEvery = presence.Millis(10_000)

// sosState is what the actor has recorded of an SOS that is on.
type sosState struct {
	fix    *presence.Position // nil = the store may not have the position
	newest presence.Millis    // the latest time that a position was recorded with
	nextAt presence.Millis    // the earliest time of the next position

	waiting presence.Millis // the time of the waiting fix that was recorded with fix; 0 = none
	lifted  presence.Millis // when a restriction had last ended then

	recalled bool     // the last recorded position was from history
	followed bool     // the set knows of the device that has sent the SOS
	answered sosStage // the highest that a position has reached

	cell  *presence.Position // nil = none
	shown *presence.Position // area.shown when cell was decided
	stage sosStage           // likewise
}

func (s *State) sosOn() bool {
	a := s.watching()
	return a != nil && a.SOS
}

// continueSOS returns the state with which a new list replaces that of a. Friends can make the
// actor read its list, so only a new request of the user may decide the area again.
func (a *alerts) continueSOS(list *model.Watchlist) sosState {
	if !a.SOS || !list.SOS {
		return sosState{}
	}
	if a.SOSDevice != list.SOSDevice || a.SOSRequested != list.SOSRequested {
		return sosState{newest: a.sos.newest}
	}
	next := a.sos
	next.fix, next.nextAt = nil, 0 // an SOS that was ended and begun again within a millisecond looks the same
	return next
}

// followSender gives priority to the device that is stored with the SOS. The TakeLead of
// that request reaches no actor that starts later, or that runs on another node.
func (t *turn) followSender() {
	if a := t.watching(); a != nil && a.SOSDevice != "" && !a.sos.followed {
		a.sos.followed = true
		t.apply(new(t.set.RestoreSOS(new(t.context()), a.SOSDevice, a.SOSRequested)), 0)
	}
}

// withheld reports whether the position is kept from an SOS. An SOS has one position for all friends,
// so one that some of them may not see must be the user's current one.
func (t *turn) withheld() bool {
	if t.set.Superseded() {
		return true
	}
	if t.positionIsLive() || t.isHeldFix() {
		return false
	}
	return t.marked(limited) || t.all == presence.None || !t.marked(listRead) || t.friendsSince() > t.ownStaleAt(t.heard)
}

// positionIsLive reports whether a device has told this session of the position, and it is still fresh.
func (t *turn) positionIsLive() bool {
	return t.now < t.ownStaleAt(t.vouched()) && !t.marked(late) && !t.readBack()
}

// ownStaleAt returns when the position goes stale after a report of that time.
func (t *turn) ownStaleAt(reported presence.Millis) presence.Millis {
	lasts := t.lasts()
	if t.replaying { // history does not say whether a fix arrived late, and so had a smaller audience
		lasts = 0
	}
	return model.StaleAt(reported, millis(t.cfg.StaleAfter), lasts)
}

// readBack reports whether the position was read back from history or the location cache, which
// may lack later fixes after a crash, a restore or a deletion.
func (t *turn) readBack() bool { return t.set.Recalled() || t.replaying || t.marked(restored) }

// fromHistory reports whether the position was read back, and is not known to be the latest.
func (t *turn) fromHistory() bool { return t.readBack() && !t.isHeldFix() }

// forStore marks a position from history as Offline. A friend's restriction may end while it is stored
// and no actor runs, and the store then keeps it from that friend. p may be nil.
func (t *turn) forStore(p *presence.Position) *presence.Position {
	if p == nil || !t.fromHistory() {
		return p
	}
	p = p.Copy()
	p.State = presence.Offline
	return p
}

// waitingBehind returns the fix that waits to replace fix, or nil. The store gives it to a friend whose
// restriction ends, because an SOS may reveal only the latest position.
func (t *turn) waitingBehind(fix *presence.Position) *model.Fix {
	if fix != t.position || t.set.Recalled() || t.replaying {
		return nil
	}
	return t.set.Waiting()
}

// sosFix returns what `exact` friends may see of the user's position, or nil.
func (t *turn) sosFix() *presence.Position {
	if t.position == nil || t.withheld() {
		return nil
	}
	fix := t.position
	if f, until := t.set.Deferred(new(t.context())); f != nil && t.now >= until {
		fix = fix.Copy()
		fix.At, fix.TS, fix.Accuracy, fix.Speed, fix.Heading = f.At, f.TS, f.Accuracy, f.Speed, f.Heading
	}
	return fix
}

// ownPosition answers an AskPosition. sent is the fix that came with an SOS, or nil.
func (t *turn) ownPosition(sent *model.Fix) protocol.OwnPosition {
	own := protocol.OwnPosition{Fix: t.sosFix(), Shares: t.shareRev(), Outdated: t.position == nil || t.marked(restored)}
	if own.Fix == nil {
		own.Loading = !t.marked(listRead) && t.extra != nil && t.extra.syncing != nil
	} else {
		own.Loading = t.located && !t.ready
	}
	switch {
	case sent != nil && t.supersedes(sent, own.Fix):
		own.Fix = &presence.Position{At: sent.At, TS: sent.TS, Accuracy: sent.Accuracy}
		own.Cell = t.areaOfSentFix(own.Fix)
	case own.Fix != nil:
		own.Trusted = t.trusted() && t.set.BesideGuide(t.lastPrecise())
		own.Fix, own.Cell = t.forStore(own.Fix), t.forStore(t.presentArea(new(t.whereabouts())))
	}
	return own
}

// supersedes reports whether the fix that came with an SOS is shown in place of fix, which may be nil.
// The set may have refused it as late or as a jump, or may never get it.
func (t *turn) supersedes(sent *model.Fix, fix *presence.Position) bool {
	if fix == nil { // friends may have seen a position that is withheld now
		leader := t.set.Leader()
		return leader == nil || sent.TS >= leader.Last()
	}
	if rough, _ := t.set.Deferred(new(t.context())); rough != nil && sent.TS <= rough.TS { // it says no more than fix
		return false
	}
	return sent.TS > fix.TS
}

// updateSOS records the position of an SOS.
func (t *turn) updateSOS(a *alerts) {
	fix := t.sosFix()
	if fix == nil || t.located && !t.ready {
		return
	}
	s := &a.sos
	if confirmed := s.recalled && !t.fromHistory(); confirmed { // the stored positions must lose their mark
		s.fix, s.stage = nil, undecided
	}
	newCell, moved := t.reviseArea(a), fix != s.fix
	// A wider share reveals the stored position, which must then be the current one.
	hides := a.Hides || t.all != presence.Exact
	// The fix that answers a request may be far from the first position, so it does not wait.
	stage := t.sosStage(a)
	answers := stage > s.answered || stage == earlierFix // that one was under way when the SOS was sent
	s.answered = max(s.answered, stage)
	waiting := t.waitingBehind(fix)
	beginsToWait := waiting != nil && waiting.TS != s.waiting
	// The end of a restriction also ends a wait. The friend must get the SOS at the same time if no fix has waited.
	lifted := t.lifted().lastEndForFriends() > s.lifted
	switch {
	case newCell, s.fix == nil:
		t.recordSOS(s, fix, s.cell)
	case moved && (hides || answers || t.now >= s.nextAt), hides && beginsToWait, lifted:
		t.recordSOS(s, fix, nil)
	case moved:
		t.wakeBy(s.nextAt)
	}
}

func (t *turn) recordSOS(s *sosState, fix, cell *presence.Position) {
	s.fix, s.nextAt, s.recalled, s.waiting = fix, t.now+sosEvery, t.fromHistory(), 0
	s.lifted = t.lifted().lastEndForFriends()
	o := &model.Observation{Kind: model.SOSAlert, User: t.id, Cell: t.forStore(cell)}
	if f := t.waitingBehind(fix); f != nil {
		s.waiting, o.Waiting = f.TS, &presence.Position{At: f.At, TS: f.TS, Accuracy: f.Accuracy}
	}
	// The store keeps the later of two positions, and the clock of the previous device may have been ahead.
	if fix.TS < s.newest && s.newest-fix.TS <= model.Ahead {
		fix = fix.Copy()
		fix.TS = s.newest
	}
	s.newest = max(s.newest, fix.TS)
	o.Fix = t.forStore(fix)
	t.out.Call(o)
}

// leaveSOS records the position and the area at the end of a session, since the SOS stays on and no tick follows.
func (t *turn) leaveSOS() {
	if a := t.watching(); a != nil && a.SOS {
		a.sos.stage, a.sos.nextAt = undecided, 0
		t.updateSOS(a)
	}
}
