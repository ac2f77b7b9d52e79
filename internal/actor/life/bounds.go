package life

import "github.com/kith-nearby/kith/actors"

// Bounds limit the messages that wait for an actor.
type Bounds struct {
	Outside int // from here on, messages are refused unless an application's actor on this node sends them
	Ceiling int // from here on, all are
}

// Unbounded applies to an application's kinds without host.Spec.Mailbox. Only tests change it.
var Unbounded = Bounds{Outside: 1 << 20, Ceiling: 1 << 24}

// Barrier is a question that a host answers for an actor, once that has handled the earlier messages.
type Barrier struct{ actors.Msg }
