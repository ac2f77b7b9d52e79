package protocol

import (
	"fmt"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// Attach adds a client connection to a user. An older connection of the same
// device is closed as replaced. Answered by a Welcome effect, then, once the
// user has a position, the full view.
type Attach struct {
	actors.Msg
	Conn   model.ConnID
	Device model.DeviceID
	Radius float32 // metres; 0 = this connection requests none
}

// Detach takes a client connection from a user.
type Detach struct {
	actors.Msg
	Conn   model.ConnID
	CutOff bool // the client did not close it, and is expected to reconnect
}

// Report says that a device has reported. Of a backlog it brings only the fixes that
// may move the user (user.NewReport). History is no matter of the actor.
type Report struct {
	actors.Msg
	Batch  *model.Batch
	Late   int32 // fixes that were left out
	Future int32 // fixes of the whole backlog that are ahead of the server's clock
	// Heard is when it came, if that was before a restart of the node; 0 = now.
	Heard presence.Millis
	// Whole is the whole backlog, which places need; nil = Batch.
	Whole *model.Batch
}

// TakeLead says that the user is at a device, whose position is to count from now on.
type TakeLead struct {
	actors.Msg
	Device model.DeviceID
	SOS    bool // the device has sent one
}

// Rest is a Still: the user is alive and has not moved.
type Rest struct {
	actors.Msg
	Device model.DeviceID
	Conn   model.ConnID // 0 = over HTTP
}

// SetRadius changes how far the user sees, in metres. The full view follows.
type SetRadius struct {
	actors.Msg
	Radius float32
	Conn   model.ConnID // the radius ends with it; 0 = with all that are open now
}

// WatchSelf has the user's own position pushed to a connection, now and on every change.
type WatchSelf struct {
	actors.Msg
	Conn model.ConnID
}

// WatchExposure has a model.Exposure pushed to a connection, now and on every change.
type WatchExposure struct {
	actors.Msg
	Conn  model.ConnID
	Rules *model.Rules // returned with the first one; may be nil
}

// SetView says that a connection has gone to the background, which ends its far list, or has
// come to the foreground, where it needs the full view and the state of each room.
type SetView struct {
	actors.Msg
	Conn model.ConnID
	On   bool
}

// ShareChanged says how the user now shares, with one friend or (Friend 0) with
// everyone.
type ShareChanged struct {
	actors.Msg
	Friend presence.UserID
	Share  model.Share
	Rev    uint64
}

// Lifted says that a restriction of the user has ended.
type Lifted struct {
	actors.Msg
	Lift model.Lift
}

// FriendChanged says that a friendship came or went.
type FriendChanged struct {
	actors.Msg
	Friendship model.Friendship
	Friends    bool         // false: no longer friends
	Reason     model.Reason // what the view says if not
}

// Erased says that the user no longer exists: every connection is closed and
// every friend sees them leave.
type Erased struct {
	actors.Msg
	Ask actors.Ask // answered by true; Stop follows
}

// LockedOut ends the session of a user who was suspended or disconnected, without a grace period.
type LockedOut struct{ actors.Msg }

// Noticed passes a notice on to the user's clients.
type Noticed struct {
	actors.Msg
	Notice model.Notice
}

// ToldKind says what a Told says.
type ToldKind uint8

// The kinds of Told.
const (
	AtPosition ToldKind = iota // Position says where the sender is
	NoPosition                 // online, but has not said where
	NotShared                  // the sender does not share with the receiver
	SignedOff                  // the sender's session has ended
)

var toldNames = [...]string{AtPosition: "position", NoPosition: "no-position", NotShared: "not-shared", SignedOff: "signed-off"}

func (k ToldKind) String() string { return toldNames[k] }

// GraceStage says of a NotShared how long the receiver goes on showing the sender.
type GraceStage uint8

// The stages.
const (
	GraceUntimed GraceStage = iota // for the receiver's own grace period
	GraceRuns                      // until the sender says GraceOver
	GraceOver                      // no longer
)

// Told is all that one user's actor says to another's. One Told serves every
// friend to whom the same is owed.
type Told struct {
	actors.Msg
	From        presence.UserID
	Node        mesh.Node  // where the sender lives, as the receiver's node numbers it
	Resumed     bool       // Position is from before a crash, so the receiver may have seen a later one
	Grace       GraceStage // of a NotShared
	Version     model.Version
	Kind        ToldKind
	Follows     bool               // every further fix will be told: the sender thinks us in range
	Answer      bool               // the sender wants to be told in return
	Unconfirmed bool               // At is an impossible jump that no second fix has confirmed
	Radius      float32            // the sender's exit radius, metres
	Heard       presence.Millis    // when the sender last reported, by its server's clock
	At          geo.Point          // AtPosition: what decides who is near, as precise as shared
	Position    *presence.Position // AtPosition: what to show, and how uncertain At is
}

func (t *Told) String() string {
	return fmt.Sprintf("told from=%d v=%d %v follows=%t answer=%t", t.From, t.Version, t.Kind, t.Follows, t.Answer)
}

// Hello is the Told by which a user who has just read their friendships greets a friend,
// with what the store said of the two. So the friend's actor need not ask the store too.
type Hello struct {
	actors.Msg
	Told  *Told
	Share model.Share // how the receiver shares with the sender
	Rev   uint64      // of the friendship
	AsOf  uint64      // the latest Rev that the store had given to anything when it was read
}

func (h *Hello) String() string {
	return fmt.Sprintf("hello %v share=%v rev=%d as-of=%d", h.Told, h.Share.Mode, h.Rev, h.AsOf)
}

// FriendsLoaded is the answer to LoadFriends.
type FriendsLoaded struct {
	actors.Msg
	Gone    bool // the user does not exist (any more); nothing else is set
	Self    presence.PublicID
	All     model.Share // with everyone
	AllRev  uint64
	Friends []model.Friendship // in order of Friend
	AsOf    uint64             // the latest Rev that the store had given to anything when it was read
	Places  []model.Place
	Meeting model.Meeting // with strangers
	Lead    *model.Lead   // nil = the store keeps none for this user
	Err     error         // the store could not be read; try again later

	Watchlist *model.Watchlist // nil = the user has never had one
	Lifts     []model.Lift
}

// FriendLoaded is the answer to LoadFriend.
type FriendLoaded struct {
	actors.Msg
	// Friendship is as stored; of those who are no friends Friend, and the latest
	// Rev that the store had given to anything when it was read.
	Friendship model.Friendship
	Friends    bool
	Err        error
}

// Remembering is a Place to keep, and its index among those of the user.
type Remembering struct {
	Index int
	Place model.Place
}

// Remembered is the answer to Remember.
type Remembered struct {
	actors.Msg
	Err error // it may not be kept
}

// Located is the answer to Locate: those of the asked-for who are online.
type Located struct {
	actors.Msg
	Asked  []presence.UserID
	Online []presence.UserID
	Nodes  []mesh.Node // where they live, in the order of Online; nil = all here
	// Partial: beyond this node nobody could be found just now, so those who are
	// not in Online may be online too.
	Partial  bool
	Searched bool // all nodes were asked, so the answer does not depend on the cache
	Err      error
}

// Resync tells a user that something about it may have been lost on the way.
type Resync struct{ actors.Msg }

// LinksBroke tells a user that messages between friends may be lost between this node and
// others. Friends who live there are greeted again.
type LinksBroke struct {
	actors.Msg
	With mesh.Nodes
}

// NodesUnreachable tells a user which nodes are alive, but have had no link with this one for so
// long that their users may have hidden. A LinksBroke follows when the link returns.
type NodesUnreachable struct {
	actors.Msg
	Nodes mesh.Nodes
}

// NodesDied tells a user which nodes are dead for longer than anybody may take to come
// back. Friends who were there, and have not been heard from elsewhere, are offline.
type NodesDied struct {
	actors.Msg
	Nodes mesh.Nodes
	// Also selects further friends, whose dead node is not among Nodes yet. It may be nil.
	Also interface {
		Has(presence.UserID, mesh.Node) bool
	}
}

// Superseded tells a user's actor that a later session of the user is known: the
// user's home is there. Clients are sent to it, and the actor ends without a word to
// friends. It means nothing to a session that is no earlier: it was under way while
// the one that it was meant for ended.
type Superseded struct {
	actors.Msg
	Session model.Session // the later one
}

// Fenced tells a user's actor that its instance was declared dead, or that the store has
// lost commits. The actor ends as if superseded, regardless of its session number.
type Fenced struct{ actors.Msg }

// Done answers a Do. Reply is nil if Err is not; then it is not known whether the
// command was carried out.
type Done struct {
	actors.Msg
	Command registry.Command
	Reply   registry.Reply
	Err     error
}

func (d *Done) String() string {
	if d.Err != nil {
		return describe(d.Command) + " failed"
	}
	return describe(d.Command) + " " + describe(d.Reply)
}

// Stood tells the reaper and the ledger how their own instance stands.
type Stood struct {
	actors.Msg
	Standing registry.Standing
}

// Nudged says that others reach Redis and see no beat of this instance.
type Nudged struct{ actors.Msg }

// Drain tells the instance to take no new rooms.
type Drain struct{ actors.Msg }

// Retire ends an actor that a node has one of, once it has given back what it
// holds in Redis, or has tried. Answered by true, then Stop.
type Retire struct {
	actors.Msg
	Ask actors.Ask
}

// Review has a user publish how their view differs from what other services were told,
// unless the view is not known yet. Answered by true, unless ListMissing is set.
type Review struct {
	actors.Msg
	Ask     actors.Ask
	Near    []presence.UserID // who is near by what was told, in order
	Spare   []presence.UserID // those of Near who must not be published as gone yet, in order
	Session model.Session     // that stored Near; it may be a later one that has died
	// ListMissing makes the answer a []presence.UserID: those of Near who are not known
	// to be in the view.
	ListMissing bool
}

// Inspect asks an actor for a copy of its state.
type Inspect struct {
	actors.Msg
	Ask     actors.Ask // answered by the actor's Snapshot type
	Closely bool       // with what is long: a user's devices and friends
	Shown   bool       // the user is shown the answer, so whoever is new in the view is so no more
}
