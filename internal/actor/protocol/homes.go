package protocol

import (
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Messages that move a user between the nodes of a cluster. Only Displaced crosses a link.

// Claimed says that this node has become the user's home.
type Claimed struct {
	actors.Msg
	User    presence.PublicID
	Session model.Session
	Resume  *Checkpoint // nil = the user was offline
	Socket  bool        // an Attach follows
}

// Offer asks whether the user can follow a new connection of Device to another node.
// It is answered by a Mobility.
type Offer struct {
	actors.Msg
	Ask    actors.Ask
	Device model.DeviceID
}

// Mobility is the answer to an Offer. Its values cross between nodes.
type Mobility uint8

// The values of Mobility.
const (
	Stay      Mobility = iota // another device is connected
	MoveLater                 // a connection or a read is under way
	MoveNow
)

// Displaced tells friends that the sender's session has lost to a later one on another node,
// which may not know them.
type Displaced struct {
	actors.Msg
	From    presence.UserID
	Version model.Version
}

func (d *Displaced) String() string { return fmt.Sprintf("displaced from=%d v=%d", d.From, d.Version) }

// Forward is the request of a Call that passes a report on to the user's new home.
type Forward struct {
	User   presence.UserID
	Report *Report
}

// GreetedAgain is the request of a one-way Call that counts repeated greetings.
type GreetedAgain int

// Park is the request of a one-way Call. A session that is superseded before the new home has
// asked for its checkpoint leaves that with the node.
type Park struct {
	User       presence.UserID
	Checkpoint *Checkpoint
}

// CacheLost says that the location cache may have lost entries. Every user writes theirs
// again; one who has looked for friends since then looks again.
type CacheLost struct {
	actors.Msg
	Since presence.Millis
}

// HandOver ends the session as Superseded does. It is answered by a *Checkpoint, which
// is nil if Session is not later than the actor's.
type HandOver struct {
	actors.Msg
	Ask     actors.Ask
	Session model.Session
	Device  model.DeviceID // has connected to the new home, which replaces its connection here; "" = none
}

// Renew rewrites the user's entry in the location cache, unless a report has done so
// within Idle. The entry stays alive, and the write reveals a second home.
type Renew struct {
	actors.Msg
	Idle presence.Millis
}

// Checkpoint is what a new home needs to continue a session without friends noticing.
// It crosses between nodes of different versions, so its fields are never renamed.
type Checkpoint struct {
	Fixes   []model.Fix // the last precise fix, then a later coarse one; either may be missing
	Heard   presence.Millis
	Still   bool
	Tracked bool            // a device reports over HTTP
	Lasts   presence.Millis // see model.Lasts
	Until   presence.Millis // when the user goes offline unless a device connects or reports
	Radius  float32         // metres; 0 = the default
	Devices []DeviceCheckpoint
	Near    []presence.UserID // the view, sorted; unknown after a crash

	Recalled bool            // Devices include the stored record of the leading device, and are newer
	Restored bool            // Fixes are from before a crash, and no fix has followed
	Horizon  presence.Millis // no earlier late fix may be shown
	CutOff   bool            // see Detach

	Trail []model.Batch `cbor:",omitempty"` // reports that the user's places have not followed yet

	Carried *Carried // nil = the new home reads friendships and settings from the store
}

// Carried is the part of a Checkpoint that a login reads from the store and the location cache.
// It is valid only if the new home has missed no account change of the user.
type Carried struct {
	All     model.Share // with everyone
	AllRev  uint64
	Latest  uint64          // the latest Rev that the actor knows
	AsOf    uint32          // its low bits
	Meeting *CarriedMeeting // nil = the user does not meet strangers
	Area    *CarriedArea    // nil = the user has never shared an area
	Friends []CarriedFriend // who are online
	Looked  presence.Millis // when friends were last looked up in the location cache
	Settled bool            // the view is complete

	Audience *model.Audience // nil = the previous home keeps no last known positions

	Watchlist *model.Watchlist // nil = the user has none
	Lifts     []model.Lift     `cbor:",omitempty"`
}

// CarriedFriend is a friend who is online.
type CarriedFriend struct {
	User    presence.UserID
	Node    mesh.Node
	Share   model.Share   // of the user with this friend
	Rev     uint32        // low bits
	Version model.Version // low 48 bits of the last one heard; 0 = none
	Near    *CarriedNear  // nil = not in the view

	GraceEnds presence.Millis `cbor:",omitempty"` // when to send this friend GraceOver; 0 = never
}

// CarriedNear is what a friend in the view has last told.
type CarriedNear struct {
	At    geo.Point
	Shown *presence.Position
	Heard presence.Millis
	Exit  uint16 // the friend's exit radius, in units of 2 m

	Follows, Hides, Fades, Jumped, Unseen bool
}

// CarriedMeeting is from where a user looks at strangers, and how long the position has been plausible.
type CarriedMeeting struct {
	model.Meeting
	Last, From    geo.Point
	LastAt, Since presence.Millis
	Placed        bool // From is set
}

// CarriedArea is what `area` friends are shown. A move must not change it between ticks.
type CarriedArea struct {
	Places      []model.Place
	Dwell       model.Dwell
	Shown       *presence.Position
	Coarse      *presence.Position // what friends get in place of Shown; nil = Shown
	Heard, Next presence.Millis
	Stray       float32
	Unsaved     uint16
	On          bool
}

// DeviceCheckpoint is a device's newest fix and its reporting interval.
type DeviceCheckpoint struct {
	ID                model.DeviceID
	Seq               uint64
	Last, Sent, Heard presence.Millis
	Every             int32 // ms
	Motion            Motion
}

// Motion is what decides whether a device leads.
type Motion struct {
	Leads, Moved, Halted, Mock bool
	Pause                      int32     // ms before its last report
	Anchor                     model.Fix // TS 0 = none

	// Of an unconfirmed jump; JumpHeard 0 = none.
	JumpFrom, JumpTo       geo.Point
	JumpElapsed, JumpHeard presence.Millis

	Carried, Guides bool
	Doubts          uint8
	Newest          *model.Fix // nil = not known

	Sighting  model.DeviceSighting
	Precise   model.Fix       // where the last precise fix was, and until when
	Requested presence.Millis // when the user asked for the device to lead; 0 = no request is waiting
	SOS       bool            // that request is an SOS
	Recalled  bool            // Newest is from history, and the device has not repeated it
}
