package port

import "github.com/kith-nearby/kith/actors"

// Warmer is implemented by a Core whose state is spread over memory. Warm reads
// what the next Step will need, and changes nothing.
//
// Among many users nearly every delivery finds the user's state outside the
// processor's caches, and waits for memory several times in a row. Read ahead
// for a few deliveries at once, those waits overlap: a processor has many loads
// under way if none depends on another. That is why there are stages: what a
// stage reads may tell the next where to look. A result of 0 says that the message
// needs no further stage.
type Warmer interface {
	Warm(stage int, m actors.Message) uint64
}
