package port

import (
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// Remote takes what is for actors at other nodes, in order. It never blocks, and keeps
// neither the slice nor what is in it but the messages. What cannot be carried it counts.
type Remote interface {
	Send(all []transit.Delivery)
}

// Placer names the node of each actor of a kind, so that Cores need not know it. It never blocks.
type Placer interface {
	Owner(id uint64) mesh.Node
}

// Mover is a Placer whose actors change nodes. A starting message that it refuses follows its actor.
type Mover interface {
	Placer
	// Refuses reports whether the actor must not start on this node now. It never blocks.
	Refuses(id uint64) bool
}
