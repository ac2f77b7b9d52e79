package ports

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The gateway's ports: what it needs of the rest, implemented in node and account.

// Errors that ports return, wrapped or not; each has a code (see codes.go).
var (
	ErrNotFound    = errors.New("not found")
	ErrConflict    = errors.New("conflict")
	ErrTooMany     = errors.New("too many")
	ErrUnavailable = errors.New("unavailable")
	ErrForbidden   = errors.New("forbidden")
	ErrRevealsMore = errors.New("the share would reveal more")
	ErrSelf        = errors.New("the two users are the same")
	ErrBadCursor   = errors.New("invalid cursor")
)

// ErrHeld is returned with the error of a restriction that may not be stored, if the user's new positions are withheld instead.
var ErrHeld = errors.New("new positions are withheld")

// Status is where a user stands.
type Status struct {
	User     presence.PublicID
	State    presence.State
	LastSeen presence.Millis // 0 = not known
	Node     string          // "" = offline
}

// Views answers questions about who is where.
type Views interface {
	// Nearby returns the user's view; empty if the user is not present.
	Nearby(ctx context.Context, user presence.UserID) ([]model.Near, error)
	// Presence returns the status of each, in the same order. Users who do not
	// exist are offline. With a *PartialError, so are the users of the nodes it names.
	Presence(ctx context.Context, users []presence.PublicID) ([]Status, error)
}

// FriendOp is what one user does about another.
type FriendOp string

// The operations, as docs/asyncapi.yaml names them.
const (
	OpRequest FriendOp = "request"
	OpAccept  FriendOp = "accept"
	OpDecline FriendOp = "decline"
	OpRemove  FriendOp = "remove"
	OpBlock   FriendOp = "block"
	OpUnblock FriendOp = "unblock"
)

// Accounts is what a user may do about themselves and others.
type Accounts interface {
	// Login returns the inner id of a user with a valid token and the user's own
	// settings, creating the user where the configuration says so; ErrNotFound,
	// ErrUnavailable.
	Login(ctx context.Context, user presence.PublicID) (presence.UserID, Self, error)
	// Cards returns how users are shown, of those who have a name or a colour, in any
	// order.
	Cards(ctx context.Context, users []presence.PublicID) ([]model.Person, error)
	SetCard(ctx context.Context, user presence.UserID, change model.CardChange) error
	Friend(ctx context.Context, user presence.UserID, op FriendOp, other presence.PublicID) error
	// Share sets the mode towards one friend, or towards everyone (friend ""). then
	// follows until; nil = as is usual (model.NewShare). ErrNoFriendship.
	Share(ctx context.Context, user presence.UserID, friend presence.PublicID, mode presence.Mode, until presence.Millis, then *presence.Mode) error
	// Me returns the user's own settings and people, with a page of the friends.
	Me(ctx context.Context, user presence.UserID, cursor string) (Me, error)
	Erase(ctx context.Context, user presence.UserID) error
}

// SocketAccounts is Accounts with the reads that bring a connection up to date.
type SocketAccounts interface {
	Accounts
	// Arrive returns the user's settings, and whether there may be friend requests or an
	// active SOS (asked), and rooms. It saves most connections the reads of those.
	Arrive(ctx context.Context, user presence.UserID) (self Self, asked, inRooms bool, err error)
	// Attached follows Login when the connection hears what changes. If the settings
	// are not as told any more, the user's connections are told how they are.
	Attached(ctx context.Context, user presence.UserID, told Self) error
	// Requests returns the friend requests that wait for an answer of this user.
	Requests(ctx context.Context, user presence.UserID) ([]model.Notice, error)
	// CardsFor is Cards with a cache of those that the viewer was shown. Viewer 0 has no cache.
	CardsFor(ctx context.Context, viewer presence.UserID, users []presence.PublicID) ([]model.Person, error)
}

// Self is a user's own settings.
type Self struct {
	Share model.Share // with everyone
	Card  presence.Card

	Access model.Access // set by the operator; the caller of Login enforces it
}

// Me is what a user may know of their own settings and people.
type Me struct {
	Self
	Friends                  []MyFriend
	Next                     string // the cursor of the next page of friends; "" = this was the last
	Requests, Asked, Blocked []model.Person
	Devices                  []DeviceLook
	Partial                  []string // nodes that did not answer; friends there appear offline
}

// MyFriend is a friend as a user may know them.
type MyFriend struct {
	User     presence.PublicID
	Card     presence.Card
	State    presence.State
	LastSeen presence.Millis // 0 = not known
	Share    model.Share     // how the user shares with them
	Match    bool
}

// UserInfo is a user as the operator sees it.
type UserInfo struct {
	User    presence.PublicID
	Created presence.Millis
	Self
}

// FriendInfo is one friendship as the operator sees it.
type FriendInfo struct {
	User  presence.PublicID
	Share model.Share // how the listed user's friend is shared with by the user asked about
}

// UserChange is what the operator sets of a user. The zero value changes nothing.
type UserChange struct {
	Card  model.CardChange
	Share *ShareChoice // with everyone
}

// ShareChoice has the arguments of model.NewShare.
type ShareChoice struct {
	Mode  presence.Mode
	Until presence.Millis
	Then  *presence.Mode
}

// Operator is what an API key may do.
type Operator interface {
	// PutUser creates the user if there is none, and applies the change. It gives ErrRevealsMore,
	// and changes nothing, for a share that would reveal more than the user's own.
	PutUser(ctx context.Context, user presence.PublicID, change UserChange) (created bool, err error)
	GetUser(ctx context.Context, user presence.PublicID) (UserInfo, error)
	EraseUser(ctx context.Context, user presence.PublicID) error
	// SetFriends makes or ends a friendship, both ways. ErrConflict: none is made
	// while one of the two blocks the other. ErrRemoved, unless ctx is of ending.Restore.
	SetFriends(ctx context.Context, a, b presence.PublicID, friends bool) error
	Friends(ctx context.Context, user presence.PublicID) ([]FriendInfo, error)
}

// HistoryQuery asks for a page of fixes in time order.
type HistoryQuery struct {
	From, To presence.Millis // To 0 = until now
	Limit    int
	Cursor   string
}

// HistoryRow is one fix in history.
type HistoryRow struct {
	Device model.DeviceID
	Fix    model.Fix
}

// Webhooks are the services that are sent events.
type Webhooks interface {
	// Resync has the present state sent to all of them. ErrNotFound: there are none.
	Resync(ctx context.Context) error
}

// ErrHistoryLeft is returned by an erasure that has removed the user, but not yet all history.
var ErrHistoryLeft = errors.New("the user is erased, and the history is still being erased")

// ErrFixesQueued is returned with ErrUnavailable by a deletion after which a node may still store earlier fixes.
var ErrFixesQueued = errors.New("a node has not confirmed that it has stored its queued fixes")

// HistoryReader reads what was recorded.
type HistoryReader interface {
	// History returns a page and the cursor of the next ("" = no more).
	History(ctx context.Context, user presence.PublicID, q HistoryQuery) ([]HistoryRow, string, error)
}

// Histories reads and deletes what was recorded.
type Histories interface {
	HistoryReader
	// DeleteHistory durably deletes a user's fixes from from up to, but not including, to.
	// ErrNotFound, ErrUnavailable.
	DeleteHistory(ctx context.Context, user presence.PublicID, from, to presence.Millis) error
	// DeleteDeviceHistory is DeleteHistory for the fixes of one device.
	DeleteDeviceHistory(ctx context.Context, user presence.PublicID, device model.DeviceID, from, to presence.Millis) error
	// InOrder waits for everybody's queued fixes, for at most a second. The reader that it returns does not wait
	// again. It may read ahead, so it serves one request, for these users in this order, and for one range of time.
	InOrder(ctx context.Context, users []presence.PublicID) HistoryReader
	// AwaitFixes returns once the user's delayed fixes on this node are in history, or after a second.
	AwaitFixes(ctx context.Context, user presence.UserID)
}

// Readiness says why the node should get no new clients.
type Readiness interface {
	// NotReady returns "", or "starting", "draining", Fenced, "store_down", StoreFull,
	// PrivilegeMissing, "changes_delayed", "paused", "history_stalled", "clock_skewed" or "auth_differs".
	NotReady() string
}

// DetailedReadiness is Readiness with the distinctions that the HTTP API makes.
type DetailedReadiness interface {
	Readiness
	// NotReadyApartFromOutage is NotReady, but ignores a database that no node is known to reach.
	NotReadyApartFromOutage() string
	// RefusesLogins reports that a ready node refuses some logins that other nodes may accept.
	RefusesLogins() bool
	// Fault returns the worst fault that pings do not show, such as PrivilegeMissing, or "".
	Fault() string
}

// StoreFull is why a node is not ready whose disk takes nothing more. Its users go on seeing
// each other, so clients that come all the same are let in. Probes are told "store_down".
const StoreFull = "store_full"

// PrivilegeMissing is why a node is not ready whose database role lacks a privilege.
const PrivilegeMissing = "privilege_missing"

// Fenced is why a node is not ready that Redis has not heard for too long. Its
// rooms pause; friends go on, so whoever comes all the same is let in.
const Fenced = "fenced"

// Cluster is what the operator may ask and do about the nodes.
type Cluster interface {
	// Cluster returns what this node knows.
	Cluster(ctx context.Context) (ClusterInfo, error)
	// Drain begins to drain this node and returns at once; force ends the
	// process without waiting for the drain.
	Drain(force bool)
}

// ClusterInfo is the cluster as one node sees it.
type ClusterInfo struct {
	Members   []Member
	Instances []InstanceInfo
	Lease     *LeaseInfo  // nil: nobody holds it, or there is no cluster
	Reaper    *ReaperInfo // nil: there is no Redis
	Rooms     int         // owned by this node
	Links     []LinkInfo
	LastReap  *ReapInfo // nil: no running node has reaped an instance
	Partial   []string  // names of the nodes that did not answer
	// Actors counts the actors of the kinds that an embedding program has added, by member and kind.
	Actors map[model.Instance]map[string]int
	Health Health
}

// Member is a node that gossip knows.
type Member struct {
	Instance model.Instance
	Address  string // of its public port
	State    string // "live", "draining", "suspect", "dead"
	Self     bool
	Link     string // HOST:PORT of its link port; "" = a single node
	Version  string
	// The counts are 0 for a node that did not answer. Links are those that are up.
	Users, Rooms, Cells, Links int
	Usage                      Usage
}

// InstanceInfo is a row of the registry, and what the reaper of this node
// makes of it.
type InstanceInfo struct {
	Instance model.Instance
	State    string // "live", "draining", "left", "reaping", "absent"
	Beat     presence.Millis
	Redis    string        // "fresh", "stale", "absent", "unreachable"
	Gossip   string        // "alive", "suspect", "dead", "left", "unknown"
	Verdict  string        // what follows from the two
	For      time.Duration // how long that has been so
}

// LeaseInfo says who may reap. Until is known on the node that does; else 0.
type LeaseInfo struct {
	Holder model.Instance
	Until  presence.Millis
	Term   uint64 // known on the node that does; else 0
}

// ReaperInfo is what the reaper of this node is doing.
type ReaperInfo struct {
	Phase    string // of this instance: "joining", "serving", "paused", "fenced", "retired"
	Leading  bool
	FullView bool            // gossip shows every instance that Redis shows
	Closed   []string        // why nothing is deleted now; empty = nothing forbids it
	Purging  model.Instance  // zero = none
	LastGood presence.Millis // when the last cycle without an error ended; 0 = never
}

// LinkInfo is the link to another node.
type LinkInfo struct {
	Peer     model.Instance
	Up       bool
	InFlight int // batches not yet acknowledged
}

// Inspector tells the operator about users, and never where anybody is.
type Inspector interface {
	// Sample looks at about n users of this node at random, or at all if there
	// are no more.
	Sample(ctx context.Context, n int) (Sample, error)
	// Look tells about one user; ErrNotFound if there is none.
	Look(ctx context.Context, user presence.PublicID) (UserLook, error)
}

// Explainer is an Inspector that also says why one user sees another, or does not.
type Explainer interface {
	Inspector
	Why(ctx context.Context, viewer, user presence.PublicID) (Explanation, error)
}

// Sample counts users by state.
type Sample struct{ Of, Live, Idle, Stale int }

// UserLook is one user as their actor knows them.
type UserLook struct {
	Session model.Session // 0 = not present
	State   presence.State
	Heard   presence.Millis // 0 = never
	Radius  float32         // metres
	Devices []DeviceLook
	Friends []FriendLook // who are online: near ones first, at most MostFriendLooks
	Online  int          // all of those
	Offline int          // friends who are not
	Unnamed bool         // the store cannot say who the friends are
	Home    Peer         // nil = this node, or none
	Partial []string     // nodes that did not answer
}

// DeviceLook is one device of a user.
type DeviceLook struct {
	Device model.DeviceID
	Conn   model.ConnID    // 0 = not connected
	Last   presence.Millis // time of its newest fix; 0 = none
	Leads  bool            // the user's position follows it
	Rule   string          // the rule that has let it lead, or has last refused it; "" = none has
}

// MostFriendLooks bounds the friends that a UserLook lists.
const MostFriendLooks = 200

// FriendLook is how a friend stands to a user. It says where nobody is.
type FriendLook struct {
	User     presence.PublicID
	Standing string          // "near", "in range", "far", "unknown", "hidden"
	Distance string          // of those who are far: "tens of km" and so on
	Share    presence.Mode   // how the user shares with them
	Heard    presence.Millis // 0 = not known
}

// Strangers is how users meet who are no friends. It may be nil: the node does not serve it.
type Strangers interface {
	// OptIn changes the user's opt-in, from the call of begin on. What the user is shown comes as
	// Hub.Notify. It returns model.ErrPool unless pools admit the pool that results.
	OptIn(ctx context.Context, user presence.UserID, c model.MeetingChange, pools model.Pools) (begin func(), err error)
	// Around returns what the user is shown.
	Around(ctx context.Context, user presence.UserID) (*model.Lookout, error)
	// Side is the side of a privacy cell, in metres.
	Side() int

	// CallStranger carries out c. Errors: ErrNoSuchStranger, ErrGreetingLimit.
	CallStranger(ctx context.Context, user presence.UserID, c StrangerCall) error
	// StrangerBlocks returns the user's list, newest first.
	StrangerBlocks(ctx context.Context, user presence.UserID) ([]StrangerBlock, error)
	// LiftBlock removes an entry of the list. Errors: ErrNotFound, ErrLiftLimit.
	LiftBlock(ctx context.Context, user presence.UserID, id string) error
}

// ErrUpgrading refuses a feature that a node of an earlier release would mishandle.
var ErrUpgrading = errors.New("a node of an earlier release is still running")

// ErrNoStrangers says that this node does not serve strangers.
var ErrNoStrangers = errors.New("meeting strangers is disabled")

// ReapInfo describes the cleanup after a dead instance.
type ReapInfo struct {
	Instance, By model.Instance
	At           presence.Millis
	Reason       string // "stale", "left", "unknown", "superseded", "absent" or "resumed"
	Rooms, Peers int
}
