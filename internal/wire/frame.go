package wire

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Type says what a client's frame is.
type Type uint8

// The types of client frames.
const (
	NoType Type = iota
	Connect
	Fix
	Fixes
	Still
	Radius
	Friend
	Share
	Strangers
	Room
	Token
	Pong
	Far
	SOS
	Lead
	View
	Link
	typeCount
)

// TypeCount returns the number of types, including NoType.
func TypeCount() Type { return typeCount }

var typeNames = [typeCount]string{
	Connect: "connect", Fix: "fix", Fixes: "fixes", Still: "still", Radius: "radius", Friend: "friend",
	Share: "share", Strangers: "strangers", Room: "room", Token: "token", Pong: "pong", Far: "far", SOS: "sos",
	Lead: "lead", View: "view", Link: "link",
}

// String is the type as clients write it; "" for NoType.
func (t Type) String() string { return typeNames[t] }

func parseType(name []byte) Type {
	for t := Connect; t < typeCount; t++ {
		if typeNames[t] == string(name) {
			return t
		}
	}
	return NoType
}

// Operations of friend, room and link frames, and the modes in order of presence.Mode.
var (
	friendOps = []string{"request", "accept", "decline", "remove", "block", "unblock"}
	roomOps   = []string{"create", "join", "leave", "position", "send", "signal", "invite", "pin", "kick", "close", "revoke"}
	linkOps   = []string{"end"}
	modes     = []string{"exact", "area", "none"}
)

// Item is one fix of a report; if its members had wrong types Raw.Bad says so.
// Err is set for an item that is no object at all.
type Item struct {
	Raw RawFix
	Err *Error
}

// Frame is one message of a client, with the members that its Type has. Reuse
// it: Decode overwrites everything.
type Frame struct {
	Type Type
	ID   string // to be echoed; "" = none

	Token    string            // connect, token
	Device   model.DeviceID    // connect
	RadiusM  float64           // connect, radius: metres; NaN = not given (connect only)
	Self     bool              // connect: send `self` frames
	Allowed  bool              // connect: send `allowed` frames
	Rooms    bool              // connect: enter all rooms that the user belongs to; join: only if it is one of them
	AckDelay time.Duration     // connect: how long an ack may wait for another frame
	Fix      RawFix            // fix; still (Seq only)
	Fixes    []Item            // fixes
	Op       string            // friend, room, link
	User     presence.PublicID // friend, share ("" = everyone)
	Mode     presence.Mode     // share
	Until    presence.Millis   // share; 0 = no end
	Then     *presence.Mode    // share; nil = as is usual
	On       bool              // strangers, far, sos, view
	ForS     float64           // strangers; NaN = not given
	Call     RoomCall          // room; of connect Invite and Name
	Name     *string           // strangers; nil = not given
	Card     *string           // strangers: as JSON; nil = not given
	Pool     *string           // strangers; nil = not given
	Linger   *bool             // strangers; nil = not given
	Link     string            // link: the id of a follow link

	EndMatches bool // strangers

	// Stranger is whom a friend frame is about that has no User.
	Stranger model.StrangerID
	Greeter  presence.PublicID // replaces Stranger: the user of a greeting

	AbsentEvents bool // connect: send `absent` events of rooms
	ShortEvents  bool // connect: send `retracted` and `edited` events of rooms

	Background bool          // connect: the connection starts without views
	Ping       time.Duration // connect: the silence that the client asks for before a ping; 0 = not given

	// Of a choice, whose key is Call.Key:
	Age     time.Duration // since the user made it
	Awaited bool          // the user still waits for the result

	More bool // fix, fixes: the device has newer fixes to send

	has, bad member
}

// maxAckDelay bounds how long a client keeps a fix that is durable already.
const maxAckDelay = 30 * time.Second

// MaxAge is the age at which all older choices are taken.
const MaxAge = 365 * 24 * time.Hour

// MaxPing is the longest silence before a ping that a server grants.
const MaxPing = 5 * time.Minute

// member is a member that a frame may have.
type member uint64

const (
	mType member = 1 << iota
	mID
	mToken
	mDevice
	mRadius
	mFixes
	mOp
	mUser
	mMode
	mUntil
	mThen
	mOn
	mFor
	mRoom
	mName
	mOpen
	mKeep
	mCapacity
	mInvite
	mText
	mData
	mTo
	mRole
	mUses
	mKey
	mStranger
	mSelf
	mRooms
	mAbsentEvents
	mShortEvents
	mAckDelay
	mView
	mPing
	mAge
	mAwaited
	mMore
	mCard
	mPool
	mLinger
	mEndMatches
	mAllowed
	mLink
)

// mChoice is what every choice may have.
const mChoice = mKey | mAge | mAwaited

// memberOf maps names to members; 0 = unknown, or a member of a fix.
var memberOf = func() map[string]member {
	all := make(map[string]member, len(memberNames))
	for m, n := range memberNames {
		all[n.name] = m
	}
	return all
}()

func fixFieldOf(name []byte) FixField {
	switch string(name) {
	case "lat":
		return FixLat
	case "lng":
		return FixLng
	case "seq":
		return FixSeq
	case "ts":
		return FixTS
	case "acc":
		return FixAcc
	case "alt":
		return FixAlt
	case "speed":
		return FixSpeed
	case "heading":
		return FixHeading
	case "battery":
		return FixBattery
	case "mock":
		return FixMock
	}
	return 0
}
