package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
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
		Carried: d.is(carried), Guides: d.is(guides),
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

// refreshLead has the record saved if a report of d is the leader's first in this period. Other
// devices do so while the leader is stale.
func (t *turn) refreshLead(d *device) {
	if len(t.devices()) == 1 || !d.is(leading) && (t.leader() == nil || !t.stale(t.leader())) {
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
// led so far. It keeps the lead only if it would have taken it from the stored leader.
// untold is set if nobody has been told its position (U3).
func (t *turn) recall(stored *presence.Lead, untold bool) {
	if stored == nil || t.marked(recalled) {
		return
	}
	known := slices.DeleteFunc(slices.Clone(stored.Devices), func(d presence.LeadDevice) bool { return t.now-d.Heard >= forgetAfter })
	guide := max(0, slices.IndexFunc(known, func(d presence.LeadDevice) bool { return d.Guides }))
	if !t.precise() { // a backlog may wait for places
		if len(known) > 0 && len(t.devices()) > 0 {
			t.followLeader()
			t.device(known[guide].ID).mark(guides, true)
		}
		return
	}
	t.marks |= recalled
	var first presence.DeviceID
	e := evidence{first: true}
	if d := t.leader(); d != nil {
		first, e.byHand, e.moved = d.id, d.byHand(), d.is(hasMoved)
	}
	for i := range known {
		was := &known[i]
		d := t.device(was.ID)
		if away, moved := t.merge(d, was); d.is(leading) {
			e.first, e.away, e.moved = was.AnchorTS == 0, away, e.moved || moved
			e.silence = t.silenceOf(&device{heard: was.Heard, every: int32(was.Every)})
		}
	}
	if len(known) > 0 {
		t.followLeader()
		if guide > 0 {
			t.device(known[guide].ID).mark(guides, true)
		}
		if known[0].ID == stored.Devices[0].ID {
			t.reinstate(&known[0], e, untold)
		}
		t.followLeader()
		if d := t.device(known[guide].ID); !d.is(leading) && (t.leader() == nil || t.leader().id != first || !e.moved && !e.byHand) {
			d.mark(guides, true)
		}
	}
	// The record of a single device is only kept from expiring.
	t.leadChanged = len(known) != 1 || t.contested() || t.now-known[0].Heard > forgetAfter/2 || t.device(known[0].ID).is(carried) != known[0].Carried
}

// merge adds what was stored of d to what this session knows, and reports whether d may have moved
// in between, and whether it has.
func (t *turn) merge(d *device, was *presence.LeadDevice) (away, moved bool) {
	d.heard, d.every = max(d.heard, was.Heard), max(d.every, int32(was.Every))
	d.mark(carried, d.is(carried) || was.Carried || was.Moved)
	now, reported := d.anchorFix(), d.anchor.known()
	if d.is(leading) && !t.position.Coarse() {
		now = new(fixOf(t.position))
		now.Mock = d.is(mocked)
	}
	if was.Anchor != nil && !d.is(hasMoved) {
		d.setAnchor(was.Anchor)
		d.mark(hasMoved, was.Moved)
		if away = reported && d.differs(now); away {
			moved = t.trackAgain(d, now)
		}
	} else if d.anchor.ts == 0 {
		d.anchor.ts = was.AnchorTS
	}
	if d.last == 0 {
		d.last = was.LastTS
	}
	if last := was.Last; last != nil && last.TS >= d.last && !reported {
		d.last, d.heard = last.TS, max(d.heard, last.TS)
		d.mark(mocked, last.Mock)
		t.track(d, last)
	}
	return away, moved
}

// trackAgain measures a fix that d has already reported from its restored anchor. That fix need
// not be the newest of d, and must not replace it.
func (t *turn) trackAgain(d *device, fix *presence.Fix) (moved bool) {
	if t.moreDevices != nil {
		if newest, ok := t.moreDevices.newest[d.id]; ok {
			defer func() { t.moreDevices.newest[d.id] = newest }()
		}
	}
	_, moved = t.track(d, fix)
	return moved
}

// reinstate returns the lead to the stored leader, unless e outweighs it.
func (t *turn) reinstate(was *presence.LeadDevice, e evidence, untold bool) {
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
	if t.moreDevices != nil {
		if own, ok := t.moreDevices.newest[d.id]; ok && (fix == nil || own.TS > fix.TS) { // reported while the record was read
			fix = &own
		}
	}
	e.together = fix != nil && geo.Distance(fix.At, t.at) <= together
	switch {
	case d.is(leading), fix == nil && !t.sosOn(), t.yields(d, t.leader(), e):
	case fix != nil && !t.stale(d):
		t.promote(d)
		t.take(fix, 0)
	case untold && !t.ready: // its fix may be from a time of hiding, so the user is nowhere
		t.promote(d)
		t.extra.name, t.position, t.located, t.heard, t.selfChanged = t.public(), nil, false, d.heard, true
		t.extra.firstFeed = nil
	}
}

// motion returns what a new home needs to judge d as this one would.
func (s *State) motion(d *device) actors.Motion {
	m := actors.Motion{
		Leads: d.is(leading), Moved: d.is(hasMoved), Halted: d.is(halted), Mock: d.is(mocked), Pause: d.pause,
		Anchor: presence.Fix{At: d.anchor.at, TS: d.anchor.ts, Accuracy: float32(d.accuracy)},
	}
	m.Carried, m.Guides, m.Doubts = d.is(carried), d.is(guides), d.doubts()
	if s.moreDevices != nil && !m.Leads {
		if fix, ok := s.moreDevices.newest[d.id]; ok {
			m.Newest = &fix
		}
	}
	if j := d.jump; j != nil {
		m.JumpFrom, m.JumpTo, m.JumpElapsed, m.JumpHeard = j.from, j.to, j.elapsed, j.heard
	}
	return m
}

func (s *State) resumeMotion(d *device, m *actors.Motion) {
	d.setAnchor(&m.Anchor)
	d.pause = m.Pause
	d.setDoubts(m.Doubts)
	if m.Newest != nil && s.moreDevices != nil {
		s.moreDevices.newest[d.id] = *m.Newest
	}
	d.mark(carried, m.Carried || m.Moved)
	d.mark(guides, m.Guides)
	d.mark(leading, m.Leads)
	d.mark(hasMoved, m.Moved)
	d.mark(halted, m.Halted)
	d.mark(mocked, m.Mock)
	if m.JumpHeard != 0 {
		d.jump = &jump{from: m.JumpFrom, to: m.JumpTo, elapsed: m.JumpElapsed, heard: m.JumpHeard}
	}
}
