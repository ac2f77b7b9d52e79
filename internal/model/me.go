package model

import "github.com/kith-nearby/kith/presence"

// Relation is how another person stands to a user, as the user may know it.
type Relation uint8

// The relations. There is at most one between two people.
const (
	Unrelated Relation = iota // also to somebody who blocks the user
	Friends
	Asking  // they asked the user, who has not answered
	Asked   // the user asked them, and they have not answered
	Blocked // by the user
)

// Reverse is the same relation as the other person may know it.
func (r Relation) Reverse() Relation {
	return [...]Relation{Unrelated: Unrelated, Friends: Friends, Asking: Asked, Asked: Asking, Blocked: Unrelated}[r]
}

// Row is a change in one of a user's lists of people; there is one for each
// Relation but Unrelated.
type Row struct {
	User    presence.PublicID
	List    Relation
	Removed bool
	Share   Share // of Friends: how the user shares with them
	// Greeting is set if the user knows them only by a greeting, and must not be shown their Card.
	Greeting *Greeting `cbor:",omitempty"`
	// Via is set for Asking and Asked if this friend of the user has introduced them.
	Via presence.PublicID `cbor:",omitempty"`
	// Match is set for a new friend who is a match. Later rows about that friend omit it.
	Match bool `cbor:",omitempty"`
}

// Me is what has changed of a user's own settings and people. It is sent to
// several connections, so it is never changed.
type Me struct {
	Share *Share // with everyone; nil = has not changed
	Card  CardChange
	Rows  []Row
	Links bool `cbor:"-"` // the follow links may have changed; set by the gateway

	SignedIn bool `cbor:",omitempty"` // another browser has used an invite that the user created

	Introduced bool `cbor:",omitempty"` // the friend requests offered to the user may have changed

	Greetings []string `cbor:",omitempty"` // the ids of the greetings that were added, changed or removed
}
