package model

import "github.com/kith-nearby/kith/presence"

// Rules are a user's own choices about who gets their position, as the store has them.
// They are never changed once they were read.
type Rules struct {
	All Share // with everyone
	// Friends has, in order of public id, at least the matches and the friends whom the user restricts or
	// has restricted. All others have the default share.
	Friends []FriendRule
	Rooms   []RoomRule // with those of follow links, in order of id
}

// FriendRule is how a user shares with one friend.
type FriendRule struct {
	Friend presence.UserID
	Public presence.PublicID
	Share  Share
	Match  bool
}

// RoomRule is a room that a user belongs to.
type RoomRule struct {
	Key    RoomKey
	ID     presence.RoomID
	Until  presence.Millis
	Hidden bool
}

// Allowed is the result of a user's Rules at one time. In each Share, Until is the next change of the mode.
type Allowed struct {
	Friends    Share   // of the friends who are not among Exceptions
	Exceptions []Grant // by public id
	Rooms      []Grant
	Links      []Grant
}

// Grant is what one friend, room or follow link may get.
type Grant struct {
	To    string
	Share Share
	Match bool
}

// Exposure is what a user's actor knows about the delivery of the user's position. It has no coordinates.
type Exposure struct {
	At    presence.Millis // when it was so
	Rules *Rules          // of the request that this answers; nil = none
	// Position is nil until the session has read the store, whose leading device may replace the position.
	Position *PositionFacts
}

// PositionFacts describes a user's position.
type PositionFacts struct {
	StaleAt presence.Millis // 0 = there is no position, and the other fields are unset
	Device  DeviceID        // the leading device; "" = not known
	Here    bool            // the receiving connection belongs to that device

	Late bool // it was stale on arrival
	// AreaStaleAt is from when friends with `area` get nothing until the next tick; 0 = never.
	AreaStaleAt presence.Millis
	// Limits are the user's own restrictions that have ended, and still apply to the position with their Mode.
	Limits []Lift
}

// PositionState says whether the people whom a user allows a position get one.
type PositionState uint8

// The states.
const (
	NoPosition PositionState = iota
	StalePosition
	WithheldPosition
	CurrentPosition
)

var positionStates = [...]string{NoPosition: "none", StalePosition: "stale", WithheldPosition: "withheld", CurrentPosition: "current"}

func (s PositionState) String() string { return positionStates[s] }

// PositionStatus is what a client is told of its user's position together with Allowed.
type PositionStatus struct {
	State  PositionState
	Device DeviceID
	Here   bool
}
