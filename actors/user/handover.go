package user

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

const (
	// claimHolds is how long a new actor waits for the socket or report it was claimed for.
	claimHolds = presence.Millis(1000)
	// resumeSettle replaces Config.Settle in a resumed session. Clients keep their previous
	// view meanwhile, and friends may be changing homes too.
	resumeSettle = presence.Millis(5000)
)

// betweenHomes handles the messages about the user's home, and reports whether m is one.
func (t *turn) betweenHomes(m actors.Message) bool {
	switch m := m.(type) {
	case *actors.Superseded:
		t.onSuperseded(m)
	case *actors.Claimed:
		t.onClaimed(m)
	case *actors.HandOver:
		t.onHandOver(m)
	case *actors.Renew:
		t.onRenew(m)
	case *abandoned:
		t.onAbandoned(m)
	case *actors.Fenced:
		t.handOver()
	default:
		return false
	}
	return true
}

// onClaimed takes the session number of the claim, and continues the previous session.
func (t *turn) onClaimed(m *actors.Claimed) {
	if t.said == 0 && !t.listed || m.Session > t.session {
		t.session = m.Session
	}
	t.setName(m.User)
	t.quitAfter(t.now + claimHolds)
	if m.Resume != nil && t.position == nil {
		t.resume(m.Resume)
		return
	}
	t.onResync() // an actor that ran already announces its new number
}

func (t *turn) resume(c *actors.Checkpoint) {
	t.quitAfter(c.Until)
	if c.Radius != 0 {
		t.radius = min(max(c.Radius, MinRadius), t.cfg.MaxRadius)
		t.endRadiusLater()
	}
	if c.Tracked {
		t.trackInRooms()
	}
	for _, was := range c.Devices {
		d := t.device(was.ID)
		d.seq, d.last, d.sent, d.heard, d.every = was.Seq, was.Last, was.Sent, was.Heard, was.Every
		d.resumeMotion(&was.Motion)
	}
	t.recalled = c.Recalled
	t.heard, t.still = min(c.Heard, t.now), c.Still
	for i := range c.Fixes {
		t.take(&c.Fixes[i], 0)
		t.position.Lasts = c.Lasts // nobody has been shown it yet
	}
	if t.settling() {
		t.extra.resumed, t.extra.settleBy = c, t.now+resumeSettle
	}
}

// resuming reports whether the first view of a resumed session is still incomplete.
func (s *State) resuming() bool { return s.settling() && s.extra.resumed != nil }

// wasNear reports whether f was in the view that is being resumed.
func (s *State) wasNear(f *friend) bool {
	return s.resuming() && contains(s.extra.resumed.Near, f.id())
}

// greetingsCrossed reports whether a friend in range has spoken without knowing where the
// user is, as when both change homes at once. That friend enters the view with its reply.
func (t *turn) greetingsCrossed() bool {
	if !t.cfg.Routed {
		return false
	}
	for i := range t.active {
		f := &t.active[i]
		if f.has(knows) && f.has(toldFollows) && !f.has(follows|hides) && t.to(f) <= float64(presence.ExitRadius(t.radius)) {
			return true
		}
	}
	return false
}

func (t *turn) onHandOver(m *actors.HandOver) {
	if m.Session <= t.session {
		t.out.Reply(m.Ask, (*actors.Checkpoint)(nil))
		return
	}
	t.out.Reply(m.Ask, t.checkpoint())
	t.handOver()
}

func (t *turn) checkpoint() *actors.Checkpoint {
	c := &actors.Checkpoint{Heard: t.heard, Still: t.still, Tracked: t.tracked, Lasts: t.lasts(), Until: t.quit, Radius: t.radius, Recalled: t.recalled}
	if t.conns > 0 {
		c.Until = max(c.Until, t.now+millis(t.cfg.Grace))
	}
	if p := t.position; p != nil {
		fix := presence.Fix{At: p.At, TS: p.TS, Accuracy: p.Accuracy, Speed: p.Speed, Heading: p.Heading, Battery: p.Battery}
		if t.located && fix.Coarse() {
			c.Fixes = append(c.Fixes, presence.Fix{At: t.at, TS: p.TS})
		}
		c.Fixes = append(c.Fixes, fix)
	}
	for _, d := range t.devices {
		c.Devices = append(c.Devices, actors.DeviceCheckpoint{ID: d.id, Seq: d.seq, Last: d.last, Sent: d.sent, Heard: d.heard, Every: d.every, Motion: d.motion()})
	}
	if t.resuming() {
		c.Near = slices.Clone(t.extra.resumed.Near)
	}
	for i := range t.active {
		if f := &t.active[i]; f.has(near) {
			c.Near = append(c.Near, f.id())
		}
	}
	slices.Sort(c.Near)
	return c
}

func (t *turn) onRenew(m *actors.Renew) {
	if t.listed && t.now-t.heard >= m.Idle {
		t.cache(false)
	}
}
