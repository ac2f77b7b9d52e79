package apps

import (
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// The alarm of an older point is ignored, so that a delayed request does not restart an SOS
// that has ended. In milliseconds.
const (
	// Traccar Client 9 queues its alarm with a new position.
	queuedAlarmAge = day / 24
	// Versions 7 and 10 send theirs once, but possibly with the phone's last known position.
	directAlarmAge = day
)

func isSOS(alarm string) bool { return strings.EqualFold(alarm, "sos") }

// recentAlarm reports whether the alarm of p still counts. Without a usable time it does.
func (p *point) recentAlarm(format Format, now presence.Millis) bool {
	limit := presence.Millis(directAlarmAge)
	if format == Traccar {
		limit = queuedAlarmAge
	}
	at, ok := p.saidAt(now)
	return !ok || now-at <= limit
}
