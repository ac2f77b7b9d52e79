// Package followlink has the names and limits of follow links; see docs/design/privacy.md#follow-links.
//
// A link is stored as a room with Keep, whose only member is the sharer and whose guests are the
// viewers. Its id has a character that no client may use, so no operation on rooms can name it,
// in this release or an earlier one.
package followlink

import (
	"strings"
	"time"

	"github.com/kith-nearby/kith/presence"
)

// Limits of links.
const (
	MaxLinks        = 10  // of one user
	MaxViewers      = 100 // of one link
	DefaultLifetime = time.Hour
	MaxLifetime     = 7 * 24 * time.Hour
)

const (
	// RoomPrefix precedes a link's id in the id of its room.
	RoomPrefix = "link:"
	// SecretPrefix tells the secret of a link from an invite to a room.
	SecretPrefix = "kl_"
)

// Link is a link as its sharer sees it.
type Link struct {
	ID       string
	Name     string
	Until    presence.Millis
	Watching int
}

// Room returns the id of a link's room.
func Room(id string) presence.RoomID { return presence.RoomID(RoomPrefix + id) }

// ID is the inverse of Room.
func ID(room presence.RoomID) string { return strings.TrimPrefix(string(room), RoomPrefix) }

// Is reports whether a room is that of a link.
func Is(room presence.RoomID) bool { return strings.HasPrefix(string(room), RoomPrefix) }
