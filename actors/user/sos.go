package user

import "github.com/kith-nearby/kith/presence"

// sosEvery is the least time between two positions of an SOS whose sender hides from nobody.
const sosEvery = presence.Millis(10_000)

func (s *State) sosOn() bool {
	a := s.watching()
	return a != nil && a.SOS
}

// sameRequest reports whether two lists have an SOS that was not sent again between them.
func sameRequest(a, b *presence.Watchlist) bool {
	return a.SOS && b.SOS && a.SOSDevice == b.SOSDevice && a.SOSRequested == b.SOSRequested
}

// followSender gives priority to the device that is stored with the SOS. The TakeLead of
// that request reaches no actor that starts later, or that runs on another node.
func (t *turn) followSender() {
	if a := t.watching(); a != nil && a.SOSDevice != "" && !a.followed {
		a.followed = true
		t.apply(new(t.set.RestoreSOS(new(t.context()), a.SOSDevice, a.SOSRequested)), 0)
	}
}

// withheld reports whether the position is kept from an SOS. An SOS has one position for all friends,
// so one that some of them may not see must be the user's current one.
func (t *turn) withheld() bool {
	staleAt := func(at presence.Millis) presence.Millis {
		return presence.StaleAt(at, millis(t.cfg.StaleAfter), t.lasts())
	}
	switch {
	case t.set.Superseded():
		return true
	case t.now < staleAt(t.vouched()) && !t.marked(late) && !t.set.Recalled() && !(t.marked(limited) && t.set.Due() != 0):
		return false
	}
	return t.marked(limited) || t.all == presence.None || !t.marked(listRead) || t.friendsSince() > staleAt(t.heard)
}

// sosPosition returns what `exact` and `area` friends may see, and whether that is still being read or stored.
func (t *turn) sosPosition() (fix, cell *presence.Position, loading bool) {
	fix = t.position
	if f, until := t.set.Deferred(new(t.context())); f != nil && t.now >= until {
		fix = fix.Copy()
		fix.At, fix.TS, fix.Accuracy, fix.Speed, fix.Heading = f.At, f.TS, f.Accuracy, f.Speed, f.Heading
	}
	switch {
	case fix == nil || t.withheld():
		return nil, nil, !t.marked(listRead) && t.extra != nil && t.extra.syncing != nil
	case !t.located || !t.ready:
		return fix, nil, t.located
	case t.area == nil || !t.area.on:
		return fix, nil, false
	case !t.areaShown():
		return fix, nil, true
	}
	return fix, t.positionFor(presence.Area), false
}

// updateSOS records the position of an SOS.
func (t *turn) updateSOS(a *alerts) {
	fix, cell, _ := t.sosPosition()
	if fix == nil || t.located && !t.ready {
		return
	}
	// A wider share reveals the stored position, which must then be the current one.
	switch moved, hides := fix != a.fix, a.Hides || t.all != presence.Exact; {
	case cell != a.cell, moved && (hides || t.now >= a.sosAt):
		a.fix, a.cell, a.sosAt = fix, cell, t.now+sosEvery
		t.out.Call(&presence.Observation{Kind: presence.SOSAlert, User: t.id, Fix: fix, Cell: cell})
	case moved:
		t.wakeBy(a.sosAt)
	}
}
