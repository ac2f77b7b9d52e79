package user

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Strangers meet in the actors of actors/cell, and learn only a user's privacy cell. listing.go
// lists a user there, and picks.go selects the user's list. The store decides from which cell a
// user may look, so that a new session gets no more than an old one.

// meeting is what a user keeps who meets strangers.
type meeting struct {
	model.Meeting
	in      geo.Cell        // whose actor was told that the user is there; 0 = none
	said    presence.Millis // when
	cell    geo.Point       // the privacy cell that it was told
	appears presence.Millis // when it is told next
	looks   presence.Millis // when the user is next shown who is there; 0 = never was
	awaits  presence.Millis // until when the mirror may answer; 0 = it was not asked

	last    geo.Point // where the user was last…
	lastAt  presence.Millis
	since   presence.Millis // …and since when reports agree that they are about there
	from    geo.Point       // the cell from which the user looks
	pool    string          // at which the user looks; Meeting.Pool replaces it at a tick
	looked  presence.Millis // the start of the tick of the last look
	retried presence.Millis // the tick at which settleAmong last asked the store
	limited bool            // the daily limit keeps the user from looking from their own cell
	unsure  bool            // the user has been asked for a fix that confirms the cell
	placed  bool            // from is known
	asking  bool            // the store is being asked for from and apart
	changed presence.Millis // when apart may have changed, if that is not read yet; 0 = it has not
	apart   []presence.UserID
	shown   *model.Lookout       // to all connections
	told    model.StrangerStatus // the result of strangerStatus at that time
}

func (d *meeting) empty() bool { return d == nil }

// Who leaves the cell from which they look, or leaps, is believed to have done so once a
// later report agrees. The limit holds also where fixes are believed at once.
const (
	sureAfter = presence.Millis(5000)
	fastest   = 100 // m/s
)

// causeUnconfirmed explains the status no_fix of a user whose only report is from a new cell.
const causeUnconfirmed = "unconfirmed"

// mirrorPatience is how long a user waits for the mirror, which may have lost the request.
const mirrorPatience = presence.Millis(10_000)

// meets is what the user keeps of strangers, or nil.
func (s *State) meets() *meeting {
	if s.extra == nil {
		return nil
	}
	return s.extra.meeting
}

// amongStrangers handles m if it is about strangers.
func (t *turn) amongStrangers(m actors.Message) (handled bool) {
	switch m := m.(type) {
	case *protocol.SeeStrangers:
		t.onSeeStrangers(m)
	case *protocol.Permitted:
		t.onPermitted(m)
	case *protocol.Surroundings:
		t.onSurroundings(m)
	case *protocol.Estranged:
		t.reviewRooms()
		t.onEstranged(m)
	case *actors.Result:
		if _, handled = m.Request.(protocol.ReadLingering); handled {
			t.onLingeringRead(m)
		}
		return handled
	default:
		return false
	}
	return true
}

// onSeeStrangers has the user meet strangers for a time, or no more.
func (t *turn) onSeeStrangers(m *protocol.SeeStrangers) {
	if t.cfg.Strangers == nil {
		return
	}
	if x := t.extra; x != nil && x.syncing != nil {
		x.syncing.met = true
	}
	if m.Until <= t.now {
		t.partFromStrangers()
		return
	}
	t.goMeeting(m.Meeting)
	if !t.mayMingle() && !t.hasPrecise() {
		t.showStatus()
	}
	t.mingle()
}

func (t *turn) goMeeting(m model.Meeting) {
	d := t.meets()
	if d == nil {
		d = &meeting{cell: m.Lookout, last: t.at, lastAt: t.now, since: t.now, changed: t.now, appears: t.cfg.Strangers.Appears(t.id, t.now)}
		if t.byArea() {
			d.last = t.lastPrecise()
		}
		t.more().meeting = d
		t.wakeBy(d.appears)
	}
	if m.Pool != d.Pool {
		d.changed = t.now
	}
	d.Meeting = m
	t.wakeBy(d.Until)
}

// resumeMeeting goes on with what an earlier session began, or follows what the user has chosen
// at another node, unless the user has decided since it was read. again: it is not the first read.
func (t *turn) resumeMeeting(m *protocol.FriendsLoaded, met, again bool) {
	switch on, d := m.Meeting.Until > t.now, t.meets(); {
	case t.cfg.Strangers == nil || met:
	case on && d == nil && !t.ready:
		t.goMeeting(m.Meeting)
	case on && d != nil && again && (d.Pool != m.Meeting.Pool || d.Linger != m.Meeting.Linger):
		t.goMeeting(m.Meeting)
		t.mingle()
	case !on && d != nil && again:
		t.partFromStrangers()
	}
	if d := t.meets(); d != nil && d.looks == 0 && !t.located {
		t.mingle()
	}
}

// mayMingle reports whether the user's settings are known.
func (s *State) mayMingle() bool { return s.ready || !s.located && s.marked(listRead) }

// mingle lets strangers see the user from the next tick on, and shows who is there.
func (t *turn) mingle() {
	d := t.meets()
	if d == nil {
		return
	}
	d.looks = 0
	if t.mayMingle() && (!t.byArea() || t.areaShown()) { // else the end of a read or write goes on
		t.appear()
	}
}

// partFromStrangers ends it: for the user at once, for others at the tick.
func (t *turn) partFromStrangers() {
	t.disappear()
	if d := t.meets(); d != nil {
		t.extra.meeting = nil
		t.slim()
	}
	t.notifyAll(model.Notice{Kind: model.Looked, Lookout: &model.Lookout{MinPeople: t.cfg.Strangers.MinPeople, Side: t.cfg.Strangers.Side()}})
}

func (t *turn) strangersDue() (next presence.Millis) {
	if d := t.meets(); d != nil {
		for _, at := range [...]presence.Millis{d.Until, d.appears, d.looks, d.awaits} {
			next = sooner(next, at)
		}
	}
	return next
}

// tickStrangers does what is due.
func (t *turn) tickStrangers() {
	d := t.meets()
	switch {
	case d == nil:
		return
	case t.now >= d.Until:
		t.partFromStrangers()
		return
	case t.now >= d.appears:
		d.appears = t.cfg.Strangers.Appears(t.id, t.now)
		if d.said != t.now { // else the told cell has just been made anew
			t.appear()
		}
	}
	switch {
	case d.looks != 0 && t.now >= d.looks:
		t.lookAround()
	case d.awaits != 0 && t.now >= d.awaits:
		t.failList(protocol.ListFailure{Cause: protocol.CauseTimeout})
	}
}

// lookAround asks who is there, and the store before it if need be.
func (t *turn) lookAround() {
	d := t.meets()
	d.looks = t.cfg.Strangers.Looks(t.id, t.now)
	t.wakeBy(d.looks)
	if t.strangerStatus() != model.StrangersOK {
		t.showStatus()
		return
	}
	from, sure, tick := d.cell, t.sure(), t.cfg.Strangers.ThisTick(t.now)
	if d.placed && (!sure || d.looked == tick) {
		from = d.from
	}
	switch {
	case d.asking:
	case d.placed && d.changed == 0 && from == d.from:
		if d.limited = d.limited && d.cell != from; t.cfg.Strangers.Stored && d.looked != tick {
			t.out.Call(model.Looking{User: t.id, Tick: tick, Pool: d.pool})
		}
		t.askMirror()
	default:
		if d.asking = true; d.changed < tick {
			d.changed = 0
		}
		protocol.Permit(t.out, &protocol.Permitting{From: from, Sure: sure, Tick: tick})
	}
}

// onPermitted looks from where the store lets the user look.
func (t *turn) onPermitted(m *protocol.Permitted) {
	d := t.meets()
	if d == nil || !d.asking {
		return
	}
	d.asking = false
	if m.Err != nil {
		d.changed = t.now
		t.failList(protocol.ListFailure{Cause: protocol.CauseDatabase, Err: m.Err})
		return
	}
	d.from, d.pool, d.placed, d.apart = m.From, m.Pool, !m.None, m.Apart
	d.limited = m.Limit || d.limited && m.From != d.cell
	if !d.placed {
		t.showNobody()
		return
	}
	t.askMirror()
}

func (t *turn) askMirror() {
	d := t.meets()
	d.looked, d.awaits = t.cfg.Strangers.ThisTick(t.now), t.now+mirrorPatience
	t.wakeBy(d.awaits)
	t.out.Start(protocol.Mirror, &protocol.LookAround{User: t.id, From: d.from, Pool: d.pool})
}

// onSurroundings shows whom of the people around the user may see.
func (t *turn) onSurroundings(m *protocol.Surroundings) {
	d := t.meets()
	if d == nil || !d.placed || m.From != d.from || m.Pool != d.pool {
		return
	}
	if d.awaits = 0; t.strangerStatus() != model.StrangersOK {
		return
	}
	status := model.StrangersOK
	switch _, near := t.cfg.Strangers.Apart(d.from, d.cell); {
	case near:
	case d.limited || t.sure():
		t.showStatus() // the user has left these people behind
		return
	default: // the fix may be a stray one, so the list stays until a second report
		status = model.StrangersNoFix
	}
	t.showList(&outlook{rules: t.cfg.Strangers, viewer: t.id, apart: d.apart, around: m}, status, m.Failure)
}

// showNobody empties the list of a user who may not look from their cell yet. If a second report would
// change that, it asks for one: an app that reports once would otherwise wait in vain.
func (t *turn) showNobody() {
	d := t.meets()
	if t.strangerStatus() != model.StrangersOK || d.limited || t.sure() {
		t.showStatus()
		return
	}
	t.showList(nil, model.StrangersNoFix, "")
}

// showStatus tells a user without a list the reason. For a user who lingers, it depends on the store.
func (t *turn) showStatus() {
	d := t.meets()
	if d.told = t.strangerStatus(); d.told == model.StrangersNoFix && d.Linger && t.cfg.Strangers.Stored {
		t.out.Call(protocol.ReadLingering{User: t.id})
	} else {
		t.showList(nil, d.told, "")
	}
}

func (t *turn) onLingeringRead(m *actors.Result) {
	switch d := t.meets(); {
	case d == nil || !d.Linger || t.strangerStatus() != model.StrangersNoFix:
	case m.Err != nil:
		t.failList(protocol.ListFailure{Cause: protocol.CauseDatabase, Err: m.Err})
	case m.Value.(bool):
		t.showList(nil, model.StrangersLingering, "")
	default:
		t.showList(nil, model.StrangersNoFix, "")
	}
}

// failList empties the list, which may have people who have since left, and reports the cause.
func (t *turn) failList(f protocol.ListFailure) {
	if t.cfg.Strangers.Stored {
		t.out.Call(f)
	}
	t.showList(nil, t.strangerStatus(), f.Cause)
}

// showList sends the first page of o, or an empty list for nil. After a failure, the user soon looks again.
func (t *turn) showList(o *outlook, status model.StrangerStatus, failure string) {
	d, rules := t.meets(), t.cfg.Strangers
	if d.awaits, d.told = 0, t.strangerStatus(); failure != "" {
		if status = model.StrangersUnavailable; d.looks != 0 {
			d.looks = min(d.looks, t.now+millis(t.cfg.Retry)<<5)
			t.wakeBy(d.looks)
		}
	}
	l := &model.Lookout{
		On: true, MinPeople: rules.MinPeople, Next: d.looks, Until: d.Until, Status: status, Cause: failure, Side: rules.Side(), Own: d.Meeting,
	}
	if d.unsure = status == model.StrangersNoFix && d.told == model.StrangersOK; d.unsure {
		l.Cause = causeUnconfirmed
	}
	if l.Next == 0 {
		l.Next = rules.Looks(t.id, t.now)
	}
	if d.limited && l.Status == model.StrangersOK {
		l.Status = model.StrangersLimit
	}
	if o != nil {
		var more bool
		if l.Near, more = o.Page(0); more && d.pool != "" {
			l.Pages = o
		}
	}
	d.shown = l
	t.notifyAll(model.Notice{Kind: model.Looked, Lookout: l})
}

// followWay notes where the user is, and whether that is news which another report has
// to confirm.
func (t *turn) followWay(at geo.Point) {
	d, rules := t.meets(), t.cfg.Strangers
	if d == nil {
		return
	}
	seconds := max(float64(t.now-d.lastAt)/1000, 1)
	leapt := geo.Distance(d.last, at) > fastest*seconds+position.ConfirmingDistance
	left := d.placed && rules.Snap(d.last) == d.from && rules.Snap(at) != d.from
	if leapt || left {
		d.since = t.now
	}
	d.last, d.lastAt = at, t.now
}

// mingleCoarsely handles a coarse fix, which may decide a wide cell.
func (t *turn) mingleCoarsely() {
	if t.cfg.Strangers != nil && !t.byArea() {
		t.followWay(t.position.At)
	}
}

// sure reports whether more than one report says where the user is.
func (t *turn) sure() bool { return t.heard-t.meets().since >= sureAfter }

// settleAmong follows a report. It tells the user at once if the status has changed. A user who
// had looked from elsewhere in an earlier session may look as soon as the new cell is sure.
func (t *turn) settleAmong() {
	d := t.meets()
	if d == nil || d.looks == 0 {
		return
	}
	switch status := t.strangerStatus(); {
	case status != d.told || status == model.StrangersNoFix && t.byArea() && !t.expired():
		t.mingle()
	case status == model.StrangersOK && !d.placed && !d.asking && d.retried != t.cfg.Strangers.ThisTick(t.now) && t.sure():
		d.retried = t.cfg.Strangers.ThisTick(t.now)
		t.lookAround()
	case d.unsure && !d.asking && t.sure(): // the list comes with the next tick
		t.showStatus()
	}
}

// onEstranged has the store say at the next look who is no stranger. Who has done that
// themselves sees it at once; to the other it must not look like more than a tick.
func (t *turn) onEstranged(m *protocol.Estranged) {
	d := t.meets()
	if d == nil {
		return
	}
	if d.changed = t.now; m.Mine && d.looks != 0 {
		t.lookAround()
	}
}
