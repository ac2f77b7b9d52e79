package actors

import (
	"errors"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// This file is the contract of an application's room actors; see docs/room-actors.md.

// RoomBegan is the first message of a room actor, also after a restart or a move. A RoomEvent
// for each peer who is online follows.
type RoomBegan struct {
	silent
	Room presence.RoomID
	// Tenure rises whenever a node begins to serve the room. It can fence writes to other systems.
	Tenure uint64
	State  []byte    // of the last RoomSave; empty if there was none
	Wake   time.Time // the deadline that is still pending; zero = none
}

// RoomEventType says what a RoomEvent is about. Later releases may add types.
type RoomEventType uint8

// The types, each with the fields of RoomEvent that it uses.
const (
	// PeerJoined (User, Role): a peer is online in the room.
	PeerJoined RoomEventType = iota + 1
	// PeerLeft (User, Why): a peer has left, was kicked or went offline. One who is offline can
	// still leave or be kicked.
	PeerLeft
	// PeerMoved (User, Position) replaces the peer's previous position. It is only as precise as
	// the least privileged member sees it, so an area can replace an exact position.
	PeerMoved
	// PeerHidden (User) withdraws the peer's position. It also precedes PeerLeft.
	PeerHidden
	// PeerSaid (User, Text, Data): a peer has sent a message to the room.
	PeerSaid
	// PeerErased (User): a present or former member was erased. Save a state without that user's
	// data in the same Step. It is delivered at least once.
	PeerErased
	// DeadlinePassed: the time in RoomSave.Wake has come. It is delivered again until a Step has
	// returned from it, and the saves and sends of that Step have been carried out.
	DeadlinePassed
	// RoomEnded (Why) is the last message, and is delivered at most once. Saves and sends no
	// longer have an effect.
	RoomEnded
)

// RoomEvent tells a room actor what has happened in its room.
type RoomEvent struct {
	silent
	Type     RoomEventType
	User     presence.PublicID
	Role     presence.Role
	Why      presence.Why
	Position *presence.Position
	Text     string
	Data     []byte // JSON; nil = none
}

// RoomSave is a room actor's request for Outbox.Call. It replaces the stored state and deadline.
//
// Saves and sends are carried out in order, and retried while the store is down. Each is answered
// by a Result, unless the actor stops first. A Reply that follows one in the same Step waits for
// it, and is replaced by its error if it fails.
type RoomSave struct {
	State []byte    // at most MaxRoomState bytes
	Wake  time.Time // when to deliver DeadlinePassed; zero = never
}

// MaxRoomState bounds RoomSave.State, in bytes.
const MaxRoomState = 64 << 10

// RoomSend is a room actor's request for Outbox.Call, and is ordered as a RoomSave is. Clients
// see the sender as "#" followed by the name of the kind.
type RoomSend struct {
	// To is the peer who gets Data as a signal. "" = all get Text and Data as a message.
	To   presence.PublicID
	Text string // at most 4,096 bytes
	Data []byte // JSON, at most 16,384 bytes; nil = none
	// Key, of at most 64 bytes, makes a room with keep ignore a repetition of a stored message.
	Key string
}

// ErrNoRoom means that a room does not exist, or has ended.
var ErrNoRoom = errors.New("no such room")

// Errors in the Result of a RoomSave or a RoomSend. Compare them with errors.Is.
var (
	ErrRoomRequest = errors.New("invalid request of a room actor")
	ErrRoomBacklog = errors.New("too many saves and sends are pending; wait for their results")
	ErrNoPeer      = errors.New("the receiver is not online in the room")
)
