package actors

import "github.com/kith-nearby/kith/internal/mesh"

// Question carries an Ask to the host of an actor on another node. No Core receives it.
type Question struct {
	silent
	Node    mesh.Node // the asker's; the link fills it in
	Ask     Ask
	Message Message // nil = the asker no longer waits
	Key     string  // of a durable actor, which the question starts; "" = none
}

// Response answers a Question. No Core receives it.
type Response struct {
	silent
	Ask     Ask
	Value   any
	Failure uint8 // the host's number for an error; 0 = none
	Kind    Kind  // of the actor that was asked; it chooses the link's queue, and does not cross
}

// The failures that a link reports.
const (
	FailedBusy   uint8 = 3
	FailedClosed uint8 = 4
	FailedType   uint8 = 6
	FailedSize   uint8 = 7
)
