package protocol

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The messages in this file decide which node of a cluster serves a room. They never leave
// their node.

// FindRoom asks the ledger for a room's owner. A room without one is pinned to this node.
// Answered by RoomFound, or not at all if no reachable node can serve the room now.
type FindRoom struct {
	actors.Msg
	User presence.UserID
	Room presence.RoomID
	Key  model.RoomKey
}

func (m *FindRoom) String() string { return fmt.Sprintf("find-room %s key=%d", m.Room, m.Key) }

// RoomFound answers FindRoom.
type RoomFound struct {
	actors.Msg
	Room  model.RoomKey
	Owner mesh.Node // 0 = this node
}

func (m *RoomFound) String() string { return fmt.Sprintf("room-found %d owner=%d", m.Room, m.Owner) }

// Grant tells a room how long it may serve. Each Grant replaces the previous one.
type Grant struct {
	actors.Msg
	Room    presence.RoomID
	Key     model.RoomKey
	Until   time.Time // zero = suspended until the next Grant
	Revoked bool      // the room must stop, and confirm that with a Roll
}

func (m *Grant) String() string {
	switch {
	case m.Revoked:
		return "grant revoked"
	case m.Until.IsZero():
		return "grant suspended"
	}
	return "grant until " + m.Until.UTC().Format(time.TimeOnly)
}

// Nobody tells the ledger that the room's actor is not running.
func (m *Grant) Nobody() (actors.Address, actors.Message) {
	return Ledger, &Roll{Room: m.Room, Key: m.Key}
}
