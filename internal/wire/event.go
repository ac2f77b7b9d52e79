package wire

import (
	"encoding/json"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The types of events.
const (
	FriendNear = "friend.near"
	FriendGone = "friend.gone"

	PlaceArrived = "place.arrived"
	PlaceLeft    = "place.left"
	UserSOS      = "user.sos"

	FriendshipStarted = "friendship.started"
	FriendshipEnded   = "friendship.ended"

	Notification = "notification"

	StrangerGreeted  = "stranger.greeted"
	StrangerReplied  = "stranger.replied"
	StrangerReported = "stranger.reported"
)

// Events lists the types of events.
var Events = []string{FriendNear, FriendGone, PlaceArrived, PlaceLeft, UserSOS, FriendshipStarted, FriendshipEnded, Notification, StrangerGreeted, StrangerReported, StrangerReplied}

// Event is what a webhook is sent: the form that Standard Webhooks 1.0 advises.
type Event struct {
	Type      string     `json:"type" enum:"friend.near,friend.gone"`
	Timestamp string     `json:"timestamp" format:"date-time" example:"2026-12-18T19:04:05.678Z" doc:"When it happened, in UTC"`
	Data      FriendData `json:"data"`
}

// FriendData is of which two an event tells.
type FriendData struct {
	User     presence.PublicID `json:"user" example:"ann" doc:"Whose view it is"`
	Friend   presence.PublicID `json:"friend" example:"bob" doc:"Who came into it, or left it"`
	N        uint64            `json:"n" doc:"Rises by 1 with each event of this user and friend"`
	Distance *float64          `json:"distance_m,omitempty" doc:"Metres; of friend.near only"`
}

// AlertEvent is what a webhook is sent of an arrival, a departure or an SOS.
type AlertEvent struct {
	Type      string    `json:"type" enum:"place.arrived,place.left,user.sos"`
	Timestamp string    `json:"timestamp" format:"date-time" example:"2026-12-18T19:04:05.678Z" doc:"When it happened, in UTC"`
	Data      AlertData `json:"data"`
}

// AlertData is the content of an AlertEvent.
type AlertData struct {
	User  presence.PublicID `json:"user" example:"ann"`
	N     uint64            `json:"n" doc:"Rises, with gaps, with each alert of this user"`
	Place model.PlaceID     `json:"place,omitempty" example:"home" doc:"The id of the place; not in user.sos"`
	Name  string            `json:"name,omitempty" example:"Home" doc:"The name of the place; not in user.sos"`
	On    *bool             `json:"on,omitempty" doc:"Whether the SOS has begun or ended; only in user.sos"`
}

// FriendshipEvent is sent to a webhook when a user starts or ends a friendship.
type FriendshipEvent struct {
	Type      string         `json:"type" enum:"friendship.started,friendship.ended"`
	Timestamp string         `json:"timestamp" format:"date-time" example:"2026-12-18T19:04:05.678Z" doc:"When it happened, in UTC"`
	Data      FriendshipData `json:"data"`
}

// FriendshipData is the content of a FriendshipEvent.
type FriendshipData struct {
	User   presence.PublicID `json:"user" example:"ann" doc:"The user who made the change"`
	Friend presence.PublicID `json:"friend" example:"bob" doc:"The other user"`
	N      uint64            `json:"n" doc:"Rises, with gaps, with each friendship event of the two, whichever of them is user"`
}

// GreetingEvent is sent to a webhook when a user greets a stranger, or replies to a greeting.
type GreetingEvent struct {
	Type      string       `json:"type" enum:"stranger.greeted,stranger.replied"`
	Timestamp string       `json:"timestamp" format:"date-time" example:"2026-12-18T19:04:05.678Z" doc:"When it happened, in UTC"`
	Data      GreetingData `json:"data"`
}

// GreetingData is the content of a GreetingEvent.
type GreetingData struct {
	User presence.PublicID `json:"user" example:"ann" doc:"The recipient"`
	From presence.PublicID `json:"from" example:"bob" doc:"The sender"`
	Text string            `json:"text"`
}

// ReportEvent is sent to a webhook when a user reports a stranger.
type ReportEvent struct {
	Type      string     `json:"type" enum:"stranger.reported"`
	Timestamp string     `json:"timestamp" format:"date-time" example:"2026-12-18T19:04:05.678Z" doc:"When it happened, in UTC"`
	Data      ReportData `json:"data"`
}

// ReportData is the content of a ReportEvent.
type ReportData struct {
	User   presence.PublicID `json:"user" example:"bob" doc:"The reported account"`
	By     presence.PublicID `json:"by" example:"ann" doc:"The reporter"`
	Reason string            `json:"reason"`
	Name   string            `json:"name" doc:"The alias that the reporter last saw"`
	Card   json.RawMessage   `json:"card,omitempty" doc:"The card that the reporter last saw"`
	Text   string            `json:"text,omitempty" doc:"The reported user's greeting, or first reply"`

	Earlier  json.RawMessage `json:"earlier,omitempty" doc:"Up to ten earlier aliases and cards that the reporter may have seen, newest first: an array of objects with name and card"`
	Messages json.RawMessage `json:"messages,omitempty" doc:"The latest 100 messages of the two, oldest first: an array of objects with from, text and ts. Absent unless there are at least two"`
}
