package user

import (
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

func (t *turn) onWatchSelf(m *protocol.WatchSelf) {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Conn == m.Conn {
			d.Mark(position.Watching, true)
			t.pushSelf(d)
		}
	}
}

// pushSelves pushes the user's own position to the connections that watch it.
func (t *turn) pushSelves() {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Is(position.Watching) {
			t.pushSelf(d)
		}
	}
}

func (t *turn) pushSelf(to *device) {
	if t.located && !t.ready {
		return // the stored leader may still replace the position
	}
	self := &model.Self{Position: t.position}
	if t.position != nil {
		self.Until = model.StaleAt(t.heard, millis(t.cfg.StaleAfter), t.lasts())
		if d := t.set.Leader(); d != nil {
			self.Device, self.Here, self.Mock = d.ID, d == to, d.Mock()
		}
	}
	protocol.Push(t.out, to.Conn, &model.Change{Self: self})
}
