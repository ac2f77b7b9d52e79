package ports

import (
	"context"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// RoomActorInfo is the condition of the actor that an embedding program runs in a room.
type RoomActorInfo struct {
	Running        bool
	Node           string // "" = no node serves the room
	StateBytes     int
	Deadline       presence.Millis // 0 = none
	Step           presence.Millis // the age of the running Step; 0 = none
	FailedAt       presence.Millis // 0 = never
	Cause, Failure string
}

// RoomActors inspects room actors, on any node. It starts none.
type RoomActors interface {
	InspectActor(ctx context.Context, room *model.Room) (RoomActorInfo, error)
}
