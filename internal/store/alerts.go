package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Alerts turns observations into alerts. Each call is one transaction, which stores the new
// state and queues the alerts for sockets (in the change log), webhooks and Web Push.
type Alerts interface {
	// Watchlist returns what a user's actor must watch. ErrNotFound.
	Watchlist(ctx context.Context, user presence.UserID) (*model.Watchlist, error)
	// Observe takes observations in order. It skips repeats, and those of users or places that
	// no longer exist.
	Observe(ctx context.Context, all []*model.Observation, rules AlertRules) error
	// SetSOS starts or ends the SOS of o.User, and returns with how many friends that user shares.
	// Starting one that is on notifies them again, at most once in model.SOSRepeat.
	SetSOS(ctx context.Context, o *model.Observation, rules AlertRules) (friends int, err error)
	// ActiveSOS returns the viewer's own SOS, and those of friends who share with the viewer.
	ActiveSOS(ctx context.Context, viewer presence.UserID, now presence.Millis) ([]model.Alert, error)
	// SOSAudience returns the users whose SOS is on, and their friends, in order.
	SOSAudience(ctx context.Context) ([]presence.UserID, error)
}

// SOSSeenAtOnce bounds the friends who each cause a message to the sender, since every message lists all of them.
const SOSSeenAtOnce = 16

// SOSCalls tells the sender of an SOS what has become of it.
type SOSCalls interface {
	// SOSRecipients returns the friends who receive the user's SOS.
	SOSRecipients(ctx context.Context, user presence.UserID, now presence.Millis) ([]SOSRecipient, error)
	// MarkSOSSeen returns ErrNotFound unless the viewer was told of an SOS that is on. It tells the sender of the
	// first SOSSeenAtOnce friends. After those, untold is the length of the list, and the caller must call TellSOSSeen.
	MarkSOSSeen(ctx context.Context, viewer presence.UserID, sender presence.PublicID, rules AlertRules) (untold int, err error)
	// TellSOSSeen tells the sender who has seen the SOS, if it is still on.
	TellSOSSeen(ctx context.Context, sender presence.PublicID, rules AlertRules) error
	// RemindOfSOS queues a notification for some of the senders who are due one; see model.SOSReminder.
	RemindOfSOS(ctx context.Context, now presence.Millis) error
}

// SOSRecipient is a friend who receives an SOS.
type SOSRecipient struct {
	User       presence.UserID
	Subscribed bool // to Web Push
	Hides      bool // from the sender
	Ntfy       bool // has an ntfy topic
}

// AlertRules are the settings under which alerts are made.
type AlertRules struct {
	Now        presence.Millis
	Mutual     bool // a friend who hides from the user learns nothing but an SOS
	Push       bool // Web Push is configured
	MaxWaiting int  // see Events.Publish

	KeepArrivals bool // arrivals and departures are stored for later reading
}

// Alerted is an alert for the connections of some users.
type Alerted struct {
	Alert model.Alert
	To    []presence.UserID
}

// Geofences keeps users' places.
type Geofences interface {
	// PutGeofence stores a place. If its circle is new, it begins on the side of start.
	// A new centre also deletes its arrivals. ErrTooMany.
	PutGeofence(ctx context.Context, user presence.UserID, g model.Geofence, start *model.Fence, now presence.Millis) (stored model.OwnPlace, created bool, err error)
	// Geofences returns a user's places, ordered by id.
	Geofences(ctx context.Context, user presence.UserID) ([]model.OwnPlace, error)
	// DeleteGeofence returns ErrNotFound if there is none.
	DeleteGeofence(ctx context.Context, user presence.UserID, id model.PlaceID) error
	// TakeCrossings returns the last arrival and departure at each place of which the viewer
	// was told after since, unless it has returned them for this device before.
	// It omits suspended friends, and those who have not shared exactly ever since.
	TakeCrossings(ctx context.Context, viewer presence.UserID, device model.DeviceID, since presence.Millis) ([]model.PlaceTransition, error)
}

// PlaceOffers keeps the places that users offer to friends. An offer ends with its circle and with the friendship.
type PlaceOffers interface {
	// SetOffer makes or withdraws an offer. It is idempotent. ErrNotFound if there is no such place or friend.
	SetOffer(ctx context.Context, sender presence.UserID, place model.PlaceID, to presence.PublicID, on bool) error
	// Offers returns at most model.MaxOffers of those made to the user.
	Offers(ctx context.Context, user presence.UserID) ([]model.PlaceOffer, error)
	// AcceptOffer is PutGeofence of a copy with the offer's id. start must not block. ErrNotFound, ErrTooMany.
	AcceptOffer(ctx context.Context, user presence.UserID, id model.PlaceID, start func(model.Geofence) *model.Fence, now presence.Millis) (model.OwnPlace, error)
	// DeclineOffer returns ErrNotFound if there is none.
	DeclineOffer(ctx context.Context, user presence.UserID, id model.PlaceID) error
}

// PendingCrossings ends the waits for arrivals and departures that have outlasted their session.
type PendingCrossings interface {
	// ConfirmCrossings records a batch of the crossings that were due by a time, and returns their number.
	ConfirmCrossings(ctx context.Context, due presence.Millis, rules AlertRules) (int, error)
}

// FriendPlaces reads the places of the friends in a view.
type FriendPlaces interface {
	// VisitsOf returns the places at which the given friends were last, if they share exactly with the viewer.
	VisitsOf(ctx context.Context, viewer presence.UserID, friends []presence.PublicID, now presence.Millis) ([]Visit, error)
	// PlacesOf returns the geofences of some users. It ignores friendships and shares.
	// Each user's smallest geofence comes first. Since is when the circle was set.
	PlacesOf(ctx context.Context, users []presence.PublicID) ([]Visit, error)
}

// Visit is a friend at a place. The viewer must not be shown the circle.
type Visit struct {
	User presence.PublicID
	model.Geofence
	Since presence.Millis // 0 = the viewer was not told of the arrival, or not shown the whole stay
}

// AlertChoices keeps which push notifications users want. A choice ends with the friendship.
type AlertChoices interface {
	// Choose returns ErrNotFound if choice.Friend is no friend of the user.
	Choose(ctx context.Context, user presence.UserID, choice model.AlertChoice) error
	// Choices returns a user's choices, ordered by friend.
	Choices(ctx context.Context, user presence.UserID) ([]model.AlertChoice, error)
	// DueSilences returns at most limit checks whose time has come.
	DueSilences(ctx context.Context, now presence.Millis, limit int) ([]Silence, error)
	// SettleSilences stores the checks, and queues a notification for each that has Notify set.
	SettleSilences(ctx context.Context, all []Silence, now presence.Millis) error
}

// AlertDefaults keeps the choice that a user has made for all friends.
type AlertDefaults interface {
	// ChooseForAll replaces the choices for all friends. Later friends get it too, unless they are imported.
	ChooseForAll(ctx context.Context, user presence.UserID, choice model.AlertChoice) error
	// DefaultChoice returns the last choice of ChooseForAll, or ErrNotFound.
	DefaultChoice(ctx context.Context, user presence.UserID) (model.AlertChoice, error)
}

// Silence is the check whether a friend has fallen silent, as far as Viewer may know.
type Silence struct {
	Viewer  User   // only ID and All are set
	Friend  Person // without Card and Rev
	Seen    presence.Millis
	Alerted presence.Millis // the last value of Seen that needs no further notification
	Due     presence.Millis
	Notify  bool
}
