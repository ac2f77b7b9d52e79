package protocol

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A room and those who are in it know each other by message only: each user's actor
// speaks for the user, and tells the user's clients what the room says.

// Intervals of the repair between users and rooms.
const (
	RoomCheck    = 5 * time.Second // how often a user repeats Enter
	RoomPatience = 5 * time.Second // a room that has not answered for this long is unavailable
)

// Join tells a user's actor that the user is in a room, as the store has it. Conn is who
// asked, and gets the room's state; the others get it if the user was not there before.
type Join struct {
	actors.Msg
	Stay model.Stay
	Conn model.ConnID // 0 = nobody did
	Full bool         `cbor:",omitempty"` // the room has no seat, and the user waits for one
}

func (m *Join) String() string { return fmt.Sprintf("join %v conn=%d", m.Stay, m.Conn) }

// Quit tells a user's actor that the user is in a room no more.
type Quit struct {
	actors.Msg
	Ask   actors.Ask // 0 = nobody waits; answered by true
	Room  model.RoomKey
	Why   presence.Why
	Visit uint64       // the last that is over; 0 = all
	Conn  model.ConnID // who asked, and needs no news of it; 0 = nobody did
}

// HideIn says whether a user's positions are hidden in a room.
type HideIn struct {
	actors.Msg
	Room   model.RoomKey
	Hidden bool
}

// Withdrawn tells a user's actor, and each room concerned, that something has changed which decides
// whether the user is listed among the absent, or who sees the stored position. The actor of a friend
// gets it when the user's last known position is withdrawn from that friend.
type Withdrawn struct {
	actors.Msg
	User presence.UserID
	Rev  uint64 // see model.KeptPosition
	// Viewer is set for the user's own actor if the position is withdrawn from that friend, who
	// then gets no grace period.
	Viewer presence.UserID
}

// SeePeers asks a user's actor for the peers of the user's rooms. Answered by a []presence.RoomPeer,
// without the rooms that do not answer in time.
type SeePeers struct {
	actors.Msg
	Ask actors.Ask
}

// WatchAbsent has a connection told of changes among the absent by events, instead of states.
type WatchAbsent struct {
	actors.Msg
	Conn model.ConnID
}

// WantState has a connection sent the state of a room again.
type WantState struct {
	actors.Msg
	Conn model.ConnID
	Room presence.RoomID
}

// News is what a room tells a peer.
type News struct {
	actors.Msg
	Room   model.RoomKey
	Visit  uint64 // of the peer
	Tenure uint64 // of the sender; 0 = it has none
	Sent   uint64 // with a state: see Seated
	News   *model.RoomNews
	Conn   model.ConnID // for this connection only; 0 = for all…
	Except model.ConnID // …but this one
	Last   bool         // the user is in the room no more

	Refresh bool `cbor:",omitempty"` // a state for the connections that get no AbsentChanged
}

func (m *News) String() string { return fmt.Sprintf("news %v conn=%d last=%t", m.News, m.Conn, m.Last) }

// Shown is what a room may show of a user, as the user's share with everyone allows.
// Both nil = nothing.
type Shown struct {
	Exact *presence.Position
	Area  *presence.Position // for those to whom the user shows less
}

// Enter says that a user is in a room, perhaps again. A new peer, and Conn, get News
// with the state. The user's actor repeats it periodically, which repairs any lost message.
type Enter struct {
	actors.Msg
	Stay    model.Stay
	Conn    model.ConnID // of Join
	Shown   Shown
	Node    mesh.Node // of the sender
	Seq     uint64    // echoed by Seated; 0 = no confirmation is wanted
	Reviews uint64    // see CurbsChanged
	Behind  bool      // News was lost: all connections need the state

	AbsentEvents bool `cbor:",omitempty"` // a connection wants AbsentChanged
	NoRefresh    bool `cbor:",omitempty"` // no connection needs a state instead
	ShortEvents  bool `cbor:",omitempty"` // always set; without it, a room on release 0.12 sends states instead of Short events
	Tracker      bool `cbor:",omitempty"` // Conn needs only the people for a tracking app's map
}

func (m *Enter) String() string { return fmt.Sprintf("enter %v conn=%d", m.Stay, m.Conn) }

// Seated confirms an Enter.
type Seated struct {
	actors.Msg
	Room   model.RoomKey
	Node   mesh.Node // of the sender
	Tenure uint64
	Seq    uint64 // of the latest Enter
	Sent   uint64 // how many News the peer was sent, so that a loss can be detected
}

func (m *Seated) String() string {
	return fmt.Sprintf("seated tenure=%d seq=%d sent=%d", m.Tenure, m.Seq, m.Sent)
}

// StaysChanged tells a user's actor that the user belongs to a room without having joined it.
type StaysChanged struct{ actors.Msg }

// ResumeStays is a Call that makes a user present in all their rooms. The value of its Result
// is a []model.Stay, in which Visit is 0 for a room that has no seat.
type ResumeStays struct {
	User presence.UserID
	Room model.RoomKey // only this room, and only if the user is absent from it; 0 = all
}

// Placed says where a peer is.
type Placed struct {
	actors.Msg
	User    presence.UserID
	Visit   uint64
	Shown   Shown
	Room    model.RoomKey
	Node    mesh.Node // of the sender
	Reviews uint64    // see CurbsChanged
}

// Nobody asks the sender to enter again if the room's actor is not running.
func (m *Placed) Nobody() (actors.Address, actors.Message) {
	return UserAt(m.User, m.Node), &Greet{Room: m.Room}
}

// UserAt is the address of a user's actor at a node.
func UserAt(id presence.UserID, node mesh.Node) actors.Address {
	return actors.Address{Kind: UserKind, Node: node, ID: uint64(id)}
}

func (m *Placed) String() string {
	return fmt.Sprintf("placed %d exact=%t area=%t", m.User, m.Shown.Exact != nil, m.Shown.Area != nil)
}

// CurbsChanged says that how a peer shares with somebody has changed, or whom they block.
type CurbsChanged struct {
	actors.Msg
	User presence.UserID
	// Reviews counts these changes. Every position carries the count, so none is shown under
	// outdated curbs if this message is lost.
	Reviews uint64
}

// Part says that a user is in a room no more.
type Part struct {
	actors.Msg
	User  presence.UserID
	Visit uint64
	Why   presence.Why
	Conn  model.ConnID // of Quit
	Room  model.RoomKey
	Node  mesh.Node // of the sender
}

// Nobody tells the sender that there is no room to wait for.
func (m *Part) Nobody() (actors.Address, actors.Message) {
	return UserAt(m.User, m.Node), &Greet{Room: m.Room}
}

// Forget says that a user was erased: what they wrote goes, also where they were before.
type Forget struct {
	actors.Msg
	User presence.PublicID
	// Kicked means that the user was only kicked from this room.
	Kicked bool `cbor:",omitempty"`
}

// RoomChanged says what a room is now.
type RoomChanged struct {
	actors.Msg
	Room *model.Room
}

// CloseRoom ends a room, which the store has no more.
type CloseRoom struct{ actors.Msg }

// Greet asks a user's actor to enter again: the room does not know the user, or is no
// longer served at the sender's node.
type Greet struct {
	actors.Msg
	Room model.RoomKey
	Node mesh.Node // of the sender
}

func (m *Greet) String() string { return fmt.Sprintf("greet %d", m.Room) }

// Say writes a message in a room. The user's actor passes it on, so that all that the
// user says and does there comes in order. Answered by a RoomAnswer.
type Say struct {
	actors.Msg
	Ask  actors.Ask
	User presence.UserID
	Room presence.RoomID
	Text string
	Data []byte
	Node mesh.Node // of the sender
	Key  string    `cbor:",omitempty"` // see presence.RoomMessage
}

// Nobody refuses the message if the room's actor is not running.
func (m *Say) Nobody() (actors.Address, actors.Message) {
	return UserAt(m.User, m.Node), &Answered{Ask: m.Ask, Answer: RoomAnswer{Refusal: NotNow}}
}

// Signal passes Data to one peer, on the way of Say. Answered by a RoomAnswer.
type Signal struct {
	actors.Msg
	Ask  actors.Ask
	User presence.UserID
	Room presence.RoomID
	To   presence.PublicID
	Data []byte
	Node mesh.Node // of the sender
}

// Nobody refuses the signal if the room's actor is not running.
func (m *Signal) Nobody() (actors.Address, actors.Message) {
	return UserAt(m.User, m.Node), &Answered{Ask: m.Ask, Answer: RoomAnswer{Refusal: NotNow}}
}

// Answered carries a RoomAnswer to the user's actor, since an Ask is valid only at its node.
type Answered struct {
	actors.Msg
	Ask    actors.Ask
	Answer RoomAnswer
}

func (m *Answered) String() string { return fmt.Sprintf("answered %d %+v", m.Ask, m.Answer) }

// RoomAnswer answers Say and Signal.
type RoomAnswer struct {
	Refusal Refusal
	N       uint64 // of the message
}

// Refusal is why a room does not do what it is asked for.
type Refusal uint8

// The refusals.
const (
	NotRefused Refusal = iota
	NotThere           // the user is not in the room, or the one whom it is for
	TooOften
	NotNow // the room is not served at the moment
)

// Wish says what a room wants of the store.
type Wish uint8

// The wishes, each with the fields of RoomWish that it uses besides Room.
const (
	ServeRoom    Wish = iota // begin a tenure: what is the room?
	ReadCurbs                // User, Visit: may they enter, and what lies between them and the others?
	NoteAbsent               // Visits are over
	ReadRoster               // what is the room now, and who is present? Visits: whose stored positions are not needed
	SaveMessages             // Tenure, Messages, Oldest: see store.KeptRooms
	ReadMembers              // Members, Viewers: what does the store have of these people now?
)

var wishNames = [...]string{ServeRoom: "serve", ReadCurbs: "curbs", NoteAbsent: "absent", ReadRoster: "roster", SaveMessages: "messages", ReadMembers: "members"}

// RoomWish is what a room wants of the store.
type RoomWish struct {
	What   Wish
	User   presence.UserID
	Visit  uint64
	Visits map[presence.UserID]uint64

	// A reading has these Members, and those who show less to one of the Viewers. ReadMembers has no others.
	Members, Viewers []presence.UserID

	Tenure, Oldest uint64
	Messages       []*presence.RoomMessage
}

func (w *RoomWish) String() string {
	if w.What == ReadMembers {
		return fmt.Sprintf("members %v viewers=%v", w.Members, w.Viewers)
	}
	return fmt.Sprintf("%s user=%d %v", wishNames[w.What], w.User, w.Visits)
}

// Consulted is the answer to Consult.
type Consulted struct {
	actors.Msg
	Wish     *RoomWish
	Gone     bool        // there is no such room (any more); nothing else is set
	Room     *model.Room // ServeRoom, ReadRoster
	Tenure   uint64      // ServeRoom: later than all before; ReadRoster, SaveMessages: the latest
	Curbs    []model.Curb
	Stay     model.Stay                 // ReadCurbs: as stored, unless Visit is the current one
	Outsider bool                       // ReadCurbs: the user does not belong to the room
	Full     bool                       // ReadCurbs: the user was absent, and the seat has been taken
	Present  map[presence.UserID]uint64 // ReadRoster, ReadCurbs: visits by user
	Members  []model.RoomMember         // ServeRoom, ReadRoster, ReadMembers
	Messages []*presence.RoomMessage    // ServeRoom
	Err      error                      // the store did not answer
}

// Roll says who is in a room that this instance serves, all of them. A room sends it when
// that has changed, and once a minute. In a cluster it also requests the pin, and is
// answered by a Grant.
type Roll struct {
	actors.Msg
	Room   presence.RoomID
	Key    model.RoomKey // distinguishes successive rooms with the same id
	Served bool          // false: not any more
	Peers  []RollPeer
}

func (m *Roll) String() string {
	return fmt.Sprintf("roll %s served=%t peers=%d", m.Room, m.Served, len(m.Peers))
}

// RollPeer is one of them, as the registry names them.
type RollPeer struct {
	Peer    model.PeerID
	Guest   model.GuestID
	Version uint64 // rises each time that the guest comes
}
