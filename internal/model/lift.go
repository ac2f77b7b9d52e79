package model

import "github.com/kith-nearby/kith/presence"

// Lift is the end of a restriction. A position that was taken before At is never shown more
// precisely than Mode, to the audience of the restriction.
type Lift struct {
	Viewer presence.UserID // 0 = everybody
	Room   RoomKey         // 0 = everywhere
	Mode   presence.Mode
	At     presence.Millis

	Block   bool `cbor:",omitempty"` // the user had blocked Viewer
	Passive bool `cbor:",omitempty"` // Viewer had blocked the user
}
