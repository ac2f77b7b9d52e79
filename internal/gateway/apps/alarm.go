package apps

import (
	"slices"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// freshAlarm is the greatest age at which the point of an alarm says where the phone is now.
const freshAlarm = presence.Millis(2 * 60_000)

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

// confirmAlarm adds a heartbeat to a fresh alarm. Otherwise its point would lose against any later
// fix of another device, and the SOS would begin at a tablet that lies at home.
func (r *Report) confirmAlarm(points []point, now presence.Millis) {
	if len(r.Fixes) == 0 {
		return
	}
	newest := min(r.Fixes[len(r.Fixes)-1].TS, now)
	hasAlarm := slices.ContainsFunc(points, func(p point) bool {
		at, ok := p.saidAt(now)
		return p.sos && p.lat != "" && ok && at == newest
	})
	if hasAlarm && now-newest <= freshAlarm {
		r.Rests, r.RestAssumed = now, true
	}
}
