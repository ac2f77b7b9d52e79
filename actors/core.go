package actors

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
)

// Core is the whole of an actor's behaviour. now is the server's clock.
type Core interface {
	Step(now time.Time, m Message, out *Outbox)
}

// Kind is a kind of actor, as registered by a host.Spec.
type Kind uint8

// NoKind is the kind of no actor.
const NoKind Kind = 0

// FirstAppKind is the lowest number for a program's own kinds. A node reserves the lower ones.
const FirstAppKind Kind = 32

func (k Kind) String() string { return fmt.Sprintf("kind%d", uint8(k)) }

// Address names an actor.
type Address struct {
	Kind Kind
	Node mesh.Node // where it lives; 0 = here
	ID   uint64
}

func (a Address) String() string {
	if a.Node != 0 {
		return fmt.Sprintf("%s:%d@%d", a.Kind, a.ID, a.Node)
	}
	return fmt.Sprintf("%s:%d", a.Kind, a.ID)
}
