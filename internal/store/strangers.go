package store

import (
	"context"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Look is a user who wants to look at strangers.
type Look struct {
	User presence.UserID
	From geo.Point // the told cell in which the user is, its centre
	Sure bool      // more than one report says so
	Day  int       // today, in days since 1970
	Most int       // cells from which one may look in a day
}

// Strangers keeps who meets strangers, and what limits them, so that neither a new
// connection nor a restart gives a fresh allowance.
type Strangers interface {
	// Meeting returns the result of the last Listings.OptIn; the zero Meeting if there was none.
	Meeting(ctx context.Context, id presence.UserID) (model.Meeting, error)
	// LookFrom returns the cell from which the user may look, and notes it: the one they
	// are in, or, if it would be one too many today, the one before. ok is false if the
	// user is not surely in it and looked from another before.
	LookFrom(ctx context.Context, l Look) (from geo.Point, ok bool, err error)
	// Apart returns, in order of id, the users that are hidden from id among strangers: its
	// friends, the users it blocks, the users that blocked it before a time, and the former
	// friends whose last share with it is None at that time or later.
	Apart(ctx context.Context, id presence.UserID, before presence.Millis) ([]presence.UserID, error)
	// Secret returns the secret called name: fresh, if there was none.
	Secret(ctx context.Context, name string, fresh []byte) ([]byte, error)
}

// OptIn is a change of a user's Meeting.
type OptIn struct {
	model.MeetingChange
	Now, Tick presence.Millis // Tick is the start of the current tick
	Pools     model.Pools     // that the caller's token lists
	// Check may refuse the Meeting that would result; nil = none is refused.
	Check func(model.Meeting) error
}

// Listed is a user as a tick shows them.
type Listed struct {
	User             presence.UserID
	At               geo.Point // the centre of the privacy cell
	Heard            presence.Millis
	Name, Card, Pool string
	Linger           bool
}

// Vantage is from where a user may look at strangers during a tick.
type Vantage struct {
	From  geo.Point
	Pool  string
	OK    bool // false = from nowhere
	Limit bool // the user's own cell would be one too many today
}

// MaxListings is the most records that one call of SaveListings takes.
const MaxListings = 64

// Listings stores where the users who meet strangers are listed, so that a cell can show a tick
// without having heard from them. A tick is named by its start.
type Listings interface {
	// OptIn changes the user's Meeting, and returns the result. Opting out deletes the user's listings.
	OptIn(ctx context.Context, id presence.UserID, o OptIn) (model.Meeting, error)
	// SaveListings ignores the records of users who have opted out.
	SaveListings(ctx context.Context, listings []model.Listing, looks []model.Looking) error
	// Listed returns the users who linger in a geohash cell, as they were at a tick. It omits those
	// who have since hidden, opted out or been suspended, and expired cells. Unless online is 0, it adds the
	// other users whose last listing is there and began at that time or later.
	Listed(ctx context.Context, cell geo.Cell, tick, online presence.Millis) ([]Listed, error)
	// LookAt is LookFrom with one cell and one pool per tick: those of the user's first look.
	LookAt(ctx context.Context, l Look, tick presence.Millis) (Vantage, error)
	// Unhide precedes a wider share with everyone. It keeps a hidden user unlisted until the next tick.
	Unhide(ctx context.Context, id presence.UserID, now presence.Millis) error
	// SweepListings deletes the listings of expired opt-ins, and what no tick from previousTick on needs.
	SweepListings(ctx context.Context, previousTick, now presence.Millis) error
	// LingersAt returns the privacy cell that is stored last for a user, unless it has expired by a tick.
	LingersAt(ctx context.Context, id presence.UserID, tick presence.Millis) (at geo.Point, ok bool, err error)
}
