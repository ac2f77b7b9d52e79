package model

import (
	"unsafe"

	"github.com/kith-nearby/kith/presence"
)

// NewPosition returns an empty Position of user. An id of usual length is copied into the same
// allocation, which saves each reader a cache miss and the collector an object. The id then
// keeps the Position in memory, so clone it before storing it for long.
func NewPosition(user presence.PublicID) *presence.Position {
	switch {
	case user == "" || len(user) > 48:
		return &presence.Position{User: user}
	case len(user) > 16:
		p := new(struct {
			presence.Position
			id [48]byte
		})
		p.User = copyID(p.id[:], user)
		return &p.Position
	}
	p := new(struct {
		presence.Position
		id [16]byte
	})
	p.User = copyID(p.id[:], user)
	return &p.Position
}

// copyID returns id in storage that nobody may write to afterwards.
func copyID(storage []byte, id presence.PublicID) presence.PublicID {
	return presence.PublicID(unsafe.String(&storage[0], copy(storage, id)))
}
