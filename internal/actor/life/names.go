package life

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/kith-nearby/kith/actors"
)

// checkKey accepts what both databases can store as text. The error omits the key, which may
// identify a person or a place.
func checkKey(key string) error {
	storable := utf8.ValidString(key) && !strings.Contains(key, "\x00")
	if key == "" || len(key) > MaxKey || !storable {
		return fmt.Errorf("the key of a name must be 1 to %d bytes of UTF-8 without NUL; this one has %d bytes", MaxKey, len(key))
	}
	return nil
}

// AddressOf returns the address of a durable actor. Keys may come from users, so the hash resists
// attempts to collide with another key. Nodes of all releases must agree on it.
func AddressOf(n actors.Name) actors.Address {
	sum := sha256.Sum256([]byte(n.Key))
	return actors.Address{Kind: n.Kind, ID: binary.LittleEndian.Uint64(sum[:])}
}

// Keyed is a question to a durable actor, which it starts.
type Keyed struct {
	actors.Msg
	Key     string
	Message actors.Message
}

// Durable is implemented by the Placer of a kind that may be durable.
type Durable interface{ Durable() bool }

// Directory is implemented by the Placer of a kind whose actors must be looked up by name.
type Directory interface {
	// Find returns the address of an actor that was running recently.
	Find(n actors.Name) (_ actors.Address, ok bool)
	// Look starts an actor and finds it. It does not block, and calls done once, on any goroutine.
	// ErrNoActor means that a later attempt may succeed.
	Look(n actors.Name, done func(error))
}
