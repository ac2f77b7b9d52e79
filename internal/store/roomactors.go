package store

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// DueRoom is a room whose actor must run.
type DueRoom struct {
	Key    model.RoomKey
	ID     presence.RoomID
	Kind   string
	Erased presence.PublicID // a former member of whose erasure the actor must be told; "" = none
}

// RoomActors finds the work for the actors of rooms that have a kind.
type RoomActors interface {
	// ForgetErased records that the room's actor has handled the erasure of a user.
	ForgetErased(ctx context.Context, key model.RoomKey, user presence.PublicID) error
	// DueRooms lists the rooms that are new, have a deadline up to now or an erasure to handle,
	// or end before endsBy. It returns at most limit entries, ordered by keys greater than after.
	DueRooms(ctx context.Context, now, endsBy presence.Millis, after model.RoomKey, limit int) ([]DueRoom, error)
}
