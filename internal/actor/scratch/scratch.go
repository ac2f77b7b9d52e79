// Package scratch has the parts of package actors that applications do not use. They let the actors
// of a port.Server count and allocate without a cost per message, and a host pack and mark messages.
package scratch

// Space outlasts a Step, and is shared by the Cores that use the same Outbox.
type Space struct {
	Counts Counts
	Shared *Shared // of this actor's shard; nil = it has none

	Reused any  // a value that effects may point to until they have been applied
	InUse  bool // Reused belongs to the current Step

	PackPool Pool // set if Packs ever is

	// A runtime sets these for an application's Step, and Reset clears them.
	Packs  bool   // it understands a Pack; a wrapper that reads messages clears this
	Marked uint64 // the question with which it has marked the message; 0 = none
}

// Counts says what has happened, for metrics. The host collects them after each turn.
type Counts [20]uint64

// Shared is storage for the Cores of one shard, which never run at the same time. It lets them
// allocate memory together; they must not communicate through it.
type Shared struct{ Value any }

// Releaser is a Core that holds memory in Shared. Release is called once when the actor has
// ended, also after a panic, and must not panic itself.
type Releaser interface {
	Release()
}
