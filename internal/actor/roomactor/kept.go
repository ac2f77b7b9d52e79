package roomactor

import (
	"slices"
	"strings"

	"github.com/kith-nearby/kith/presence"
)

// This file has the rules for a room's last messages, which the room, replay and the test kit share.

// Bounds of the last messages.
const (
	MaxMessages = 100
	MaxBytes    = 256 << 10
)

// SenderPrefix, followed by the kind, is the actor's id in its room. No user's id begins with it.
const SenderPrefix = "#"

// IsActor reports whether id names the actor of a room.
func IsActor(id presence.PublicID) bool { return strings.HasPrefix(string(id), SenderPrefix) }

// FirstKept returns the index from which messages of this size are within the bounds, and their size then.
func FirstKept(all []*presence.RoomMessage, bytes int) (first, left int) {
	for ; len(all)-first > MaxMessages || bytes > MaxBytes; first++ {
		bytes -= all[first].Size()
	}
	return first, bytes
}

// Concerns reports whether the erasure of a user deletes m.
func Concerns(m *presence.RoomMessage, user presence.PublicID) bool {
	return m.User == user || slices.Contains(m.About, user)
}
