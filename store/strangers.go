package store

import (
	"context"

	"github.com/kith-nearby/kith/geo"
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
	// SetMeeting has the user meet strangers until m.Until (0 = no more), and returns how
	// that stands now. name is what these are to call them; nil = as before.
	SetMeeting(ctx context.Context, id presence.UserID, until presence.Millis, name *string) (presence.Meeting, error)
	// Meeting returns what SetMeeting did last; the zero Meeting if it never did.
	Meeting(ctx context.Context, id presence.UserID) (presence.Meeting, error)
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
