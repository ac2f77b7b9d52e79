package sqlstore

import (
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// After the end of an opt-in, the next one that names no pool enters the same pool.
const (
	poolKept     = dayMillis                    // if the user is still admitted
	poolRequired = presence.Millis(10 * 60_000) // otherwise it is refused for this long, and then public
)

// next returns the opt-in that results from o, or the error of o.Check.
func (m *meetingRow) next(o store.OptIn) (presence.Meeting, error) {
	check := o.Check
	if check == nil {
		check = func(presence.Meeting) error { return nil }
	}
	if age := o.Now - m.lastEnd; o.Pool == nil && m.Until <= o.Now && m.lastPool != "" && age < poolKept {
		kept := o.MeetingChange
		kept.Pool = &m.lastPool
		next := kept.On(m.Meeting, o.Now)
		if err := check(next); err == nil || age < poolRequired {
			return next, err
		}
	}
	next := o.On(m.Meeting, o.Now)
	return next, check(next)
}
