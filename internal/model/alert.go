package model

import (
	"fmt"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// AlertKind says what an Alert reports. Its values are stored.
type AlertKind uint8

// The kinds of Alert.
const (
	PlaceAlert    AlertKind = iota + 1 // arrived at a place (On) or left it
	SOSAlert                           // needs help (On), or no longer does
	NearAlert                          // came into the viewer's radius
	SilentAlert                        // has shared nothing with the viewer for SilentAfter
	BatteryAlert                       // the battery has fallen to BatteryLow
	ReminderAlert                      // the receiver's own SOS is still on
	TestAlert                          // the receiver has asked for a notification
	SignInAlert                        // the browser Name has signed in with an invite that the receiver created
)

var alertNames = [...]string{
	PlaceAlert: "place", SOSAlert: "sos", NearAlert: "near", SilentAlert: "silent", BatteryAlert: "battery", ReminderAlert: "sos_reminder", TestAlert: "test",
	SignInAlert: "sign_in",
}

func (k AlertKind) String() string {
	if int(k) < len(alertNames) {
		return alertNames[k]
	}
	return ""
}

// Thresholds of alerts.
const (
	SilentAfter      = presence.Millis(3600 * 1000)
	BatteryLow       = 0.15
	BatteryRecovered = 0.30 // from here on, BatteryLow causes a new alert

	SOSRepeat   = presence.Millis(60 * 1000)   // the least time between two notifications of one SOS
	SOSReminder = presence.Millis(3600 * 1000) // between reminders to its sender
)

// Alert is news about User, already reduced to what its receivers may know. It is immutable,
// and is stored in the change log and in queues, so its fields are never renamed.
type Alert struct {
	Kind AlertKind
	User presence.PublicID
	On   bool
	// TS is the time of the deciding fix. Of an SOS it is that of At, or else of the change;
	// of a silent phone, when it was last seen.
	TS presence.Millis

	// Of PlaceAlert.
	Place PlaceID
	Name  string

	// Of an SOS that is on.
	Since     presence.Millis
	Located   bool // At is known
	At        geo.Point
	Precision presence.Mode
	Accuracy  float32         // metres; 0 = unknown
	Pressed   presence.Millis // when it was last sent again; 0 = never
	SeenBy    string          // for its sender only: the ids of the friends who have seen it since, separated by spaces
}

// Format prints a without its position and place, whatever the verb.
func (a Alert) Format(s fmt.State, _ rune) {
	_, _ = fmt.Fprintf(s, "alert(%s user=%s on=%t)", a.Kind, a.User, a.On)
}

// AlertChoice says which push notifications a user wants about one friend. SOS is not a choice.
type AlertChoice struct {
	Friend                        presence.PublicID
	Near, Places, Silent, Battery bool
}

// PlaceVisit says that a friend is at one of their places.
type PlaceVisit struct {
	User  presence.PublicID
	Place PlaceID
	Name  string
	Since presence.Millis // 0 = the viewer was not told of the arrival, or not shown the whole stay
	Past  bool            // the position is a last known one
}

// PlaceTransition is a friend's arrival or departure, for apps that poll.
type PlaceTransition struct {
	Alert
	Created presence.Millis // of the place
}

// MaxPushSubscriptions is the number of browsers that one user can subscribe.
const MaxPushSubscriptions = 10

// PushSubscription is where a browser receives Web Push messages (RFC 8030). All but Device are secrets.
type PushSubscription struct {
	Endpoint     string
	P256DH, Auth string   // base64url, as PushSubscription.toJSON returns them
	Device       DeviceID // of the browser key that subscribed; "" = a token did
}
