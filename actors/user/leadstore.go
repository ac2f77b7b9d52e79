package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

const (
	storedDevices = 8
	// forgetAfter is the silence after which a device counts as new again.
	forgetAfter = presence.Millis(30 * 24 * 3_600_000)
	// savesPerStale is how often per StaleAfter the record of a user with several devices
	// is refreshed. History has no stills, so only the record shows that a resting leader
	// is alive.
	savesPerStale = 4
)

// lead returns the record of the devices, or nil if none leads.
func (t *turn) lead() *presence.Lead {
	leader := t.leader()
	if leader == nil {
		return nil
	}
	all := []presence.LeadDevice{leader.record()}
	for i := range t.devices() {
		if d := &t.devices()[i]; d != leader && d.anchor.ts != 0 {
			all = append(all, d.record())
		}
	}
	slices.SortStableFunc(all[1:], func(a, b presence.LeadDevice) int { return cmp.Compare(b.Heard, a.Heard) })
	return &presence.Lead{User: t.id, Saved: t.now, Devices: all[:min(len(all), storedDevices)]}
}

func (d *device) record() presence.LeadDevice {
	return presence.LeadDevice{
		ID: d.id, AnchorTS: d.anchor.ts, Moved: d.is(hasMoved), LastTS: d.last, Heard: d.heard, Every: presence.Millis(d.every),
	}
}

// saveLead stores the record. It does not before the stored one has been merged.
func (t *turn) saveLead() {
	if !t.marked(recalled) {
		return
	}
	if lead := t.lead(); lead != nil {
		t.out.Call(lead)
	}
}

// refreshLead has the record saved if a report of d is the leader's first in this period.
func (t *turn) refreshLead(d *device) {
	if len(t.devices()) == 1 || !d.is(leading) {
		return
	}
	period := max(millis(t.cfg.StaleAfter)/savesPerStale, 1)
	phase := presence.Millis(t.id) * 7919 % period // spreads the writes of all users
	if (d.heard+phase)/period != (t.now+phase)/period && t.contested() {
		t.leadChanged = true
	}
}

// contested reports whether a device besides the leader has ever sent a precise fix.
func (s *State) contested() bool {
	return slices.ContainsFunc(s.devices(), func(d device) bool { return !d.is(leading) && d.anchor.ts != 0 })
}

// recall merges the stored record into a new session. The device that reported first has
// led so far, and nobody has been told its position (U3). It keeps the lead only if it
// would have taken it from the stored leader.
func (t *turn) recall(stored *presence.Lead) {
	if stored == nil || t.marked(recalled) || !t.precise() {
		return
	}
	t.marks |= recalled
	e := evidence{first: true, byHand: t.leader() != nil && t.leader().byHand()}
	for i := range stored.Devices {
		was := &stored.Devices[i]
		if t.now-was.Heard >= forgetAfter {
			continue
		}
		d := t.device(was.ID)
		if d.merge(was); d.is(leading) {
			e.first, e.moved = was.AnchorTS == 0, d.is(hasMoved) && d.anchor.ts > was.AnchorTS
		}
	}
	if len(stored.Devices) > 0 && t.now-stored.Devices[0].Heard < forgetAfter {
		t.reinstate(&stored.Devices[0], e)
	}
	// The record of a single device is only kept from expiring.
	t.leadChanged = len(stored.Devices) != 1 || t.contested() || t.now-stored.Devices[0].Heard > forgetAfter/2
}

// merge adds what was stored of d to what this session knows.
func (d *device) merge(was *presence.LeadDevice) {
	d.heard, d.every = max(d.heard, was.Heard), max(d.every, int32(was.Every))
	if d.last == 0 {
		d.last = was.LastTS
	}
	switch {
	case was.Anchor != nil && d.anchor.known() && d.differs(was.Anchor):
		d.mark(hasMoved, true)
	case was.Anchor != nil:
		d.setAnchor(was.Anchor)
		d.mark(hasMoved, was.Moved)
	case d.anchor.ts == 0:
		d.anchor.ts = was.AnchorTS
	}
	if last := was.Last; last != nil && last.TS >= d.last {
		d.last, d.heard = last.TS, max(d.heard, last.TS)
		d.mark(mocked, last.Mock)
		d.track(last)
	}
}

// reinstate returns the lead to the stored leader, unless e outweighs it.
func (t *turn) reinstate(was *presence.LeadDevice, e evidence) {
	d, fix := t.device(was.ID), was.Last
	if t.leader() == nil { // the position came from the previous home's cache entry
		d.heard, d.last = max(d.heard, t.position.TS), max(d.last, t.position.TS)
		if t.promote(d); !t.contested() {
			d.heard, d.every = t.heard, max(d.every, int32(t.position.Lasts/3)) // its record is not refreshed
		}
	}
	if d.anchor.known() && (fix == nil || fix.TS < d.anchor.ts) {
		fix = d.anchorFix()
	}
	if d.is(leading) || fix == nil || t.yields(d, e) {
		return
	}
	t.promote(d)
	t.take(fix, 0)
}

// motion returns what a new home needs to judge d as this one would.
func (d *device) motion() actors.Motion {
	m := actors.Motion{
		Leads: d.is(leading), Moved: d.is(hasMoved), Halted: d.is(halted), Mock: d.is(mocked), Pause: d.pause,
		Anchor: presence.Fix{At: d.anchor.at, TS: d.anchor.ts, Accuracy: float32(d.accuracy)},
	}
	if j := d.jump; j != nil {
		m.JumpFrom, m.JumpTo, m.JumpElapsed, m.JumpHeard = j.from, j.to, j.elapsed, j.heard
	}
	return m
}

func (d *device) resumeMotion(m *actors.Motion) {
	d.setAnchor(&m.Anchor)
	d.pause = m.Pause
	d.mark(leading, m.Leads)
	d.mark(hasMoved, m.Moved)
	d.mark(halted, m.Halted)
	d.mark(mocked, m.Mock)
	if m.JumpHeard != 0 {
		d.jump = &jump{from: m.JumpFrom, to: m.JumpTo, elapsed: m.JumpElapsed, heard: m.JumpHeard}
	}
}
