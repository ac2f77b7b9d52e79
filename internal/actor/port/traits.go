package port

// Traits says how the host treats one of a Server's kinds. The zero value describes a kind of an application.
type Traits struct {
	// Name is the default of Spec.Name. It also names the kind on a node that does not run it.
	Name string

	// Private actors take no actors.Request, and cannot be children. Their answers are not for applications.
	Private bool
	// Plain actors have no keyed timers, requests, children or stop hook, so the host does not look for any.
	Plain bool
	// Brief actors have short Steps that never block. A turn reads the clock once, and the goroutine of a link may run it.
	Brief bool
	// Backpressure makes a link wait for a busy actor. A shard then refuses nothing.
	Backpressure bool
	// Fleeting actors routinely end while messages and answers are on their way, so those are counted but not logged.
	Fleeting bool
	// EndsAtClose actors do not start once the host closes, and their I/O is cancelled. Their messages come to
	// rest by themselves, so Config.CloseWait does not apply.
	EndsAtClose bool
	// SharedAsks kinds have Config.Asks open questions together, instead of a limit for each actor.
	SharedAsks bool
	// SendersRestore means that a starting message replaces the message of Policy.Init after a crash.
	SendersRestore bool
	// Registered actors with a mailbox of their own are processes of protoactor, and use its dispatcher.
	Registered bool
	// SelfAddressed actors are not placed by Host.Send and Host.Ask: an address without a node means this one.
	SelfAddressed bool

	// Fencer is consulted before each turn of a shard, so before any timer that has come due. It may be nil.
	Fencer Fencer
}
