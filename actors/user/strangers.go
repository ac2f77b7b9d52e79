package user

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Strangers are told of a user what `area` friends are: the told cell. They meet in the
// actors of actors/cell, and picks.go has whom of them a user is shown. The store says
// from which cell a user may look, so that no new session gets more than an old one.

// meeting is what a user keeps who meets strangers.
type meeting struct {
	presence.Meeting
	in      geo.Cell        // whose actor was told that the user is there; 0 = none
	said    presence.Millis // when
	appears presence.Millis // when it is told next
	looks   presence.Millis // when the user is next shown who is there; 0 = never was

	last    geo.Point // where the user was last…
	lastAt  presence.Millis
	since   presence.Millis // …and since when reports agree that they are about there
	from    geo.Point       // the cell from which the user looks
	placed  bool            // from is known
	asking  bool            // the store is being asked for from and apart
	changed presence.Millis // when apart may have changed, if that is not read yet; 0 = it has not
	apart   []presence.UserID
	shown   *presence.Lookout // to all connections
}

func (d *meeting) empty() bool { return d == nil }

// Who leaves the cell from which they look, or leaps, is believed to have done so once a
// later report agrees. The limit holds also where fixes are believed at once.
const (
	sureAfter = presence.Millis(5000)
	fastest   = 100 // m/s
)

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
	case *actors.SeeStrangers:
		t.onSeeStrangers(m)
	case *actors.Permitted:
		t.onPermitted(m)
	case *actors.Surroundings:
		t.onSurroundings(m)
	case *actors.Estranged:
		t.reviewRooms()
		t.onEstranged(m)
	default:
		return false
	}
	return true
}

// onSeeStrangers has the user meet strangers for a time, or no more.
func (t *turn) onSeeStrangers(m *actors.SeeStrangers) {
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
	if !t.precise() {
		t.showStrangers(nil)
		return
	}
	t.mingle()
}

func (t *turn) goMeeting(m presence.Meeting) {
	d := t.meets()
	if d == nil {
		d = &meeting{last: t.at, lastAt: t.now, since: t.now, changed: t.now, appears: t.cfg.Strangers.Appears(t.id, t.now)}
		t.more().meeting = d
		t.wakeBy(d.appears)
	}
	d.Meeting = m
	t.wakeBy(d.Until)
}

// resumeMeeting goes on with what an earlier session began, or ends what the user has
// turned off at another node, unless the user has decided since it was read.
func (t *turn) resumeMeeting(m *actors.FriendsLoaded, met bool) {
	switch on := m.Meeting.Until > t.now; {
	case t.cfg.Strangers == nil || met:
	case on && !t.ready && t.meets() == nil:
		t.goMeeting(m.Meeting)
	case !on && t.ready && t.meets() != nil:
		t.partFromStrangers()
	}
}

// mingle lets strangers see the user from the next tick on, and shows who is there.
func (t *turn) mingle() {
	d := t.meets()
	if d == nil || !t.ready || !t.precise() {
		return
	}
	d.looks = 0
	if t.areaShown() { // else the store writes first which cell that is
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
	t.notifyAll(presence.Notice{Kind: presence.Looked, Lookout: &presence.Lookout{MinPeople: t.cfg.Strangers.MinPeople}})
}

// appear says in which cell the user is. It is called at each tick, and when the told
// cell is made anew.
func (t *turn) appear() {
	d := t.meets()
	if d == nil || t.vague || t.area == nil || t.area.shown == nil {
		return
	}
	if t.all == presence.None {
		t.disappear()
	} else {
		at := t.area.shown.At
		if in := t.cfg.Strangers.Cells.At(at); in != d.in {
			t.disappear()
			d.in = in
		}
		d.said = t.now
		t.out.Start(actors.Cell(d.in), &actors.Appear{
			User: t.id, Session: t.session, At: at, Name: d.Name, Seen: presence.LatelyAt(t.now - t.heard),
		})
	}
	if d.looks == 0 {
		t.lookAround()
	}
}

func (t *turn) disappear() {
	if d := t.meets(); d != nil && d.in != 0 {
		t.out.Send(actors.Cell(d.in), &actors.Disappear{User: t.id, Session: t.session})
		d.in = 0
	}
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
	if d.looks != 0 && t.now >= d.looks {
		t.lookAround()
	}
}

// lookAround asks who is there, and the store before it if need be.
func (t *turn) lookAround() {
	d := t.meets()
	d.looks = t.cfg.Strangers.Looks(t.id, t.now)
	t.wakeBy(d.looks)
	if t.all == presence.None || t.vague || t.area == nil || t.area.shown == nil {
		t.showStrangers(nil)
		return
	}
	from, sure := t.area.shown.At, t.sure()
	if d.placed && !sure {
		from = d.from
	}
	switch {
	case d.asking:
	case d.placed && d.changed == 0 && from == d.from:
		t.out.Start(actors.Mirror, &actors.LookAround{User: t.id, From: from})
	default:
		tick := t.cfg.Strangers.TickTime(t.cfg.Strangers.TickAt(t.now))
		if d.asking = true; d.changed < tick {
			d.changed = 0
		}
		t.out.Permit(&actors.Permitting{From: from, Sure: sure, Tick: tick})
	}
}

// onPermitted looks from where the store lets the user look. If it cannot say, the last
// answer stays.
func (t *turn) onPermitted(m *actors.Permitted) {
	d := t.meets()
	if d == nil || !d.asking {
		return
	}
	d.asking = false
	if m.Err != nil {
		d.changed = t.now
		d.looks = min(d.looks, t.now+millis(t.cfg.Retry)<<5)
		t.wakeBy(d.looks)
		return
	}
	d.from, d.placed, d.apart = m.From, !m.None, m.Apart
	if !d.placed {
		t.showStrangers(nil)
		return
	}
	t.out.Start(actors.Mirror, &actors.LookAround{User: t.id, From: d.from})
}

// onSurroundings shows whom of the people around the user may see.
func (t *turn) onSurroundings(m *actors.Surroundings) {
	if d := t.meets(); d != nil && d.placed && m.From == d.from && t.all != presence.None {
		t.showStrangers(t.pick(m))
	}
}

func (t *turn) showStrangers(near []presence.Stranger) {
	d, rules := t.meets(), t.cfg.Strangers
	next := d.looks
	if next == 0 {
		next = rules.Looks(t.id, t.now)
	}
	d.shown = &presence.Lookout{On: true, Near: near, MinPeople: rules.MinPeople, Next: next, Until: d.Until}
	t.notifyAll(presence.Notice{Kind: presence.Looked, Lookout: d.shown})
}

// followWay notes where the user is, and whether that is news which another report has
// to confirm.
func (t *turn) followWay() {
	d := t.meets()
	if d == nil {
		return
	}
	seconds := max(float64(t.now-d.lastAt)/1000, 1)
	leapt := geo.Distance(d.last, t.at) > fastest*seconds+agree
	left := d.placed && presence.AreaGrid.Beyond(d.from, d.last) == 0 && presence.AreaGrid.Beyond(d.from, t.at) > 0
	if leapt || left {
		d.since = t.now
	}
	d.last, d.lastAt = t.at, t.now
}

// sure reports whether more than one report says where the user is.
func (t *turn) sure() bool { return t.heard-t.meets().since >= sureAfter }

// settleAmong lets a user look as soon as it is sure where they are, who had looked from
// elsewhere in the session before.
func (t *turn) settleAmong() {
	if d := t.meets(); d != nil && !d.placed && !d.asking && d.looks != 0 && t.sure() {
		t.lookAround()
	}
}

// onEstranged has the store say at the next look who is no stranger. Who has done that
// themselves sees it at once; to the other it must not look like more than a tick.
func (t *turn) onEstranged(m *actors.Estranged) {
	d := t.meets()
	if d == nil {
		return
	}
	if d.changed = t.now; m.Mine && d.looks != 0 {
		t.lookAround()
	}
}
