package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Webhook is a service that is sent events.
type Webhook struct {
	Name string // the events that wait are found by it again after a restart
	Near bool   // it wants to know who comes near
	Gone bool   // it wants to know who is near no more

	Alerts  AlertEvents // the alerts and friendship events that it wants
	Replies bool        // it wants the replies to greetings

	Secrets []string // digests without spaces, by which a webhook is recognized under a new Name
}

// AlertEvents is a set of the alerts and friendship events that webhooks can get. Its values are stored.
type AlertEvents uint8

// The members of AlertEvents.
const (
	ArrivalEvents AlertEvents = 1 << iota
	DepartureEvents
	SOSEvents
	FriendshipStarts
	FriendshipEnds
	NotificationEvents
	GreetingEvents
	ReportEvents
)

// MaxFriendshipEvents is how many friendship events wait for a webhook before a new one
// replaces the older ones of its pair.
const MaxFriendshipEvents = 1_000_000

// AlertEventOf returns the member that an SOS, arrival or departure belongs to.
func AlertEventOf(a *model.Alert) AlertEvents {
	switch {
	case a.Kind == model.SOSAlert:
		return SOSEvents
	case a.On:
		return ArrivalEvents
	}
	return DepartureEvents
}

// Event is a transition that a webhook has not taken yet.
type Event struct {
	Of           model.Transition
	User, Friend presence.PublicID // those of Of, also once they are erased
	Number       int64
	Message      string          // names the event to the webhook, however often it is sent
	N            uint64          // rises by 1 with each transition of the pair
	Tries        int             // how often it was refused
	Due          presence.Millis // 0 = it is of an SOS, and is sent even during a pause
	// Alert is set instead of Friend for an SOS, arrival or departure. N then rises with gaps,
	// and Of.Friend only names the sequence in which the event is sent.
	Alert *model.Alert
	// Friendship is FriendshipStarts or FriendshipEnds if User has started or ended a friendship
	// with Friend. N then rises with gaps, and the ids in Of are in ascending order.
	Friendship AlertEvents
	// Notification is set for a notification to User, with only Alert, UserName and Withheld.
	// Of.User is the alert's subject, Of.Friend the recipient, and Of.At the time of queueing.
	Notification *PushMessage
	// Stranger is set if Friend has greeted, answered or reported User. N is then 0.
	Stranger *StrangerEvent
}

// Near lists the friends who are near a user by what webhooks were told.
type Near struct {
	User    presence.UserID
	Friends []presence.UserID // in order
	Session model.Session     // the latest that published one of them
}

// Events keeps what webhooks were told of each pair, and the events that wait for them.
type Events interface {
	// Subscribe says which webhooks there are; their places in all name them from then
	// on. What waited for others is dropped, unless one webhook of a secret is removed and
	// one added: that one takes the events of its types. A new one is sent the present
	// state, see Repeat. With none, nobody is near anybody by what was told.
	Subscribe(ctx context.Context, all []Webhook, now presence.Millis) error
	// Publish takes transitions in order. Each that is news makes an event for every
	// webhook that wants it. While more than most wait for one, a new event takes the
	// place of all that it has of the pair. Those of users who do not exist are skipped.
	Publish(ctx context.Context, all []*model.Transition, most int) (events int, err error)
	// Waiting returns the events of a webhook that are due first, and how many wait in
	// all. Of each pair it has the first; the next one comes when that is settled.
	// Up to limit notifications of an SOS, and as many events of an active one, precede the
	// others, in addition to their limit.
	Waiting(ctx context.Context, webhook, limit int) (events []Event, all int, err error)
	// Settle removes the events of a webhook that are over, and notes Tries and Due of
	// those that were refused.
	Settle(ctx context.Context, webhook int, over, refused []Event) error
	// Told returns at most limit users after after near whom somebody is, in order.
	Told(ctx context.Context, after presence.UserID, limit int) ([]Near, error)
	// Resync has the state of now sent to all webhooks, see Repeat.
	Resync(ctx context.Context, now presence.Millis) error
	// Repeat looks at the next pairs, at most limit, of a webhook that is to be sent the
	// state. It makes events of what was told last of them, with the n that it had. more
	// is false when nothing was left to do.
	Repeat(ctx context.Context, limit int, now presence.Millis) (more bool, err error)
}
