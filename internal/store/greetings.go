package store

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/domain/greeting"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Limits on what a user does to strangers.
const (
	GreetingsPerDay = 20 // different ids in 24 hours
	LiftsPerDay     = 5  // blocks lifted in 24 hours

	// GreetingRetention is how long a decline stops greetings, and how long an answered
	// greeting can be reported.
	GreetingRetention = 30 * 24 * time.Hour
)

// Encounter names a stranger for one user.
type Encounter struct {
	User, Other presence.UserID // Other may have been erased
	// ID is how User knows Other: a stranger id, or the public id of a received greeting.
	// Limits and lists go by ID, or they would reveal that two ids belong to one person.
	ID  string
	Now presence.Millis
}

// Delivery says what a greeting may cause.
type Delivery uint8

// The deliveries.
const (
	DeliverNothing Delivery = iota // it only counts against the limit
	DeliverEvent                   // a webhook event, at most one a day for each pair
	DeliverRequest                 // a friend request and a webhook event
)

// StrangerEvent is the content of a greeting or a report for webhooks. It is stored as JSON.
type StrangerEvent struct {
	Kind    AlertEvents // GreetingEvents or ReportEvents
	Text    string      `json:",omitempty"` // of the greeting
	Reason  string      `json:",omitempty"`
	Name    string      `json:",omitempty"` // the reported user's alias
	Card    string      `json:",omitempty"` // the reported user's card
	Earlier string      `json:",omitempty"` // the reported user's earlier aliases and cards, as a JSON array

	Reply    bool   `json:",omitempty"` // with GreetingEvents: Text is a reply
	Messages string `json:",omitempty"` // between the two users of a report, as a JSON array
}

// StrangerBlock is an entry of a user's list of blocked strangers.
type StrangerBlock struct {
	ID      string
	Name    string // the alias in the user's list or greeting at the time of the block; "" = there was none
	Created presence.Millis
}

// Acquaintances resolves the ids by which a user knows strangers. Each call returns the other user.
type Acquaintances interface {
	// FindGreeting takes the id of a greeting of the user, listed or not. greeting.ErrUnknown.
	FindGreeting(ctx context.Context, user presence.UserID, id string, now presence.Millis) (presence.UserID, greeting.Greeting, error)
	// FindRequest takes the id of a greeting whose request to the user is open. ErrNotFound.
	FindRequest(ctx context.Context, user presence.UserID, id string) (presence.UserID, error)
	// FindAcquaintance takes a friend, a former match or the sender of a request. ErrNotFound.
	FindAcquaintance(ctx context.Context, user presence.UserID, other presence.PublicID, now presence.Millis) (presence.UserID, greeting.Greeting, error)
	// FindBlocked takes a user whom the user has blocked. ErrNotFound.
	FindBlocked(ctx context.Context, user presence.UserID, public presence.PublicID) (presence.UserID, error)
	// FindBlock takes an entry of the user's list of blocked strangers. ErrNotFound.
	FindBlock(ctx context.Context, user presence.UserID, block string) (other presence.UserID, alias string, err error)
}

// Greetings keeps what users do to strangers. No result that a user may see depends on the
// stranger. A returned Change is empty if there is nothing to announce.
type Greetings interface {
	Acquaintances
	// SendGreeting counts a greeting and lists it for the sender, or returns ErrTooMany. It delivers nothing
	// if either user blocks the other, or if Other has declined lately, hides from User or is suspended.
	SendGreeting(ctx context.Context, e Encounter, o greeting.Opening, d Delivery) (Change, error)
	// AcceptGreeting accepts the friend request of a received greeting, and delivers text unless it is empty.
	AcceptGreeting(ctx context.Context, e Encounter, text string) (Change, error)
	// Greeted returns the greeting that a user has received from another, or ErrNotFound.
	Greeted(ctx context.Context, id presence.UserID, from presence.PublicID) (presence.UserID, model.Greeting, error)
	// BlockStranger blocks Other, and lists the block under name. It stores and queues report, unless that is
	// nil or the entry has been reported. Past the daily limit of reports, it stores only the block, and returns
	// its Change with an error.
	BlockStranger(ctx context.Context, e Encounter, name string, report *StrangerEvent) (Change, error)
	// StrangerBlocks returns the newest MaxFriends entries of a user's list, newest first.
	StrangerBlocks(ctx context.Context, id presence.UserID) ([]StrangerBlock, error)
	// LiftBlock removes an entry. The block ends unless the user has also blocked that person by
	// another id. Errors: ErrNotFound, ErrTooMany.
	LiftBlock(ctx context.Context, id presence.UserID, block string, now presence.Millis) (Change, error)
	// ReportBlock stores and queues a report of the entry that e.ID names.
	ReportBlock(ctx context.Context, e Encounter, report StrangerEvent) error
	// StrangerProfiles returns the recent aliases and cards of Other, oldest first, and when User
	// last looked at strangers and blocked Other.
	StrangerProfiles(ctx context.Context, e Encounter) (all []model.Meeting, looked, blocked presence.Millis, err error)
	// SharedMatches returns the friends who are the user's matches, and with whom the user shares.
	SharedMatches(ctx context.Context, user presence.UserID) ([]presence.PublicID, error)
}
