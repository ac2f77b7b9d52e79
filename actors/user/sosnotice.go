package user

import (
	"github.com/kith-nearby/kith/internal/actor/sosnotice"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// onRevise does for the calls that a new connection has read what onNoticed does for a live one.
func (t *turn) onRevise(m *sosnotice.Revise) {
	calls := make([]model.Alert, len(m.Calls))
	for i := range m.Calls {
		calls[i] = *t.withNewerDot(&m.Calls[i])
	}
	t.out.Reply(m.Ask, calls)
}

// withNewerDot moves a friend's SOS to the position that the view shows, if that is newer (U31).
// An SOS passes through the database and positions do not, so an outage can let them overtake it.
func (t *turn) withNewerDot(a *model.Alert) *model.Alert {
	if a.Kind != model.SOSAlert || !a.Located || a.Precision != presence.Exact {
		return a
	}
	f, dot := t.shownAs(a.User)
	confirmed := f != nil && !f.has(jumped) // no frame of the SOS would follow the withdrawal of a jump
	if !confirmed || dot.Precision != presence.Exact || dot.TS <= a.TS {
		return a
	}
	moved := *a
	moved.At, moved.TS, moved.Accuracy = dot.At, dot.TS, 0
	if dot.Accuracy > 0 {
		moved.Accuracy = dot.Accuracy
	}
	return &moved
}

// shownAs returns the near or far friend with a public id, and the position at which they are shown.
func (t *turn) shownAs(user presence.PublicID) (*friend, *presence.Position) {
	for i := range t.active {
		if f := &t.active[i]; f.has(near) && f.slot.shown.User == user {
			return f, f.slot.shown
		}
	}
	if t.extra != nil && t.extra.far != nil {
		for id, p := range t.extra.far.pins {
			if dot := p.shown.Position; dot != nil && dot.User == user {
				return t.find(id), dot
			}
		}
	}
	return nil, nil
}
