// Package calls has the requests of Outbox.Call that the runtime carries out itself. The other
// arguments are in the fields of the actors.Effect.
package calls

// After (At, Message) sets a keyed timer, or cancels it if Message is nil.
type After struct {
	Key string
	// Passive marks a wrapper's timer, which does not keep its actor from being idle.
	Passive bool
}

// SpawnChild (To, Message) starts a child.
type SpawnChild struct{}

// StopChild (To) stops a child.
type StopChild struct{}

// KillChild (To) stops a child before its queued messages.
type KillChild struct{}

// Stash (Message, Ask) postpones a message until Unstash.
type Stash struct{}

// Unstash delivers the postponed messages after the Step.
type Unstash struct{}

// Redeliver (Message, Ask) lets a wrapper give a message that it has held a Step of its own, after this one.
type Redeliver struct{}

// Shed (Message) lets a wrapper report a message that it has dropped, because too many wait.
type Shed struct{}

// Leave lets a wrapper end its actor after the Step.
type Leave uint8

// The ways to leave, in order of precedence.
const (
	// Idle stops the actor through its stop hook, unless it has timers or requests pending.
	Idle Leave = iota + 1
	// Move stops the actor through its stop hook, because another node owns it.
	Move
	// Abandon stops a copy whose state cannot be trusted, without another Step.
	Abandon
)

// Fail lets a wrapper crash its actor. Err is logged.
type Fail struct{ Err error }
