package webhook

import (
	"encoding/json"
	"time"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/wire"
)

func notificationBody(e *store.Event) []byte {
	m := e.Notification
	text, _ := json.Marshal(notify.NotificationEvent{ // cannot fail: text and numbers
		Type: wire.Notification, Timestamp: isoTime(e.Of.At),
		Data: notify.NotificationData{User: e.User, Notification: notify.Payload(m.Alert, m.UserName)},
	})
	return text
}

func isSOS(m *store.PushMessage) bool { return m.Alert.Kind == model.SOSAlert }

// discard ends the notifications that are withheld or have expired, whether or not they are due
// or the endpoint is paused. It returns their number.
func (s *sender) discard(events []store.Event) (n int) {
	for i := range events {
		e := &events[i]
		if _, sent := s.sent[sequenceOf(e)]; sent || e.Notification == nil {
			continue
		}
		var outcome string
		switch lifetime, _ := notify.Limits(isSOS(e.Notification)); {
		case e.Notification.Withheld:
			outcome = "withheld"
		case s.now().Sub(time.UnixMilli(int64(e.Of.At))) >= lifetime:
			outcome = "expired"
		default:
			continue
		}
		s.metrics.events.WithLabelValues(s.label(), outcome).Inc()
		s.sent[sequenceOf(e)] = struct{}{}
		s.over = append(s.over, *e)
		n++
	}
	return n
}
