package user

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

func (t *turn) onWatchSelf(m *actors.WatchSelf) {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.conn == m.Conn {
			d.mark(watching, true)
			t.pushSelf(d)
		}
	}
}

// pushSelves pushes the user's own position to the connections that watch it.
func (t *turn) pushSelves() {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.is(watching) {
			t.pushSelf(d)
		}
	}
}

func (t *turn) pushSelf(to *device) {
	if t.located && !t.ready {
		return // the stored leader may still replace the position
	}
	self := &presence.Self{Position: t.position}
	if t.position != nil {
		self.Until = presence.StaleAt(t.heard, millis(t.cfg.StaleAfter), t.lasts())
		if d := t.leader(); d != nil {
			self.Device, self.Here, self.Mock = d.id, d == to, d.is(mocked)
		}
	}
	t.out.Push(to.conn, &presence.Change{Self: self})
}
