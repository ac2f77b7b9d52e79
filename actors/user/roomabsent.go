package user

import (
	"github.com/kith-nearby/kith/actors/user/internal/position"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
)

func (t *turn) onWatchAbsent(m *protocol.WatchAbsent) {
	for i := range t.devices() {
		if d := &t.devices()[i]; d.Conn == m.Conn {
			d.Mark(position.AbsentEvents, true)
		}
	}
}

// askForAbsent notes in m how the user's connections learn of changes among the absent.
func (s *State) askForAbsent(m *protocol.Enter) {
	m.NoRefresh = true
	for i := range s.devices() {
		switch d := &s.devices()[i]; {
		case d.Conn == 0:
		case d.Is(position.AbsentEvents):
			m.AbsentEvents = true
		default:
			m.NoRefresh = false
		}
	}
}

// wants reports whether the connection of d is sent m. A room may send a change among the absent in
// both forms.
func wants(d *device, m *protocol.News) bool {
	if d.Is(position.AbsentEvents) {
		return !m.Refresh
	}
	return m.News.Event != model.AbsentChanged
}
