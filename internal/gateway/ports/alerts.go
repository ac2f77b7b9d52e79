package ports

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/domain/notify"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Every call in this file can return ErrUnavailable.

// Places keeps users' geofences, their offers to friends (see store.PlaceOffers) and recent arrivals.
// It also says which friends are at their places.
type Places interface {
	// PutPlace creates or replaces a valid geofence. ErrTooMany.
	PutPlace(ctx context.Context, user presence.UserID, place model.Geofence) (stored model.OwnPlace, created bool, err error)
	// Places returns the user's own, ordered by id.
	Places(ctx context.Context, user presence.UserID) ([]model.OwnPlace, error)
	// DeletePlace returns ErrNotFound if there is no such place.
	DeletePlace(ctx context.Context, user presence.UserID, id model.PlaceID) error
	// Visits returns the current places of friends. It covers only exact positions in the view, smallest place first.
	Visits(ctx context.Context, user presence.UserID) ([]model.PlaceVisit, error)
	// TakeTransitions returns friends' recent arrivals and departures that this device has not had, oldest first.
	TakeTransitions(ctx context.Context, user presence.UserID, device model.DeviceID) ([]model.PlaceTransition, error)
	// Owner returns the id that the other methods take, for calls with an API key. ErrNotFound.
	Owner(ctx context.Context, user presence.PublicID) (presence.UserID, error)

	// SetOffer returns ErrNotFound if there is no such place or friend.
	SetOffer(ctx context.Context, user presence.UserID, place model.PlaceID, to presence.PublicID, on bool) error
	Offers(ctx context.Context, user presence.UserID) ([]model.PlaceOffer, error)
	// AcceptOffer returns ErrNotFound or ErrTooMany.
	AcceptOffer(ctx context.Context, user presence.UserID, id model.PlaceID) (model.OwnPlace, error)
	// DeclineOffer returns ErrNotFound if there is no such offer.
	DeclineOffer(ctx context.Context, user presence.UserID, id model.PlaceID) error

	// Arrivals returns a page of the user's events before a time that the viewer may see, newest
	// first. It returns ErrNotFound unless the user is the viewer or a friend.
	Arrivals(ctx context.Context, viewer presence.UserID, user presence.PublicID, before presence.Millis) (page []model.Alert, more bool, err error)
	// ShareArrivals sets whether friends see the user's events from now on.
	ShareArrivals(ctx context.Context, user presence.UserID, on bool) error
	// SharesArrivals returns that setting, and whether the user has set it. on is nil if no events are kept.
	SharesArrivals(ctx context.Context, user presence.UserID) (on *bool, chosen bool, err error)

	TrackerRegions
}

// SOS starts and ends calls for help. Connections hear of them by Hub.Notify.
type SOS interface {
	// PressSOS starts or repeats an SOS from a device, which the SOS then follows; "" = not known.
	// The last of the fixes that came with the call is used if the user has no position. friends is
	// the number of recipients, and reachable that of those who are connected or have notifications.
	PressSOS(ctx context.Context, user presence.UserID, device model.DeviceID, fixes ...model.Fix) (friends, reachable int, err error)
	EndSOS(ctx context.Context, user presence.UserID) (friends int, err error)
	// MarkSOSSeen tells a sender that the viewer has seen the SOS. ErrNotFound.
	MarkSOSSeen(ctx context.Context, viewer presence.UserID, sender presence.PublicID) error
	// ActiveSOS returns those that are on: the user's own, and those of friends who share with the user.
	ActiveSOS(ctx context.Context, user presence.UserID) ([]model.Alert, error)
}

// SetSOS starts or ends an SOS from a device. reachable is negative when it ends.
func SetSOS(ctx context.Context, port SOS, user presence.UserID, device model.DeviceID, on bool) (friends, reachable int, err error) {
	if on {
		return port.PressSOS(ctx, user, device)
	}
	friends, err = port.EndSOS(ctx, user)
	return friends, -1, err
}

// AlertChoices keeps which push notifications users want.
type AlertChoices interface {
	// Choose replaces the choice for one friend. ErrNotFound if that is no friend.
	Choose(ctx context.Context, user presence.UserID, choice model.AlertChoice) error
	// Choices returns those with at least one alert, ordered by friend.
	Choices(ctx context.Context, user presence.UserID) ([]model.AlertChoice, error)
	// ChooseForAll replaces the choices for all friends. See store.AlertDefaults.
	ChooseForAll(ctx context.Context, user presence.UserID, choice model.AlertChoice) error
	// DefaultChoice returns ErrNotFound if the user has made none.
	DefaultChoice(ctx context.Context, user presence.UserID) (model.AlertChoice, error)
}

// Refusals of Push.Subscribe. The text of an error that wraps one can be shown to the caller.
var (
	ErrPushEndpoint = errors.New("the push endpoint is not accepted")
	ErrPushKeys     = errors.New("the subscription's keys are not valid")
)

// Push subscribes browsers to Web Push. It is nil unless push is configured.
type Push interface {
	// PublicKey is the applicationServerKey, in base64url.
	PublicKey() string
	// Subscribe is idempotent by endpoint, and takes the endpoint from any other user. Beyond
	// model.MaxPushSubscriptions it replaces the oldest. ErrPushEndpoint, ErrPushKeys.
	Subscribe(ctx context.Context, user presence.UserID, s model.PushSubscription) (id string, err error)
}

// Refusals of Notifications.SubscribeTopic, which can be shown like those of Push.Subscribe.
var (
	ErrNtfyTopic = errors.New("the topic's address is not accepted")
	ErrNtfyToken = errors.New("the access token is not valid")
)

// Notifications keeps users' subscriptions, and needs no key for Web Push. Subscriptions of ntfy
// topics share their ids and limit with those of Push.
type Notifications interface {
	// SubscribeTopic is idempotent by user and topic. device is that of a browser key, or "".
	// ErrNtfyTopic, ErrNtfyToken.
	SubscribeTopic(ctx context.Context, user presence.UserID, device model.DeviceID, topic, token string) (id string, err error)
	// Unsubscribe returns ErrNotFound if the user has no such subscription.
	Unsubscribe(ctx context.Context, user presence.UserID, id string) error
	// Subscriptions lists the user's browsers and topics.
	Subscriptions(ctx context.Context, user presence.UserID) ([]notify.ListedSubscription, error)
	// SendTest sends a notification to all of the user's browsers and topics.
	SendTest(ctx context.Context, user presence.UserID) error
}

// TrackerRegions remembers the places that a tracking app has.
type TrackerRegions interface {
	// TrackerRegions returns a user's places, and what SetTrackerRegions has stored for a device.
	TrackerRegions(ctx context.Context, user presence.UserID, device model.DeviceID) (places []model.OwnPlace, state string, renewed presence.Millis, err error)
	SetTrackerRegions(ctx context.Context, user presence.UserID, device model.DeviceID, state string, renewed presence.Millis) error
}
