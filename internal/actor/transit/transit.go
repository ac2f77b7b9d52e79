// Package transit has what hosts exchange with each other and with the links between nodes.
// A Core receives only the messages inside them.
package transit

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/mesh"
)

// Delivery is a message on its way to an actor.
type Delivery struct {
	To      actors.Address
	Message actors.Message
	Start   bool // start the actor if there is none
}

// Question carries an Ask to the host of an actor on another node.
type Question struct {
	actors.Msg
	Node    mesh.Node // the asker's; the link fills it in
	Ask     actors.Ask
	Message actors.Message // nil = the asker no longer waits
	Key     string         // of a durable actor, which the question starts; "" = none
}

// Response answers a Question.
type Response struct {
	actors.Msg
	Ask     actors.Ask
	Value   any
	Failure uint8       // the host's number for an error; 0 = none
	Kind    actors.Kind // of the actor that was asked; it chooses the link's queue, and does not cross
}

// The failures that a link reports.
const (
	FailedBusy   uint8 = 3
	FailedClosed uint8 = 4
	FailedType   uint8 = 6
	FailedSize   uint8 = 7
)

// Watch carries a Monitor or a Demonitor to the target's host.
type Watch struct {
	actors.Msg
	Watcher actors.Address
	Ref     uint64 // distinguishes successive monitors of one pair of actors
	Cancel  bool
	// Starting announces a monitor whose target the next message starts. Cancel is set too, so
	// that it causes no Down while the target is missing.
	Starting bool
}

// Tracked carries a message that is tracked or was forwarded.
type Tracked struct {
	actors.Msg
	Message     actors.Message
	From        actors.Address // the zero value if nobody tracks the message
	Incarnation uint32         // of From
	Ref         uint64
	Hops        uint8 // how often it was forwarded
}

// Bounce returns the notice that the message did not reach to, if anybody tracks it.
func (m *Tracked) Bounce(to actors.Address, failure uint8) (_ Delivery, ok bool) {
	bounce := &Bounce{To: to, Incarnation: m.Incarnation, Ref: m.Ref, Failure: failure}
	return Delivery{To: m.From, Message: bounce}, m.Incarnation != 0
}

// Bounce carries an Undelivered to the sender's host.
type Bounce struct {
	actors.Msg
	To          actors.Address
	Incarnation uint32
	Ref         uint64
	Failure     uint8 // as in Response
}
