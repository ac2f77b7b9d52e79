package life

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
)

// Runtime runs one actor. A Life calls it only in that actor's turn.
type Runtime interface {
	Seat
	Transport
	Supervision
}

// Seat runs the actor's Core. Step and RunStopHook apply the effects, and then call End or
// Settle if the Step requires it.
type Seat interface {
	Step(Letter)
	RunStopHook()
	// Return puts a stashed message back after the Core's last Step, as if it were still in the mailbox.
	Return(Letter)
	// Shed counts a message as lost to a full mailbox.
	Shed(actors.Message)
	// Retire says that the Core takes no more Steps, while the Life waits for its children.
	Retire()
	// Exit removes the actor. The runtime sends Farewell behind the actor's other messages.
	Exit(why actors.ExitReason, moved bool)
}

// Transport carries signals and requests.
type Transport interface {
	// Signal delivers s to a local actor's Receive, in order with the sender's messages, even
	// if the mailbox is full. A *Birth starts the actor, or is answered with its Failed.
	Signal(to actors.Address, s Signal)
	// Alarm asks for Ring at or after a time, and replaces the previous alarm.
	Alarm(at time.Time)
	// Ask sends a request. The runtime later calls its Answer and signals it, unless it is withdrawn.
	Ask(a *Attempt)
	Withdraw(a *Attempt)
}

// Signal is a message for a Life. Each names the Life that it is for, or is harmless to others.
type Signal interface {
	actors.Message
	receive(l *Life, now time.Time)
}

// Life is the state that the runtime keeps beside a Core.
type Life struct {
	runtime Runtime
	self    actors.Address
	birth   *Birth // nil = it has no parent

	timers   timers
	requests int // pending
	promises int // pending
	family   family
	stash    stash

	leave     calls.Leave // asked for in this Step; 0 = no
	ending    bool        // it is stopping its children, or has done so
	hooked    bool        // the stop hook has run
	coreEnded bool
	exited    bool
	why       actors.ExitReason
	moved     bool
}

// Init prepares a Life.
func (l *Life) Init(r Runtime, self actors.Address, s Strategy) {
	l.runtime, l.self, l.family.strategy = r, self, s
}

// Handles reports whether the request of a Call is for Apply.
func Handles(request any) bool {
	switch request.(type) {
	case actors.Request, calls.After, calls.SpawnChild, calls.StopChild, calls.KillChild,
		calls.Stash, calls.Unstash, calls.Redeliver, calls.Shed, calls.Leave, calls.Fail:
		return true
	}
	return false
}

// Apply carries out a Call that Handles accepts. After an error, the runtime must discard the
// Step's remaining effects and call End with actors.Panicked.
func (l *Life) Apply(now time.Time, e *actors.Effect) error {
	switch call := e.Value.(type) {
	case actors.Request:
		l.request(now, e.Value, call)
	case calls.After:
		return l.after(call, e.At, e.Message)
	case calls.SpawnChild:
		return l.spawnChild(e.To, e.Message)
	case calls.StopChild:
		l.stopChild(e.To, false)
	case calls.KillChild:
		l.stopChild(e.To, true)
	case calls.Stash:
		return l.stash.postpone(Letter{e.Ask, e.Message})
	case calls.Unstash:
		l.stash.release()
	case calls.Redeliver:
		l.stash.ready = append(l.stash.ready, Letter{e.Ask, e.Message})
	case calls.Shed:
		l.runtime.Shed(e.Message)
	case calls.Leave:
		l.leave = max(l.leave, call)
	case calls.Fail:
		return call.Err
	}
	return nil
}

// Receive handles a signal.
func (l *Life) Receive(now time.Time, s Signal) {
	if !l.exited {
		s.receive(l, now)
	}
}

// Unsettled reports whether Settle must follow the current Step.
func (l *Life) Unsettled() bool { return l.leave != 0 || len(l.stash.ready) > 0 }

// Settle carries out the calls.Leave or the Unstash of a Step that has not ended the Core.
func (l *Life) Settle() {
	leave := l.leave
	l.leave = 0
	idle := l.requests == 0 && l.stash.len() == 0 && !l.timers.anyActive()
	switch {
	case leave == calls.Abandon:
		l.moved = true
		l.End(actors.Stopped)
	case leave == calls.Move:
		l.moved = true
		l.Stop()
	case leave == calls.Idle && idle:
		l.Stop()
	}
	l.replay()
}

// Stop ends the actor through its stop hook. The Core keeps running until its children have
// exited, so that it receives their last messages.
func (l *Life) Stop() {
	if !l.ending {
		l.ending = true
		l.advance()
	}
}

// Ending reports whether Stop or End has been called.
func (l *Life) Ending() bool { return l.ending }

// End says that the Core has stopped or crashed.
func (l *Life) End(why actors.ExitReason) {
	if l.coreEnded {
		return
	}
	l.ending, l.coreEnded, l.why = true, true, why
	l.cancelAll()
	l.returnStash()
	if l.advance(); !l.exited {
		l.runtime.Retire()
	}
}

// advance takes the next step of an ending Life, if it need not wait.
func (l *Life) advance() {
	if l.exited || l.stopYoungest(0) {
		return
	}
	if l.takesSteps() {
		l.hooked = true
		l.runtime.RunStopHook()
	}
	// A durable actor's replies wait for a promise, and would be lost with the Core.
	waits := l.promises > 0 && !l.coreEnded
	if l.exited || waits {
		return
	}
	l.exited = true
	l.cancelAll()
	l.returnStash()
	l.runtime.Exit(l.why, l.moved)
}

// step delivers m to the Core, unless that has had its last Step.
func (l *Life) step(m actors.Message) {
	if l.takesSteps() {
		l.runtime.Step(Letter{Message: m})
	}
}

func (l *Life) takesSteps() bool { return !l.coreEnded && !l.hooked }

// cancelAll ends the timers and the requests.
func (l *Life) cancelAll() {
	for _, e := range l.timers.queue {
		e.timer.place = 0
		if a, ok := e.timer.owner.(*Attempt); ok {
			l.withdraw(a)
		}
	}
	l.timers.queue, l.timers.keyed = nil, nil
}
