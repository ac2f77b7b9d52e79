package actors

import "github.com/kith-nearby/kith/internal/actor/life/calls"

// Stash postpones m, the message of this Step, until Unstash. It keeps the asker, so the later
// Step can answer it. If the actor ends first, m is treated like the messages in its mailbox.
// An actor crashes if it stashes more than 1,048,576 messages.
func (o *Outbox) Stash(m Message) {
	e := o.next()
	e.Kind, e.Value, e.Message, e.Ask = Call, calls.Stash{}, m, o.Asker
}

// Unstash delivers the stashed messages again after this Step, in order and before any other.
func (o *Outbox) Unstash() { o.Call(calls.Unstash{}) }
