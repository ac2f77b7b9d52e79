package model

import (
	"fmt"
	"sync/atomic"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// Bounds of rooms.
const (
	MinCapacity     = 2
	MaxCapacity     = 1000
	DefaultCapacity = 100
	MaxRooms        = 20 // that one user owns, and that one user is in
	MaxSpots        = 20 // of one room
	MaxInvites      = 100
	RoomLasts       = presence.Millis(24 * 3600 * 1000) // unless its owner says otherwise
	LongestRoom     = presence.Millis(30 * 24 * 3600 * 1000)
	RoomEndsSoon    = presence.Millis(5 * 60 * 1000) // how long before the end its peers are told
)

// RoomKey is a room's inner id, given once by the store.
type RoomKey uint64

// Room is what a room is, as the store has it. It is never changed once it was sent.
type Room struct {
	Key      RoomKey
	ID       presence.RoomID
	Name     string
	Owner    presence.UserID // 0 = nobody
	Open     bool            // who knows the id may join
	Capacity int
	Created  presence.Millis
	Until    presence.Millis
	Spots    []Spot // in order of Key
	Rev      uint64 // rises with every change of the room

	// Set at creation only.
	Keep bool   `cbor:",omitempty"` // the last messages and the members' last positions are stored
	Kind string `cbor:",omitempty"` // of the application's actor that runs in the room; "" = none
}

// Spot is a point that belongs to a room, such as where to meet. Clients call it a pin.
type Spot struct {
	Key, Name string
	At        geo.Point
}

// Stay is somebody's place in a room.
type Stay struct {
	Room   RoomKey
	ID     presence.RoomID
	User   presence.UserID
	Public presence.PublicID
	Name   string        // "" = none: the public id is shown
	Role   presence.Role // but for the owner, who is named by the Room
	Hidden bool          // no position of theirs is shown in the room
	Visit  uint64        // rises each time that somebody comes, over all rooms
	Tenure uint64        // of the room when this was read; news of an earlier one is outdated
	Keep   bool          `cbor:",omitempty"` // see Room
}

// Kept reports whether the room stores the last position of this person.
func (s *Stay) Kept() bool { return s.Keep && s.Role == presence.MemberRole && !s.User.Guest() }

// KeptPosition is what a room with Keep was allowed to show of a member.
type KeptPosition struct {
	Room        RoomKey
	User        presence.UserID
	Rev         uint64          // the user's actor knew of all withdrawals up to this revision
	Taken       presence.Millis // when it was shown
	Exact, Area *presence.Position
}

// RoomMember is a member or guest of a room, with the stored position as far as it may be shown.
type RoomMember struct {
	Stay
	Here        bool
	Card        *presence.Card // nil = not read
	Exact, Area *presence.Position
	Curbs       map[presence.UserID]presence.Mode // the viewers who see less
	Until       presence.Millis                   // when a share ends that this depends on; 0 = never
}

// Curb is a share that is less than `exact` between two people, or a block.
type Curb struct {
	From, To presence.UserID // how From shares with To
	Share    Share
}

// RoomPosition is where a peer is now; Position nil = hidden.
type RoomPosition struct {
	User     presence.PublicID
	Position *presence.Position
}

// RoomEvent says what a RoomNews is about.
type RoomEvent uint8

// The events, each with the fields of RoomNews that it uses besides Room.
const (
	RoomState     RoomEvent = iota // V, State
	PeerCame                       // V, Peer: somebody new, or who has another role or name now
	PeerLeft                       // V, User, Why; with WhyOffline, Peer is the entry among the absent
	PeersMoved                     // Positions
	RoomSaid                       // Message
	RoomSignal                     // User, Data
	SpotsChanged                   // V, Spots
	RoomEnding                     // Until
	RoomClosed                     // Why
	RoomMoved                      // V: a new tenure has begun; RoomState follows
	AbsentChanged                  // Peer: the new entry of somebody who is absent
	Retracted                      // User: a kicked author, whose messages are deleted
	RoomEdited                     // State, with only Name, Until and Capacity
)

var roomEvents = [...]string{
	RoomState: "state", PeerCame: "peer", PeerLeft: "left", PeersMoved: "positions", RoomSaid: "message",
	RoomSignal: "signal", SpotsChanged: "pins", RoomEnding: "ending", RoomClosed: "closed", RoomMoved: "moved",
	AbsentChanged: "absent", Retracted: "retracted", RoomEdited: "edited",
}

func (e RoomEvent) String() string { return roomEvents[e] }

// Short reports whether e stands in for a state, which a client gets unless it has asked for such events.
func (e RoomEvent) Short() bool { return e == Retracted || e == RoomEdited }

// RoomNews is what a client is told of a room. One serves all who are told the same,
// so it is immutable but for its caches.
type RoomNews struct {
	Room      presence.RoomID
	Event     RoomEvent
	Why       presence.Why
	V         uint64 // counts the changes of who is there and of the spots
	User      presence.PublicID
	Until     presence.Millis
	Peer      *presence.RoomPeer
	Positions []RoomPosition
	Spots     []Spot
	Message   *presence.RoomMessage
	Data      []byte
	State     *RoomView

	// Encoded caches the wire form, which is the same for every receiver.
	Encoded atomic.Pointer[[]byte]

	peerCard atomic.Pointer[func() (presence.Card, error)]
}

// SharePeerCard returns the reader of Peer's card that the first caller has offered, so that all share one reading.
func (n *RoomNews) SharePeerCard(read func() (presence.Card, error)) func() (presence.Card, error) {
	n.peerCard.CompareAndSwap(nil, &read)
	return *n.peerCard.Load()
}

// String says what it is about, without positions and words.
func (n *RoomNews) String() string {
	switch n.Event {
	case RoomState:
		return fmt.Sprintf("state v=%d n=%d peers=%d messages=%d", n.V, n.State.N, len(n.State.Peers), len(n.State.Messages))
	case PeerCame:
		return fmt.Sprintf("peer v=%d %s %s", n.V, n.Peer.User, n.Peer.Role)
	case PeerLeft:
		return fmt.Sprintf("left v=%d %s %s", n.V, n.User, n.Why)
	case AbsentChanged:
		return fmt.Sprintf("absent %s %s", n.Peer.User, n.Peer.Role)
	case PeersMoved:
		return fmt.Sprintf("positions %d", len(n.Positions))
	case RoomSaid:
		return fmt.Sprintf("message n=%d %s", n.Message.N, n.Message.User)
	case SpotsChanged:
		return fmt.Sprintf("pins v=%d %d", n.V, len(n.Spots))
	case RoomClosed:
		return fmt.Sprintf("closed %s", n.Why)
	}
	return n.Event.String()
}

// RoomView is all that a peer sees of a room.
type RoomView struct {
	Name     string
	Role     presence.Role // of the one who looks
	Until    presence.Millis
	Capacity int
	N        uint64              // of the last message
	Peers    []presence.RoomPeer // with oneself, in the order in which they came
	Spots    []Spot
	Messages []*presence.RoomMessage // the last ones, oldest first
	Absent   []presence.RoomPeer     `cbor:",omitempty"` // belong to the room, but are offline
	Hidden   bool                    `cbor:",omitempty"` // the one who looks has turned their position off
	Keep     bool                    `cbor:",omitempty"`
	Kind     string                  `cbor:",omitempty"`
}
