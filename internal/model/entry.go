package model

import (
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Entry is what the location cache keeps of a user who is online: where they
// are, and where their home is.
type Entry struct {
	User     presence.PublicID
	At       geo.Point
	TS       presence.Millis // of the fix
	Accuracy float32         // metres; as Fix has it
	Rested   presence.Millis // when they said last that they still are there; 0 = not since the fix
	Located  bool            // the above are known
	Node     Instance
	Session  Session
	Lasts    presence.Millis // the entry stands at least so long, see Lasts
	Radius   float32         // metres; 0 = the default. Set in clusters only, like Until
	Until    presence.Millis // how long the user stays online without a connection; 0 = for the grace
	// First: finding none is no loss. Either this session has written none before,
	// or it is about to find all friends anew, which is all that a loss asks for.
	First bool
	// Urgent: the entry replaces one that may reveal more, so its write must not wait.
	Urgent bool
}
