package roomactor

import "github.com/kith-nearby/kith/presence"

// Unattended is a room's report that it runs without its actor, because no node has its kind.
type Unattended struct {
	Room presence.RoomID
	Kind string
}
