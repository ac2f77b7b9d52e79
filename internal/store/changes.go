package store

import (
	"context"
	"errors"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Errors of ChangeLog.Changes. After either, the reader continues at LastChange.
var (
	ErrLogGap      = errors.New("store: entries of the change log were trimmed or cannot be read")
	ErrLogDiverged = errors.New("store: the database has lost committed changes")
)

// ChangeLog lists the changes that concern online users and rooms. An entry is written in the
// transaction of its changes, and entries become visible in the order of their positions.
type ChangeLog interface {
	// LastChange returns the position of the newest entry. The log is never empty.
	LastChange(ctx context.Context) (LogPosition, error)
	// Changes returns the next entries after a position, and whether more may follow.
	Changes(ctx context.Context, after LogPosition) (entries []LogEntry, more bool, err error)
	// TrimChanges removes the content of entries that are at least age old.
	TrimChanges(ctx context.Context, age time.Duration) error
}

// LogPosition identifies an entry. Numbers rise, with gaps. At tells apart entries that got
// the same number before and after a failover.
type LogPosition struct {
	Number int64
	At     presence.Millis // by the database's clock
}

// LogEntry holds the changes of one transaction.
type LogEntry struct {
	LogPosition
	Changes []Change
}

// Change is one committed change; exactly one field is set. Nodes of different versions read
// the same log, so fields of these types may be added but never renamed.
type Change struct {
	Pair     *PairChange       `cbor:",omitempty"`
	Share    *ShareChange      `cbor:",omitempty"`
	Card     *CardChange       `cbor:",omitempty"`
	Erasure  *Erasure          `cbor:",omitempty"`
	Imported []ImportedPair    `cbor:",omitempty"`
	Blockers []presence.UserID `cbor:",omitempty"` // of an erased id that was created again
	Revoked  *Secret           `cbor:",omitempty"` // a device key
	Lockout  *Lockout          `cbor:",omitempty"`
	SignedIn presence.UserID   `cbor:",omitempty"` // in another browser, with an invite of their own

	StrangersOff presence.UserID `cbor:",omitempty"`
	Unsuspended  presence.UserID `cbor:"-"` // is not logged

	Room       *model.Room     `cbor:",omitempty"` // after the change
	RoomClosed model.RoomKey   `cbor:",omitempty"`
	Enrolled   presence.UserID `cbor:",omitempty"` // owns a new room without being present
	Joined     presence.UserID `cbor:",omitempty"` // has joined or created a room
	Linked     *model.Stay     `cbor:",omitempty"` // of the sharer in a new follow link
	Departure  *Departure      `cbor:",omitempty"`
	Banned     *Ban            `cbor:",omitempty"`
	Hiding     *Hiding         `cbor:",omitempty"`
	Lifted     *Lifted         `cbor:",omitempty"`
	Withdrawal *Withdrawal     `cbor:",omitempty"`

	Watchlist presence.UserID `cbor:",omitempty"` // has changed
	Alerted   *Alerted        `cbor:",omitempty"`
	Offers    presence.UserID `cbor:",omitempty"` // the places offered to this user have changed

	Introduced presence.UserID `cbor:",omitempty"` // the friend requests offered to this user may have changed

	Greeted    *GreetingChange `cbor:",omitempty"`
	MatchEnded *MatchEnd       `cbor:",omitempty"`
}

// GreetingChange says that a greeting on a user's list was added, changed or removed.
type GreetingChange struct {
	User presence.UserID
	ID   string
}

// MatchEnd says that User's share with Friend has ended, and the last known position with it.
// It is also logged for each friend when a suspension withholds that position, and when it is lifted.
type MatchEnd struct {
	User, Friend presence.UserID
	// Resumed marks the end of a suspension, which changes no friendship.
	Resumed bool `cbor:",omitempty"`
}

// UserRef names a user by both ids.
type UserRef struct {
	_      struct{} `cbor:",toarray"`
	ID     presence.UserID
	Public presence.PublicID
}

// Ref returns the ids of u.
func (u *User) Ref() UserRef { return UserRef{ID: u.ID, Public: u.Public} }

// PairChange is an operation by A on B.
type PairChange struct {
	Op      Op
	A, B    UserRef
	Outcome Outcome

	Greeting *model.Greeting   `cbor:",omitempty"` // of Greet
	Greeter  *model.Greeting   `cbor:",omitempty"` // set if A knows B only by the alias of a greeting
	Via      presence.PublicID `cbor:",omitempty"` // of a Request that follows an introduction by this user

	GreetingIDs GreetingIDs `cbor:",omitzero"`
}

// GreetingIDs replace the ids of two users in each other's list of requests. One is empty unless
// its user's request is a greeting.
type GreetingIDs struct {
	OfA presence.PublicID `cbor:",omitempty"`
	OfB presence.PublicID `cbor:",omitempty"`
}

// ShareChange is how User now shares with Friend, or with everyone if Friend is zero.
type ShareChange struct {
	User   presence.UserID
	Friend UserRef
	Share  model.Share
	Rev    uint64
}

// CardChange is a new name or colour.
type CardChange struct {
	Change model.CardChange
	Shown  Shown
}

// Erasure is the removal of a user.
type Erasure struct {
	User   UserRef
	Erased Erased
}

// ImportedPair is a new friendship with default shares.
type ImportedPair [2]UserRef

// Departure is the end of a user's membership of a room.
type Departure struct {
	Room   model.RoomKey
	User   presence.UserID
	Visit  uint64
	Kicked bool
}

// Ban is a kick, which removes the messages of User. It follows the Departure, unless User had left.
type Ban struct {
	Room model.RoomKey
	User presence.PublicID
}

// Hiding sets whether a user's position is shown in a room.
type Hiding struct {
	Room   model.RoomKey
	User   presence.UserID
	Hidden bool
}

// Lifted is the end of a restriction of a user.
type Lifted struct {
	User presence.UserID
	Lift model.Lift
}

// Withdrawal follows a change that may affect who sees the user's stored position in these rooms.
type Withdrawal struct {
	User  presence.UserID
	Rooms []model.RoomKey
	Rev   uint64
}
