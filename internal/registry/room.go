package registry

import (
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Commands about rooms. Those of an owner are Denied and Missing as Beat is: a
// dead owner writes nothing. A room that is not there is not owned. All times are
// in ms.
type (
	// Pin makes Life the owner of a room, made with Meta if there is none. OK: it is
	// the owner now, or was, and the epoch of its tenure is greater than After. A
	// tenure that Life has already ends if its epoch is not: a new one begins, and
	// what is under way of the old one changes nothing any more. A room that another
	// owns is taken over only if that released it, left, is superseded, has a
	// tombstone, or beat last Takeover or longer ago; else Held. That there is no
	// heartbeat entry of it is no reason. Busy: Life would become the owner, but
	// is draining or has said goodbye.
	//
	// The epoch of a new tenure is max(stored + 1, row's + 1, After + 1, TIME in ms);
	// stored is the greatest that any room or instance was given. So none comes
	// twice, not even to a room that was deleted and made anew. Reply: Pinned.
	Pin struct {
		Life
		Room     presence.RoomID
		After    uint64 // the greatest epoch of a room that Life has seen, MaxEpoch at most; 0 = none
		Meta     []byte
		Takeover presence.Millis
	}
	// Release gives up a room that Life owns; Changed if it does not, or in another
	// tenure. The room and its peers stay, for the next owner. Reply: Done.
	Release struct {
		Life
		Room  presence.RoomID
		Epoch uint64
	}
	// UpsertPeer puts a peer into a room, whoever owns the room. Version orders the
	// peers of one guest, and the guests of one peer: a later one replaces what is
	// there, whose row and index entry go first, whoever owned it; an earlier one is
	// Changed, and so is another peer, or guest, with the same Version. Missing also
	// if there is no such room, or if it was made, or made anew, in a tenure after
	// Epoch: it is not the one that is meant. Reply: Done.
	UpsertPeer struct {
		Life
		Room    presence.RoomID
		Epoch   uint64 // of the room, as it was last pinned or read
		Peer    model.PeerID
		Guest   model.GuestID
		Version uint64
		Data    []byte
	}
	// DeletePeer takes a peer of Life out of a room; Changed if another owns it, or
	// if its Version is later, Missing also if there is no such peer. The guest's
	// pointer goes only if it points to this peer. Reply: Done.
	DeletePeer struct {
		Life
		Room    presence.RoomID
		Peer    model.PeerID
		Version uint64
	}
	// ReadRoom reads a room. Hidden: its owner has a tombstone, is superseded, has no
	// heartbeat entry, or beat last Stale or longer ago. Reply: RoomRow.
	ReadRoom struct {
		Room  presence.RoomID
		Stale presence.Millis
	}
)

// Pinned answers Pin. Owner is set unless Code is Missing, Busy or Denied.
type Pinned struct {
	Code    Code
	Now     presence.Millis
	Owner   model.Instance
	Address Addresses // of the owner
	Epoch   uint64    // of the owner's tenure
}

// RoomRow answers ReadRoom.
type RoomRow struct {
	Exists  bool
	Hidden  bool
	Owner   model.Instance // zero = none
	Address Addresses      // of the owner
	Epoch   uint64         // of the last tenure
	Peers   int
	Meta    []byte
}

func (Pin) command()        {}
func (Release) command()    {}
func (UpsertPeer) command() {}
func (DeletePeer) command() {}
func (ReadRoom) command()   {}

func (Pinned) reply()  {}
func (RoomRow) reply() {}
