package store

import (
	"context"

	"github.com/kith-nearby/kith/presence"
)

// RoomActor is the saved state of the application's actor in a room.
type RoomActor struct {
	State []byte
	Wake  presence.Millis // 0 = no deadline; -1 in a new room
}

// DueRoom is a room whose actor must run.
type DueRoom struct {
	Key    presence.RoomKey
	ID     presence.RoomID
	Kind   string
	Erased presence.PublicID // a former member of whose erasure the actor must be told; "" = none
}

// RoomActors stores the actors of rooms that have a kind.
type RoomActors interface {
	// LoadRoomActor returns the saved state, which no earlier tenure can change afterwards.
	// ErrNotFound if the room is gone or has another tenure.
	LoadRoomActor(ctx context.Context, key presence.RoomKey, tenure uint64) (RoomActor, error)
	// SaveRoomActor replaces it. seq rises within a tenure. ErrNotFound as for LoadRoomActor,
	// and if a greater seq was saved.
	SaveRoomActor(ctx context.Context, key presence.RoomKey, tenure, seq uint64, a RoomActor) error
	// ForgetErased records that the room's actor has handled the erasure of a user.
	ForgetErased(ctx context.Context, key presence.RoomKey, user presence.PublicID) error
	// DueRooms lists the rooms that are new, have a deadline up to now or an erasure to handle,
	// or end before endsBy. It returns at most limit entries, ordered by keys greater than after.
	DueRooms(ctx context.Context, now, endsBy presence.Millis, after presence.RoomKey, limit int) ([]DueRoom, error)
}
