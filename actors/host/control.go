package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// control is a delivery that needs more than handing its message to the Core.
// It travels as a message, so that all others need no room for what is rare.
type control struct {
	actors.Message // nil = nothing for the Core

	start       bool       // start the actor if there is none
	system      bool       // for the host, see intercept; exempt from the mailbox bound
	incarnation uint32     // only for this one; 0 = for whichever there is
	ask         actors.Ask // a question, which must be answered even if nobody gets it
	alarm       uint32     // a Tick of a lone actor: the number of its timer
	do          func()     // run by the receiver; the Core does not notice
}

// exempt reports whether d enters a full mailbox: the host or the receiver itself has asked for it.
func (d delivery) exempt() bool {
	c, ok := d.msg.(*control)
	return ok && (c.system || c.incarnation != 0)
}

// message returns d without its control.
func (d delivery) message() actors.Message {
	if c, ok := d.msg.(*control); ok {
		return c.Message
	}
	return d.msg
}

// starting wraps m if it starts its actor, or is tracked.
func starting(m actors.Message, start bool) actors.Message {
	if _, tracked := m.(*transit.Tracked); !start && !tracked {
		return m
	}
	if _, wrapped := m.(*control); wrapped {
		return m
	}
	return &control{Message: m, start: start}
}

var tick actors.Message = &actors.Tick{}
