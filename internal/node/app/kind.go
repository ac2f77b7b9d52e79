package app

import (
	"errors"
	"fmt"
	"regexp"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/node/membership"
)

// Scope says which node runs an actor; see node.Scope.
type Scope uint8

// The scopes, in the order of package node.
const (
	Local Scope = iota
	Hashed
	Singleton
	Room
	Durable
)

// scopeNames are compared between nodes, so they must never change.
var scopeNames = [...]string{Local: "Local", Hashed: "Hashed", Singleton: "Singleton", Room: "Room", Durable: "Durable"}

// Kind is a kind of actor that the program adds.
type Kind struct {
	host.Spec
	Scope Scope
}

var kindName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,31}$`)

// validate checks what host.Open does not.
func (k *Kind) validate() error {
	switch {
	case !kindName.MatchString(k.Name):
		return errors.New("set Name to at most 32 lowercase letters, digits and underscores, starting with a letter")
	case builtin(k.Name):
		return errors.New("a built-in kind has this name; choose another")
	case k.Kind < actors.FirstAppKind:
		return fmt.Errorf("number %d is reserved; number kinds from actors.FirstAppKind (%d)", k.Kind, actors.FirstAppKind)
	case k.New == nil:
		return errors.New("set New to the constructor of its Core")
	case k.Scope > Durable:
		return errors.New("set Scope to Local, Hashed, Singleton, Room or Durable")
	case k.Scope == Room && k.Placement != host.Dedicated:
		return errors.New("a room actor has a mailbox of its own; set Placement to Dedicated")
	case k.Placer != nil:
		return errors.New("the node places actors; set Scope instead of Placer")
	case k.Broadcast && k.Scope != Local:
		return errors.New("a broadcast reaches one node only; clear Broadcast, or set Scope to Local")
	case k.Scope == Hashed && k.Policy.Restart == host.Permanent:
		return errors.New("a hashed actor stops when its owner changes, so it cannot be Permanent; use Transient")
	case k.Scope == Durable && (k.Policy.Restart == host.Permanent || k.Policy.Init != nil):
		return errors.New("a durable actor is loaded again by its next request or deadline, so it cannot be Permanent or have Policy.Init")
	case k.Scope == Singleton && k.Policy.Restart == host.Temporary:
		return errors.New("a singleton is always restarted; set Policy.Restart to Permanent")
	}
	return nil
}

func (k *Kind) label() membership.Kind {
	return membership.Kind{Number: k.Kind, Name: k.Name, Scope: scopeNames[k.Scope], Stored: k.Scope == Durable || k.Scope == Room}
}

func builtin(name string) bool {
	for kind := range actors.FirstAppKind {
		if protocol.KindName(kind) == name {
			return true
		}
	}
	return false
}
