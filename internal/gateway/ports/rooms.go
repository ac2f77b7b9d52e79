package ports

import (
	"context"
	"errors"
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Errors of rooms; each has a code (see codes.go).
var (
	ErrNotInRoom = errors.New("not in such a room")
	ErrRoomTaken = errors.New("a room with this id already exists")
	ErrRoomFull  = errors.New("the room cannot hold more")
	ErrRoomFixed = errors.New("keep and kind cannot be changed")
	ErrRoomKind  = errors.New("no such kind of room")
	ErrNoSeat    = fmt.Errorf("%w people", ErrRoomFull)
	ErrInvite    = errors.New("the invite is invalid")
	ErrNoInvite  = fmt.Errorf("%w without an invite", ErrForbidden)
	ErrTooOften  = errors.New("too often")
	ErrPast      = errors.New("the time has passed")
	ErrTooLate   = errors.New("the time is too far ahead")
	ErrNoOwner   = errors.New("a room needs an owner")
	ErrNoRooms   = errors.New("rooms are disabled")
)

// RoomCall is an operation of docs/asyncapi.yaml on a room, as the wire has checked it.
type RoomCall struct {
	wire.RoomCall
	Op    string
	Until presence.Millis // create, invite; 0 = not given
	On    bool            // position
}

// RoomDone is what the answer to one says.
type RoomDone = wire.Done

// Rooms is what people do in rooms over a socket. What follows from a call may reach
// their connections before it returns.
type Rooms interface {
	// Call carries out an operation for a user, who asks on conn.
	Call(ctx context.Context, user presence.UserID, conn model.ConnID, c *RoomCall) (RoomDone, error)
	// Guest lets somebody without an account in: with an invite, or with the token that
	// they got when they first came. ErrInvite.
	Guest(ctx context.Context, invite, token, name string) (Guest, error)
	// Attached follows a connection that is open: it is told of the rooms that its user
	// is in.
	Attached(ctx context.Context, user presence.UserID, conn model.ConnID) error
	// Resume is like Attached, and also enters the rooms from which the user is absent.
	// If some are full, the error is a FullRooms.
	Resume(ctx context.Context, user presence.UserID, conn model.ConnID) error
}

// Guest is somebody who is in one room only.
type Guest struct {
	ID    presence.UserID
	User  presence.PublicID
	Room  presence.RoomID
	Token string // by which they come back, until the room ends
}

// GuestToken is how the token of a guest begins. Those of users have dots in them.
const GuestToken = "guest~"

// FullRooms is the error for the rooms of a user that have no seat. The user has entered the
// others, and will enter these when a seat is free.
type FullRooms []presence.RoomID

func (FullRooms) Error() string { return "some of the user's rooms are full" }

// RoomInfo is a room as the HTTP API shows it.
type RoomInfo struct {
	Room  model.Room
	Owner presence.PublicID // "" = nobody
	Role  presence.Role     // of the one who asks
	Peers int               // who are present
	Left  bool              // the one who asks has left the room, and still owns it
}

// RoomPut is what a room is to be; nil = the default, or as it is.
type RoomPut struct {
	Owner    presence.PublicID // by the operator only
	Name     *string
	Open     *bool
	Capacity *int
	Until    *presence.Millis
	Keep     *bool   // at creation only
	Kind     *string // at creation and by the operator only
}

// RoomInvite is an invite to be made.
type RoomInvite struct {
	Role  presence.Role
	Until presence.Millis // 0 = until the room ends
	Uses  int             // 0 = as many as come
}

// RoomKeeper is what may be done about rooms over HTTP, by a user or by the operator
// (by 0).
type RoomKeeper interface {
	PutRoom(ctx context.Context, by presence.UserID, id presence.RoomID, p RoomPut) (info RoomInfo, created bool, err error)
	Room(ctx context.Context, by presence.UserID, id presence.RoomID) (RoomInfo, error)
	// ListRooms returns a page of the rooms that by is in, or of all, and the cursor of the next.
	ListRooms(ctx context.Context, by presence.UserID, cursor string) ([]RoomInfo, string, error)
	CloseRoom(ctx context.Context, by presence.UserID, id presence.RoomID) error
	InviteTo(ctx context.Context, by presence.UserID, id presence.RoomID, i RoomInvite) (RoomDone, error)
	// Invitees returns a peer's invitees, which a kick removes too. Only for the owner and the operator.
	Invitees(ctx context.Context, by presence.UserID, id presence.RoomID, who presence.PublicID) ([]model.Stay, error)
	// Call is Rooms.Call, for the protective choices of a client without a socket (conn 0).
	Call(ctx context.Context, user presence.UserID, conn model.ConnID, c *RoomCall) (RoomDone, error)
}
