package apps

import (
	"strings"

	"github.com/kith-nearby/kith/presence"
)

func isSOS(alarm string) bool { return strings.EqualFold(alarm, "sos") }

// noteAlarm takes the alarm of p, whatever the age of its position: a phone without
// reception sends the last one that it knows.
func (r *Report) noteAlarm(p *point, now presence.Millis) {
	// Only Traccar Client 9 retries. A second alarm of other versions is a second press.
	at, unreadable := p.millis(now)
	identified := r.Format == Traccar && p.time != "" && unreadable == nil
	switch {
	case !identified:
		r.AlarmAt = 0
	case !r.SOS:
		r.AlarmAt = presence.Millis(at)
	case r.AlarmAt != 0:
		r.AlarmAt = max(r.AlarmAt, presence.Millis(at))
	}
	r.SOS = true
}
