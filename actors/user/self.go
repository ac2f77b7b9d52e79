package user

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

// stepSelf handles the requests to watch the user's own position, and reports whether m is one.
func (t *turn) stepSelf(m actors.Message) bool {
	switch m := m.(type) {
	case *protocol.WatchSelf:
		t.onWatchSelf(m)
	case *protocol.WatchExposure:
		t.onWatchExposure(m)
	default:
		return false
	}
	return true
}

func (t *turn) onWatchSelf(m *protocol.WatchSelf) {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Conn == m.Conn {
			d.Mark(position.Watching, true)
			if self := t.self(d); self != nil {
				protocol.Push(t.out, d.Conn, &model.Change{Self: self})
			}
		}
	}
}

// pushSelves pushes the user's own position and its exposure to the connections that watch either.
// A device has no room for a second flag, so the gateway drops the one that its client has not asked for.
func (t *turn) pushSelves() {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Is(position.Watching) {
			change := &model.Change{Exposure: t.exposure(d)}
			if t.selfChanged {
				change.Self = t.self(d)
			}
			protocol.Push(t.out, d.Conn, change)
		}
	}
}

// provisional reports whether the stored leader may still replace the position.
func (s *State) provisional() bool { return s.located && !s.ready }

// self returns nil while the position is provisional.
func (t *turn) self(to *device) *model.Self {
	if t.provisional() {
		return nil
	}
	self := &model.Self{Position: t.position}
	if t.position != nil {
		self.Until = model.StaleAt(t.heard, millis(t.cfg.StaleAfter), t.lasts())
		if d := t.set.Leader(); d != nil {
			self.Device, self.Here, self.Mock = d.ID, d == to, d.Mock()
		}
	}
	return self
}
