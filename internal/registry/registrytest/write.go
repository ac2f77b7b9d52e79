package registrytest

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Change is what a Write did.
type Change uint8

// The changes, with the fields of Write that count besides Lease.
const (
	Registered   Change = iota // After: in the registry, anew or again
	Beaten                     // After: its heartbeat entry was written
	Unregistered               // Before: its registry entry was removed
	Silenced                   // Before: its heartbeat entry was removed
	Entombed                   // After: it has a tombstone now
	Exhumed                    // Before: its tombstone was dropped for its age
	LeaseTaken                 // Lease is the new one
	LeaseResigned
	RoomOwned    // Room, Before, After, Why: the owner changed; either may be zero
	RoomDeleted  // Room, Before: the row and all that hangs on it
	PeerPut      // Room, Peer, Guest, Before (zero = no row), After
	PeerDeleted  // Room, Peer, Guest, Before
	Indexed      // Room, Peer ("" = the room), After: whose index
	Unindexed    // Room, Peer ("" = the room), Before: whose index
	PeerDeparted // Room, Peer, Guest, Before: was written for whom it concerns
)

// Why an owner could be replaced.
type Why uint8

// The reasons.
const (
	None       Why = iota
	Unowned        // nobody owned it
	Departed       // its owner has said goodbye
	Superseded     // a later epoch has its owner's name
	Buried         // its owner has a tombstone
	Silent         // its owner beat last Takeover or longer ago
)

// Write is one change, as it stands when it has been made.
type Write struct {
	Change        Change
	Why           Why
	Room          presence.RoomID
	Peer          model.PeerID
	Guest         model.GuestID
	Before, After model.Instance // stamps
	Lease         registry.Token // of whoever leads at this instant; "" = nobody
}

// wrote tells OnWrite.
func (r *Redis) wrote(w Write) {
	if r.OnWrite == nil {
		return
	}
	w.Lease = r.holder()
	r.OnWrite(r.command, w)
}
