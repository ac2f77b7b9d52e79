package roomactor

import "sync/atomic"

// Gate lets a node that drains finish the questions which its room actors have handled (D9). An
// answer that follows a request to the room would otherwise be lost when the room moves.
// The zero value is open.
type Gate struct {
	closed atomic.Bool
	owed   atomic.Int64 // running Steps for questions, and answers that wait for the room
}

// gated is a Watch whose actor runs on a node that can drain.
type gated interface{ Gate() *Gate }

// Close makes the actors refuse further questions, which their askers then repeat.
func (g *Gate) Close() { g.closed.Store(true) }

// Settled reports whether no answer is pending.
func (g *Gate) Settled() bool { return g.owed.Load() == 0 }

// owe changes the number of pending answers. Those that are left end with the actor.
func (w *wrapper) owe(answers int) {
	w.owed += answers
	w.gate.owed.Add(int64(answers))
}
