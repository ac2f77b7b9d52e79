// Package storedactor describes the stored actors of an application, between the store and an
// operator. Keys and states may hold positions, so they must not reach a log or an error.
package storedactor

import "github.com/kith-nearby/kith/presence"

// Actor is the row of a durable actor, or of the actor of a room.
type Actor struct {
	Kind     string
	Key      string // the room's id, if Room is set
	Room     bool
	Number   uint64          // identifies a durable actor in the log
	Size     int             // of the state, in bytes
	Deadline presence.Millis // 0 = none
	Erasures int             // erased users that the actor still lists
	State    []byte          // only if it was asked for
}

// Filter selects the actors of a list.
type Filter struct {
	Kind    string // "" = all
	Overdue bool   // only those for which a deadline or an erasure is waiting, including room actors
}

// Removal is the result of one transaction that removes durable actors.
type Removal struct {
	Count int
	// Tenure is not below that of any removed copy, and is below that of every later one.
	Tenure uint64
	// Next is set if more actors of the kind remain.
	Next *Cursor
	// Silent names the nodes that have not confirmed that their copies are stopping.
	Silent []string
}
