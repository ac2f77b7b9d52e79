package actors

import (
	"time"

	"github.com/kith-nearby/kith/presence"
)

// This file is the contract of durable actors; see docs/node-actors.md.

// Began is the first message of a durable actor, each time that it is loaded.
type Began struct {
	Msg
	Key string
	// Tenure is greater than that of every earlier load. It can fence writes to other systems.
	Tenure uint64
	State  []byte    // of the last Save; empty if there was none
	Wake   time.Time // of the last Save, rounded up to a millisecond
	// Users are those of the last Save. The Core must not modify them.
	Users []presence.PublicID
}

// Save is a durable actor's argument of Outbox.Call. It replaces all that the actor has stored,
// and the zero value deletes it. It has no Result.
//
// The effects of its Step and of later Steps, except timers, wait until it is committed. If it
// fails, they are discarded and the actor stops; the next request or deadline loads it again.
type Save struct {
	State []byte    // at most 256 KiB
	Wake  time.Time // when to deliver Due, even if the actor is not running; zero = never
	// Users lists up to 1,000 users whose data is in State, for UserErased.
	Users []presence.PublicID
}

// Due says that Save.Wake has passed. It precedes the requests that are waiting, and is repeated
// until a Save changes Wake.
type Due struct{ Msg }

// UserErased says that one of Save.Users was erased, or never existed. It is repeated until a
// Save omits that user.
type UserErased struct {
	Msg
	User presence.PublicID
}
