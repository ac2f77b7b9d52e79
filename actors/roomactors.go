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
	Msg
	Room presence.RoomID
	// Tenure rises whenever a node begins to serve the room. It can fence writes to other systems.
	Tenure uint64
	State  []byte    // of the last RoomSave; empty if there was none
	Wake   time.Time // the deadline that is still pending; zero = none
	// Members are all who belong to the room, online or not. They have no Position.
	Members []presence.RoomPeer
	Until   time.Time // the end of the room, which its owner can still change
	// Missed means that State may lack messages which a room with keep can no longer replay.
	Missed bool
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
	// PeerSaid (User, Text, Data, N): a peer has sent a message to the room. A room with keep
	// replays those after the last save, so the sender may no longer be online.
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
	// PeerSignalled (User, Data): a peer has sent a signal to "#" followed by the name of the
	// kind. No other peer sees it, and it is neither stored nor replayed.
	PeerSignalled
)

// RoomEvent tells a room actor what has happened in its room.
type RoomEvent struct {
	Msg
	Type     RoomEventType
	User     presence.PublicID
	Role     presence.Role
	Why      presence.Why
	Position *presence.Position
	Text     string
	Data     []byte // JSON; nil = none
	N        uint64 // the number of the message, as clients see it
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

// RoomSendAbout is a RoomSend whose message is deleted when one of Users is erased.
type RoomSendAbout struct {
	RoomSend
	Users []presence.PublicID // at most 100; a message about a user who does not exist is not stored
}

// RoomKick is a room actor's request for Outbox.Call, and is ordered as a RoomSave is. It does
// what the owner's kick does. It fails with ErrNoPeer if User is no member, and with
// ErrRoomRequest if User is the owner.
type RoomKick struct{ User presence.PublicID }

// RoomClose is a room actor's request for Outbox.Call, and is ordered as a RoomSave is. It closes
// the room, which deletes the state. RoomEnded follows.
type RoomClose struct{}

// ErrNoRoom means that a room does not exist, or has ended.
var ErrNoRoom = errors.New("no such room")

// Errors in the Result of a room actor's request. Compare them with errors.Is.
var (
	ErrRoomRequest = errors.New("invalid request of a room actor")
	ErrRoomBacklog = errors.New("too many saves and sends are pending; wait for their results")
	ErrNoPeer      = errors.New("the receiver is not online in the room")
)
