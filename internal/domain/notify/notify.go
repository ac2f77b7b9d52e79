package notify

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// RequestAlert says that the alert's user has sent a friend request. Only queues of notifications
// store it, so it is numbered apart from the kinds of package presence.
const RequestAlert model.AlertKind = 128

// GreetingAlert is a greeting or a reply, or with On an acceptance. The alert's Place is the id of the
// greeting, and its Name the other person's alias. Until the acceptance, its User is that id too.
const GreetingAlert model.AlertKind = 129

// NotificationPayload is the JSON of a notification. Its name is that of its OpenAPI schema.
type NotificationPayload struct {
	Type     string            `json:"type" enum:"sos,place,near,silent,battery,sos_reminder,test,sign_in,friend_request,greeting"`
	User     presence.PublicID `json:"user" example:"bob" doc:"Whom it is about. In greeting, the id of the greeting until it is accepted"`
	UserName string            `json:"user_name,omitempty" example:"Bob" doc:"That user's name at the time of sending. In greeting, the alias until it is accepted"`
	TS       presence.Millis   `json:"ts" doc:"When it happened, in Unix milliseconds"`
	On       *bool             `json:"on,omitempty" doc:"Whether the SOS has begun or ended; only in sos"`
	Place    model.PlaceID     `json:"place,omitempty" doc:"The id of the place; only in place"`
	Name     *string           `json:"name,omitempty" doc:"The name of the place in place, of the new browser in sign_in, and the alias in greeting"`
	Event    string            `json:"event,omitempty" enum:"arrived,left,message,accepted" doc:"arrived or left in place; message or accepted in greeting"`
	Greeting string            `json:"greeting,omitempty" doc:"The id of the greeting; only in greeting"`
}

// NotificationEvent is the body of the webhook request.
type NotificationEvent struct {
	Type      string           `json:"type" enum:"notification"`
	Timestamp string           `json:"timestamp" format:"date-time" example:"2026-12-18T19:04:05.678Z" doc:"When it was queued, in UTC"`
	Data      NotificationData `json:"data"`
}

// NotificationData is the content of a NotificationEvent.
type NotificationData struct {
	User         presence.PublicID   `json:"user" example:"ann" doc:"The recipient"`
	Notification NotificationPayload `json:"notification"`
}

// Payload describes an alert. userName is the name of the alert's user.
func Payload(a *model.Alert, userName string) NotificationPayload {
	p := NotificationPayload{Type: a.Kind.String(), User: a.User, UserName: userName, TS: a.TS}
	switch a.Kind {
	case RequestAlert:
		p.Type = "friend_request"
	case GreetingAlert:
		p.Type, p.Greeting, p.Name, p.Event = "greeting", string(a.Place), &a.Name, "message"
		if a.On {
			p.Event = "accepted"
		}
		if stillStrangers := string(a.User) == p.Greeting; stillStrangers || userName == "" {
			p.UserName = a.Name
		}
	case model.SOSAlert:
		p.On = &a.On
	case model.SignInAlert:
		p.Name = &a.Name
	case model.PlaceAlert:
		p.Place, p.Name, p.Event = a.Place, &a.Name, "left"
		if a.On {
			p.Event = "arrived"
		}
	}
	return p
}

// Limits returns how long a notification is tried, and the longest delay before a retry.
func Limits(sos bool) (lifetime, maxRetry time.Duration) {
	if sos {
		return 24 * time.Hour, time.Minute
	}
	return time.Hour, 5 * time.Minute
}
