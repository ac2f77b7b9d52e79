package actors

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/life/calls"
)

// SpawnChild starts a supervised actor of a local kind on this node, and returns its address.
//
// The child is restarted at that address with first, as the Policy of its kind says, and the
// parent receives a *Down each time that it ends. A child that exceeds its restart limit crashes
// the parent. When the parent ends, its children stop before it, one at a time in reverse order.
// An actor crashes if it has more than 10,000 children.
func (o *Outbox) SpawnChild(kind Kind, first Message) Address {
	o.LastID++
	e := o.next()
	e.Kind, e.Value, e.To, e.Message = Call, calls.SpawnChild{}, Address{Kind: kind, ID: o.LastID}, first
	return e.To
}

// StopChild stops a child permanently, after the messages that were sent to it before. Any other
// address is ignored.
func (o *Outbox) StopChild(child Address) {
	e := o.next()
	e.Kind, e.Value, e.To = Call, calls.StopChild{}, child
}

// KillChild is StopChild without waiting: the child ends after its current Step, and so do its own
// children. Its queued messages are dropped, and its stop hook does not run.
func (o *Outbox) KillChild(child Address) {
	e := o.next()
	e.Kind, e.Value, e.To = Call, calls.KillChild{}, child
}

// Stopper is a Core with a stop hook.
type Stopper interface {
	// Stopping is the actor's last Step, after its children have stopped. It runs when the actor
	// is stopped by its parent, by a move to another node, for being idle, or by Close. It does
	// not run after the actor's own Stop or panic. Its effects are applied, but get no answer.
	Stopping(now time.Time, out *Outbox)
}
