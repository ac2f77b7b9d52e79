package port

import "github.com/kith-nearby/kith/actors"

// Simulation is a Server in an actorstest.World.
type Simulation interface {
	// Apply carries out one of the server's effects.
	Apply(from actors.Address, e *actors.Effect)
	// Text describes any effect in a trace.
	Text(*actors.Effect) string
	// Lost returns the message that tells an actor of a lost message.
	Lost() actors.Message
}
