package user

import (
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// All connections of a user share one view. Its radius is the one requested last, for as
// long as a connection that requested it is open (U18).

// radiusState is the grace period of a radius whose connection has closed.
type radiusState struct {
	radiusUntil presence.Millis // when the radius ends; 0 = never
}

func (r *radiusState) empty() bool { return r.radiusUntil == 0 }

// onSetRadius changes how far the user sees. Friends must know, since it changes
// what they owe.
func (t *turn) onSetRadius(m *protocol.SetRadius) {
	t.setRadius(m.Radius)
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Conn != 0 && (m.Conn == 0 || m.Conn == d.Conn) {
			d.Radius = t.radius
		}
	}
	if t.located && !t.settling() {
		t.pushFull(0)
	}
}

func (t *turn) setRadius(metres float32) {
	metres = min(max(metres, MinRadius), t.cfg.MaxRadius)
	if metres == t.radius {
		return
	}
	t.everyone() // dormant friends have the previous radius
	t.radius, t.made = metres, [8]*protocol.Told{}
	t.muted = true
	t.lookAgain(false)
	t.muted = false
	for i := range t.everyone() {
		t.owe(&t.active[i], asked)
	}
	t.lookAtAll()
}

// requestedRadius is the current radius if an open connection requested it, else that of
// the newest connection that requested one, else the default.
func (s *State) requestedRadius() float32 {
	newest := &device{Radius: s.cfg.Radius}
	for i := range s.devices() {
		switch d := &s.devices()[i]; {
		case d.Radius == s.radius:
			return s.radius
		case d.Radius != 0 && d.Conn > newest.Conn:
			newest = d
		}
	}
	return newest.Radius
}

// endRadius drops a radius whose connection has closed.
func (t *turn) endRadius() {
	radius := t.requestedRadius()
	if radius == t.radius {
		return
	}
	t.setRadius(radius)
	if t.located && t.watched() {
		t.pushFull(0)
	}
}

// endRadiusLater keeps the radius of the last connection through the grace, so that a
// reconnect causes no event. A report over HTTP ends it sooner.
func (t *turn) endRadiusLater() {
	if t.radius != t.cfg.Radius {
		t.more().radiusUntil = t.now + millis(t.cfg.Grace)
		t.wakeBy(t.extra.radiusUntil)
	}
}

func (t *turn) radiusDue() presence.Millis { return t.extra.radiusUntil }

func (t *turn) tickRadius() {
	if x := t.extra; x.radiusUntil != 0 && t.now >= x.radiusUntil {
		if t.conns == 0 && t.now >= t.quit { // the grace period has been extended
			x.radiusUntil = t.quitAt()
			return
		}
		x.radiusUntil = 0
		t.endRadius()
	}
}
