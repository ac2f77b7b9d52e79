package model

import "github.com/kith-nearby/kith/presence"

// Transition is a change of a view that other services may be told: a friend came near
// a user, or is near no more.
type Transition struct {
	User     presence.UserID // whose view it is
	Friend   presence.UserID
	Near     bool
	Distance float32 // metres, as the user is shown it; 0 when the friend has gone
	At       presence.Millis
	// Session is that of the actor whose view it is. It lets the store ignore what a
	// former home of the user publishes late. 0 = unknown, never ignored.
	Session Session
}
