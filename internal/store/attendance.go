package store

import (
	"context"
	"fmt"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// ErrNoSeat is the ErrFull of a room that has no place for another person.
var ErrNoSeat = fmt.Errorf("%w people", ErrFull)

// Roster is a room and the people in it at one moment.
type Roster struct {
	Room    model.Room
	Tenure  uint64                     // the latest
	Present map[presence.UserID]uint64 // visits by user
}

// Attendance lets the actors of rooms and users recover who is in which room.
type Attendance interface {
	// Resume begins a new visit in each room that the user belongs to and that has a seat.
	Resume(ctx context.Context, user presence.UserID, now presence.Millis) ([]model.Stay, error)
	// Admit returns a user's stay, and continues its last visit if that had ended.
	// ErrNotFound (no such room), ErrForbidden (no such stay), ErrNoSeat.
	Admit(ctx context.Context, key model.RoomKey, user presence.UserID, now presence.Millis) (model.Stay, error)
	// Roster reads a room without beginning a tenure. ErrNotFound.
	Roster(ctx context.Context, key model.RoomKey, now presence.Millis) (Roster, error)
	// OccupiedRooms returns the rooms in which somebody is present.
	OccupiedRooms(ctx context.Context) (map[model.RoomKey]presence.RoomID, error)
	// RenameGuest changes the name of a guest. An unknown guest is not an error.
	RenameGuest(ctx context.Context, guest presence.UserID, name string) error
	// Reseat begins a visit in the rooms from which a user is absent, or only in room unless that is 0.
	// It returns their stays, with Visit 0 for a room that has no seat.
	Reseat(ctx context.Context, user presence.UserID, room model.RoomKey, now presence.Millis) ([]model.Stay, error)
}

// KeptRooms holds what rooms show of people who are offline, and of earlier tenures.
type KeptRooms interface {
	// RoomMembers returns the people who belong to a room, in the order in which they first came.
	// It omits the positions of peers. Of more than MaxListed people, it returns the latest visitors.
	RoomMembers(ctx context.Context, key model.RoomKey, peers map[presence.UserID]uint64, now presence.Millis) ([]model.RoomMember, error)
	// SomeRoomMembers is RoomMembers for the given members and viewers, and for the members who show
	// less to one of the viewers than to everybody.
	SomeRoomMembers(ctx context.Context, key model.RoomKey, members, viewers []presence.UserID, now presence.Millis) ([]model.RoomMember, error)
	// SaveRoomPositions ignores positions that were withdrawn or replaced, and those of people who
	// have left. It takes at most one for each room and user.
	SaveRoomPositions(ctx context.Context, all []*model.KeptPosition) error
	// RoomMessages returns the stored messages, oldest first.
	RoomMessages(ctx context.Context, key model.RoomKey) ([]*presence.RoomMessage, error)
	// SaveRoomMessages adds messages and deletes those numbered below oldest, unless tenure is not
	// the latest. It returns the latest tenure, and may be repeated. ErrNotFound.
	SaveRoomMessages(ctx context.Context, key model.RoomKey, tenure uint64, all []*presence.RoomMessage, oldest uint64) (uint64, error)
}

// MaxListed bounds the result of RoomMembers.
const MaxListed = 2 * model.MaxCapacity
