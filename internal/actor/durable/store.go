package durable

import (
	"errors"

	"github.com/kith-nearby/kith/presence"
)

// The limits of a durable actor's row.
const (
	MaxState = 256 << 10 // bytes
	MaxUsers = 1000
)

// Row identifies a durable actor in the database.
type Row struct {
	Kind string // the name of the kind
	Key  string // 1 to 255 bytes of UTF-8, without NUL
}

// Action says what an Op does.
type Action uint8

// The actions. All except Load are fenced: they fail with ErrFenced unless the row is as the copy
// last knew it, which is absent if Op.Exists is false, and otherwise has Op.Tenure. They also fail
// if a later Load has found no row.
const (
	// Load takes a new tenure, which is greater than all earlier ones of any row. It stores the
	// tenure, but creates no row.
	Load Action = iota
	// Write inserts or replaces the row.
	Write
	// Delete removes the row.
	Delete
	// Confirm changes nothing.
	Confirm
)

// Op is one operation on a row. A copy of an actor has at most one in progress, but two copies
// may have one each.
type Op struct {
	Row
	Action Action
	Tenure uint64
	Exists bool

	// These are used by Write.
	State     []byte
	Wake      presence.Millis     // 0 = none
	Users     []presence.PublicID // sorted, without duplicates; one who does not exist counts as erased
	SameUsers bool                // Users is as stored
}

// Outcome is the result of an Op.
type Outcome struct {
	// These are set by Load.
	Tenure uint64
	Exists bool
	State  []byte
	Wake   presence.Millis
	Users  []presence.PublicID // sorted, including the erased ones

	// Erased lists the stored users who have been erased. Load and Confirm set it.
	Erased []presence.PublicID
}

// ErrFenced means that another copy of the actor has loaded or created its row.
var ErrFenced = errors.New("another copy of the actor has taken over its state")
