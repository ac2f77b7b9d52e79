// Package store says what Kith keeps on disk and how: users, friendships with
// requests, blocks and shares, and the history of fixes. internal/store/sqlite and
// internal/store/postgres keep it; internal/store/storetest is the contract that both must pass.
//
// Invariants:
//
//	S1  A UserID is never given twice, also after an erase, and is at most
//	    presence.MaxUserID.
//	S2  Friendship is mutual: both directions exist or neither.
//	S3  The Rev of a friendship rises with every change of it by either side, also
//	    over an end and a new beginning; so does a user's AllRev.
//	S4  History is durable when Append returns nil, and holds each (user, device,
//	    seq, ts) once, however often it is appended, where ts is the time that the
//	    device sent, or the server's if it sent none (model.Fix.Stamp).
//	S5  To someone who is blocked, the blocker does not exist (ErrNotFound).
//	S6  After Erase the user does not exist, for nobody and in no answer. After
//	    EraseHistory nothing of the user is left but the fact that the UserID is
//	    used, and the record of S11; it comes to that also if nobody calls it.
//	S7  A friendship that begins anew begins with how each of the two shared with
//	    the other when it ended, by whichever operations that happened.
//	S8  Only who blocks ends a block.
//	S9  Every Rev and AllRev is later than all that the store gave before: what was read
//	    as of one Rev has all changes up to it, and none after it.
//	S10 The operator restores a friendship that one of its users has ended only on
//	    purpose (ending.Restore). That holds until they are friends again, or one is erased.
//	S11 An import does not create an erased id again. A user who is created with that id
//	    has an Access.NotBefore that follows the erasure.
package store

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Errors that every store returns, wrapped or not.
var (
	ErrNotFound    = errors.New("store: not found")
	ErrSelf        = errors.New("store: the two users are the same")
	ErrBlocked     = errors.New("store: one of the two users blocks the other")
	ErrRemoved     = errors.New("store: one of the two users has ended their friendship")
	ErrErased      = errors.New("store: the user was erased")
	ErrTooMany     = errors.New("store: a user has reached the friend limit")
	ErrUnavailable = errors.New("store: the database is not responding")
	ErrCursor      = errors.New("store: invalid cursor")
)

// MaxFriends is how many friends a user can have.
const MaxFriends = 5000

// MaxOpenRequests is how many friend requests that a user has sent may be unanswered.
const MaxOpenRequests = 200

// User is a person as stored.
type User struct {
	ID      presence.UserID
	Public  presence.PublicID
	Created presence.Millis
	All     model.Share // how the user shares with everyone
	AllRev  uint64
	Card    presence.Card
	Access  model.Access
}

// Shown is what a change of a Card did.
type Shown struct {
	User    User              // after it
	Changed bool              // if not, nothing else is set
	Viewers []presence.UserID // who see the name in one of the lists of People or are in a room with them, in any order
	Stays   []model.Stay      // in the rooms where the user is present, as they are now
}

// Users keeps who exists.
type Users interface {
	// Ensure returns the user called public, created now if there was none. It gives
	// ErrErased for an erased id that ending.SkipErased or ending.OnBehalfOfToken excludes.
	Ensure(ctx context.Context, public presence.PublicID, now presence.Millis) (u User, created bool, err error)
	// User returns the user called public, or ErrNotFound.
	User(ctx context.Context, public presence.PublicID) (User, error)
	// UserByID returns the user, or ErrNotFound.
	UserByID(ctx context.Context, id presence.UserID) (User, error)
	// SetAll sets how the user shares with everyone, and returns the user after it.
	SetAll(ctx context.Context, id presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (User, error)
	// RestrictAll is SetAll for the operator. It gives fence.ErrReveals, and changes nothing, if the
	// share would at any time reveal more than the stored one.
	RestrictAll(ctx context.Context, id presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (User, error)
	// SetCard changes how the user is shown.
	SetCard(ctx context.Context, id presence.UserID, change model.CardChange) (Shown, error)
	// Cards returns those of users who have a name or a colour, in any order.
	Cards(ctx context.Context, users []presence.PublicID) ([]model.Person, error)
}

// Places keeps where users rest who share their area; see model.Place.
type Places interface {
	// Places returns those of id, in order of index.
	Places(ctx context.Context, id presence.UserID) ([]model.Place, error)
	// SavePlace keeps p as number index of id, in the stead of what was there; durable
	// when it returns. ErrNotFound if there is no such user; an index is at least 0
	// and below model.MaxPlaces.
	SavePlace(ctx context.Context, id presence.UserID, index int, p model.Place) error
}

// Erased is what ended with a user.
type Erased struct {
	Friends []presence.UserID // who were friends, in order
	Others  []Related         // who had another relation to the user, in any order
	Rooms   []model.Room      // in which the user was, as they are now; Owner 0 = nobody is left, and it is deleted
	Rev     uint64            // of the end of these friendships: no later one follows
}

// Related is somebody with a relation to a user, as they may know it.
type Related struct {
	User presence.UserID
	List model.Relation
	// GreetingID replaces the erased user's id in that list, if the request is a greeting.
	GreetingID presence.PublicID `cbor:",omitempty"`
}

// Erasures removes users, in two parts: who they are at once, and what they left
// behind in as much time as it takes.
type Erasures interface {
	// Erase removes the user with all friendships, requests and blocks in one
	// transaction. History is not seen from then on, and the store begins to remove
	// it. Erasing again gives ErrNotFound.
	Erase(ctx context.Context, id presence.UserID) (Erased, error)
	// EraseHistory returns when nothing is left of the history of a user who does
	// not exist, and at once if there is none. When it gives an error the store
	// goes on by itself, also after a restart. Rows in an archive are removed later.
	EraseHistory(ctx context.Context, id presence.UserID) error
	// Erasing returns who was called public and has history left to be removed,
	// the one erased last, or ErrNotFound.
	Erasing(ctx context.Context, public presence.PublicID) (presence.UserID, error)
}

// Op is something that user a does about user b.
type Op uint8

// The operations on a pair.
const (
	Request  Op = iota // ask b; becomes friends at once if b asked a before
	Accept             // say yes to b's request; ErrNotFound without one
	Decline            // say no to b's request; ErrNotFound without one
	Remove             // end the friendship, or withdraw a's own request
	Block              // end everything, and do not exist for b
	Unblock            // b may ask again; no friendship comes back
	Befriend           // by the operator: friends at once; ErrBlocked if one blocks the other; ErrRemoved (S10)
	Greet              // Request by a, who does not know who b is: no list of a's has b until they are friends, who then share their area
	Shun               // Block by a, who does not know who b is
	Separate           // Remove by the operator
)

// ByOperator reports whether op is the operator's, not a user's.
func (op Op) ByOperator() bool { return op == Befriend || op == Separate }

// Asker is somebody who asked to be a user's friend.
type Asker struct {
	User     presence.PublicID
	Stranger bool              // the request is a greeting, and User is the greeting's id
	Greeting model.Greeting    // if Stranger
	Via      presence.PublicID // the recipient's friend who has introduced them; "" = none
}

// Outcome says what an operation changed.
type Outcome struct {
	Became    bool           // friends now, and were not before
	Ended     bool           // friends before, and are not now
	Requested bool           // a request waits that did not before
	Was, Is   model.Relation // how b stands to a, before and after, as a may know it, if that changed
	BackWas   model.Relation // the same of a to b
	BackIs    model.Relation
	// A and B are the friendship as each of them has it after the operation;
	// Rev is set also when it ended.
	A, B model.Friendship

	Match bool `cbor:",omitempty"` // with Became: the friendship follows a greeting
}

// Reading is a user and all friendships, as they stood at one moment.
type Reading struct {
	User    User
	Friends []model.Friendship // in order of Friend
	AsOf    uint64             // the latest Rev or AllRev that the store had given until then
}

// Friendships keeps who is whose friend.
type Friendships interface {
	// Do carries out op by a on b in one transaction. Doing again what holds
	// already is no error and gives an empty Outcome. A block begins at now. Errors: ErrNotFound (no
	// such user, b blocks a, or nothing to accept), ErrSelf, ErrTooMany, ErrBlocked, ErrRemoved.
	Do(ctx context.Context, op Op, a, b presence.UserID, now presence.Millis) (Outcome, error)
	// Friends returns the user and all friendships.
	Friends(ctx context.Context, id presence.UserID) (Reading, error)
	// Friend returns one friendship as id has it. With ErrNotFound the Friendship
	// has Friend, and a Rev that is not below any that the two had until then.
	Friend(ctx context.Context, id, friend presence.UserID) (model.Friendship, error)
	// SetShare sets how id shares with friend. If they are not friends, it gives ErrNotFound, and
	// restricts the share with which their next friendship begins.
	SetShare(ctx context.Context, id, friend presence.UserID, mode presence.Mode, until presence.Millis, then *presence.Mode) (model.Friendship, error)
	// Requests returns who asked to be id's friend and has had no answer, at most limit,
	// in the order in which they asked: who asks later hides nobody.
	Requests(ctx context.Context, id presence.UserID, limit int) ([]Asker, error)
}

// HistoryQuery asks for fixes of one user in order of (TS, device, seq, stamp).
type HistoryQuery struct {
	User   presence.UserID
	From   presence.Millis // inclusive; 0 = from the first
	To     presence.Millis // exclusive; 0 = to the last
	Limit  int             // 1 to 10 000
	Cursor string          // of the page before, with the same From and To
}

// HistoryRow is one fix in history.
type HistoryRow struct {
	Device model.DeviceID
	Fix    model.Fix
}

// HistoryPage is the answer to a HistoryQuery.
type HistoryPage struct {
	Rows []HistoryRow
	Next string // the cursor of the next page; "" = this was the last
}

// History keeps every fix.
type History interface {
	// Append makes all batches durable, in one commit. Rows that are there
	// already are skipped; rows of users who do not exist (any more) too. On
	// PostgreSQL the caller must not pass an id that has not been given out.
	Append(ctx context.Context, batches []*model.Batch) error
	// Query returns a page. ErrCursor if the cursor is not one of its own.
	Query(ctx context.Context, q HistoryQuery) (HistoryPage, error)
	// Prune removes up to limit rows older than before; how many it removed.
	// PostgreSQL instead hides all older rows at once, removes whole days, and does not count.
	Prune(ctx context.Context, before presence.Millis, limit int) (int, error)
}

// Counters keeps numbers that only rise.
type Counters interface {
	// Raise makes the counter at least n, and returns what it is then; durable
	// when it returns. A counter that was never raised is 0. Numbers go up to
	// math.MaxInt64.
	Raise(ctx context.Context, counter Counter, n uint64) (uint64, error)
}

// Counter names a number that a store keeps.
type Counter string

// Sessions is a bound of all session numbers that were given out.
const Sessions Counter = "sessions"

// Store is the basic part of a Database.
type Store interface {
	Users
	Places
	Erasures
	Friendships
	Circles
	Trackers
	Rooms
	RoomLooks
	Stays
	Invites
	Served
	History
	Counters
	Events
	Strangers
	// Ping fails with ErrUnavailable while the database does not answer, or takes nothing.
	Ping(ctx context.Context) error
	Close() error
}

// Database is every interface of this package that internal/store/sqlite and internal/store/postgres both implement.
// Add a new one here, so that its users need no type assertion and the compiler checks both.
type Database interface {
	Store
	Administration
	AlertChoices
	AlertDefaults
	Alerts
	Arrivals
	Attendance
	ChangeLog
	DeviceHistoryDeleter
	DeviceKeys
	DroppedPoints
	FriendPlaces
	FriendSync
	Geofences
	Greetings
	HistoryDeleter
	Importer
	InviteRevoker
	KeptRooms
	LastKnown
	Leads
	Leases
	Listings
	Logins
	OwnRules
	PendingCrossings
	PlaceOffers
	Push
	PushClaims
	PushTests
	Revocations
	RoomActors
	SessionNumbers
	SessionReader
	ShareExpiry
	SignIns
	SOSCalls
	StoredViews
	Subscriptions
	TrackerIDs
	UserLister
	UserResolver
}
