package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Login is what a user's actor reads when it starts.
type Login struct {
	Reading
	Places  []model.Place
	Meeting model.Meeting
	Lead    string          // the State last saved by Leads, or ""
	Seen    presence.Millis // see Circles.Seen
	Lifts   []model.Lift

	HasWatchlist bool // see Alerts.Watchlist
}

// Logins combines Friends, Places, Meeting and the Lead in one round trip to the database.
type Logins interface {
	// Login returns all of them, or ErrNotFound.
	Login(ctx context.Context, id presence.UserID) (Login, error)
	// LoginWithWatchlist adds Alerts.Watchlist, which reads the user's friends too. It is nil
	// unless Login.HasWatchlist is set.
	LoginWithWatchlist(ctx context.Context, id presence.UserID) (Login, *model.Watchlist, error)
	// LoginWithoutNames is LoginWithWatchlist, but may leave the friends' public ids empty.
	LoginWithoutNames(ctx context.Context, id presence.UserID) (Login, *model.Watchlist, error)
}

// Arrival is what a new connection needs to know of its user. Most users have neither
// requests nor rooms, so it only says whether those are worth reading.
type Arrival struct {
	User    User
	Asked   bool // friend requests wait for an answer
	InRooms bool // belongs to a room, which may have ended
	SOS     bool // the user or a friend has one that is on
}

// Arrivals reads an Arrival with one query.
type Arrivals interface {
	// Arrival returns ErrNotFound if there is no such user.
	Arrival(ctx context.Context, id presence.UserID) (Arrival, error)
}
