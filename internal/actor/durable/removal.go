package durable

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
)

// Number returns the ID of the actor with a key, which the log shows.
func Number(key string) uint64 { return life.AddressOf(actors.Name{Key: key}).ID }

// Removed tells the copies of a kind that an operator has deleted rows. The store fences those
// copies in any case; this keeps them from answering from memory until they notice.
type Removed struct {
	actors.Msg
	Number uint64
	All    bool   // instead of Number
	Tenure uint64 // a copy with a greater one has loaded after the removal
}

// onRemoved stops a removed copy without its stop hook, whose save would be fenced.
func (w *wrapper) onRemoved(m *Removed, out *actors.Outbox) {
	meant := m.All || m.Number == out.Self.ID
	// A copy that is still loading has the tenure 0. It may be about to receive the old state.
	if !meant || w.row.tenure > m.Tenure {
		return
	}
	w.close(out)
	w.row.discard()
	out.Call(calls.Abandon)
}
