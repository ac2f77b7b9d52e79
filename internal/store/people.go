package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Person is a friend of a user, with what decides whether the user sees them.
type Person struct {
	model.Friendship
	Card presence.Card
	All  model.Share // how the friend shares with everyone
	// Seen is when the friend last reported while they shared with the user, as far as
	// it was written (Circles.Seen); 0 = never. A later report counts if it is later
	// than Since, and the friend shares.
	Seen, Since presence.Millis
	Match       bool // the friendship has followed a greeting, which is still kept
}

// People is everybody to a user: friends, requests both ways, blocks.
type People struct {
	User    User
	Friends []Person // a page of them, in order of their public ids
	// At most MaxFriends of each, those first who came first.
	Requests, Asked, Blocked []model.Person
}

// Sighting is a report of a user.
type Sighting struct {
	User presence.UserID
	At   presence.Millis
}

// Ending is a share whose end has come.
type Ending struct {
	User   presence.UserID
	Friend presence.UserID // with whom; 0 = everyone
	Public presence.PublicID
}

// Circles keeps what people know of each other.
type Circles interface {
	// People returns the people of a user, and of the friends at most limit whose
	// public ids come after after. ErrNotFound.
	People(ctx context.Context, id presence.UserID, after presence.PublicID, limit int) (People, error)
	// Seen writes when users last reported. It is to be called when they leave, and
	// before they change how they share, not for each report.
	Seen(ctx context.Context, all []Sighting) error
	// Ending returns at most limit shares whose end has come. They are as before until
	// somebody sets them to what follows.
	Ending(ctx context.Context, now presence.Millis, limit int) ([]Ending, error)
}
