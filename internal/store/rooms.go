package store

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// Errors of rooms. No such room, one whose time is over, and a user who is not in it
// are all ErrNotFound. ErrTooMany is a limit of the user's.
var (
	ErrTaken     = errors.New("store: a room with this id already exists")
	ErrForbidden = errors.New("store: the user may not do this in the room")
	ErrInvite    = errors.New("store: the invite is invalid or has expired")
	ErrFull      = errors.New("store: a limit of the room has been reached")
)

// Secret is the SHA-256 of an invite or of a guest's token.
type Secret [32]byte

// Operator is who may do everything in every room, where a user is asked for.
const Operator presence.UserID = 0

// NewRoom is a room to be made.
type NewRoom struct {
	ID       presence.RoomID
	Name     string
	Owner    presence.UserID
	Open     bool
	Capacity int
	Until    presence.Millis
	Here     bool // the owner is in it from the beginning
	Keep     bool // see model.Room
	Kind     string
}

// RoomChange is what becomes of a room; nil = stays.
type RoomChange struct {
	Name     *string
	Open     *bool
	Capacity *int
	Until    *presence.Millis
}

// RoomLook is a room as somebody may see it who is not there.
type RoomLook struct {
	model.Room
	Owner presence.PublicID // "" = nobody
	Role  presence.Role     // of the one who asks
	Peers int               // who are present
	Left  bool              // the one who asks has left the room, and still owns it
}

// Rooms keeps which rooms there are. Whoever asks for something in a room is named by
// `by`, and may be the Operator.
type Rooms interface {
	// CreateRoom makes a room, and its owner's Stay. ErrTaken, ErrTooMany, ErrNotFound.
	CreateRoom(ctx context.Context, r NewRoom, now presence.Millis) (model.Room, model.Stay, error)
	// ChangeRoom changes a room for its owner. ErrNotFound, ErrForbidden.
	ChangeRoom(ctx context.Context, id presence.RoomID, by presence.UserID, c RoomChange, now presence.Millis) (model.Room, error)
	// SetSpot puts a spot into a room, or takes the one with this key out (remove).
	// ErrNotFound, ErrForbidden, ErrFull.
	SetSpot(ctx context.Context, id presence.RoomID, by presence.UserID, s model.Spot, remove bool, now presence.Millis) (model.Room, error)
	// CloseRoom deletes a room with all that belongs to it, for its owner. ErrNotFound,
	// ErrForbidden.
	CloseRoom(ctx context.Context, id presence.RoomID, by presence.UserID, now presence.Millis) (model.RoomKey, error)
	// EndRooms deletes at most limit rooms whose time is over, and returns how many.
	EndRooms(ctx context.Context, now presence.Millis, limit int) (int, error)
}

// RoomLooks reads rooms for those who are not there.
type RoomLooks interface {
	// LookAtRoom returns a room that by is in. ErrNotFound.
	LookAtRoom(ctx context.Context, id presence.RoomID, by presence.UserID, now presence.Millis) (RoomLook, error)
	// ListRooms returns at most limit rooms that by is in, or all, whose ids come after
	// after, in order of their ids.
	ListRooms(ctx context.Context, by presence.UserID, after presence.RoomID, limit int, now presence.Millis) ([]RoomLook, error)
}

// Invite is an invite to be made.
type Invite struct {
	Secret Secret
	Role   presence.Role   // GuestRole or MemberRole
	Until  presence.Millis // 0 = until the room ends
	Uses   int             // 0 = as many as come
}

// NewGuest is somebody without an account who comes with an invite.
type NewGuest struct {
	Invite Secret
	Token  Secret // by which they come back
	Public presence.PublicID
	Name   string
}

// Stays keeps who is in which room.
type Stays interface {
	// Join puts a user into a room, or finds them there. invite may be nil; otherwise a
	// newcomer uses it, also in an open room, and an empty id means its room. ErrNotFound,
	// ErrForbidden (the room is not open to them), ErrInvite, ErrFull, ErrTooMany.
	Join(ctx context.Context, id presence.RoomID, user presence.UserID, invite *Secret, now presence.Millis) (model.Room, model.Stay, error)
	// Leave takes a user out. If it was the owner, the member who has been there longest
	// owns the room; if there is none, the next who comes. ErrNotFound.
	Leave(ctx context.Context, id presence.RoomID, user presence.UserID, now presence.Millis) (model.Room, error)
	// Kick takes somebody out, deletes their messages, and ends all invites to the room. They may
	// come back only with a new one. It returns the Stay that was, with Visit 0 if they had left.
	// It also takes out those who are in the room only through that person's invites.
	// ErrNotFound, ErrForbidden, ErrSelf of the owner.
	Kick(ctx context.Context, id presence.RoomID, by presence.UserID, who presence.PublicID, now presence.Millis) (model.Stay, error)
	// HideIn says whether a user's position is hidden in a room. ErrNotFound.
	HideIn(ctx context.Context, id presence.RoomID, user presence.UserID, hidden bool, now presence.Millis) (model.RoomKey, error)
	// Back returns where a user was present last, as new visits.
	Back(ctx context.Context, user presence.UserID, now presence.Millis) ([]model.Stay, error)
}

// InviteRevoker withdraws the links to a room.
type InviteRevoker interface {
	// RevokeInvites deletes all invites of a room that by owns. A link also reveals the
	// room's id, so the room stops being open. Peers stay. ErrNotFound, ErrForbidden.
	RevokeInvites(ctx context.Context, id presence.RoomID, by presence.UserID, now presence.Millis) error
}

// Invites keeps who may come into rooms without being a member.
type Invites interface {
	// Invite makes an invite. ErrNotFound, ErrForbidden, ErrFull.
	Invite(ctx context.Context, id presence.RoomID, by presence.UserID, i Invite, now presence.Millis) error
	// GuestComes makes a guest, who is in the invite's room. ErrInvite, ErrFull.
	GuestComes(ctx context.Context, g NewGuest, now presence.Millis) (model.Stay, error)
	// GuestReturns finds the guest with a token, as a new visit. ErrNotFound, ErrFull.
	GuestReturns(ctx context.Context, token Secret, now presence.Millis) (model.Stay, error)
	// Guest returns a guest's public id, or ErrNotFound.
	Guest(ctx context.Context, id presence.UserID) (presence.PublicID, error)
	// FindGuest returns the User, Room and ID of a guest's Stay, or ErrNotFound.
	FindGuest(ctx context.Context, public presence.PublicID) (model.Stay, error)
	// Invitees returns the people whom Kick would take out together with who.
	Invitees(ctx context.Context, id presence.RoomID, by presence.UserID, who presence.PublicID, now presence.Millis) ([]model.Stay, error)
}

// Served is what the instance that serves a room asks and says of it.
type Served interface {
	// ServeRoom begins a tenure: its number is later than all before. ErrNotFound.
	ServeRoom(ctx context.Context, key model.RoomKey, now presence.Millis) (r model.Room, tenure uint64, err error)
	// Curbs returns what lies between a user and those who are in the room.
	Curbs(ctx context.Context, key model.RoomKey, user presence.UserID) ([]model.Curb, error)
	// Absent says that these visits are over. Later ones are not touched.
	Absent(ctx context.Context, key model.RoomKey, visits map[presence.UserID]uint64) error
	// LastVisit returns the latest visit of somebody who is present.
	LastVisit(ctx context.Context) (uint64, error)
	// EndVisits says that all visits up to last are over, in all rooms.
	EndVisits(ctx context.Context, last uint64) error
}
