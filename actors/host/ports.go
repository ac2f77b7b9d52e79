package host

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// Ports connects a host with the rest of its program. The zero value connects nothing.
type Ports struct {
	Services *Services // nil = every Call fails with ErrNoService

	// A node sets these.
	Remote port.Remote // nil = there is no other node
	Server port.Server // nil = all kinds are an application's
}

// Factory makes the Core of an actor that starts now.
type Factory func(id uint64, now time.Time) actors.Core
