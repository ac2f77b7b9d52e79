package actors

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/actor/life/calls"
)

// EffectKind says what an Effect is.
type EffectKind uint8

// The effects of a Core, each with the fields of Effect that it uses. The methods of Outbox append them.
const (
	// Send (To, Message) delivers a message. If the actor does not run, the message is dropped and counted.
	Send EffectKind = iota
	// Start (To, Message) is a Send that starts the actor if necessary.
	Start
	// Timer (At) wakes the Core with a Tick.
	Timer
	// Reply (Ask, Value) answers a question.
	Reply
	// Call (Value) passes a request to the service for its type. It is answered by a Result,
	// unless that service is one-way.
	Call
	// Monitor (To) is answered by one Down when that actor ends.
	Monitor
	// Demonitor (To) cancels a Monitor.
	Demonitor
	// Stop ends the Core. It is always the last effect.
	Stop
)

var effectNames = [...]string{
	Send: "send", Start: "start", Timer: "timer", Reply: "reply", Call: "call", Monitor: "monitor", Demonitor: "demonitor", Stop: "stop",
}

func (k EffectKind) String() string {
	if int(k) < len(effectNames) {
		return effectNames[k]
	}
	return fmt.Sprintf("effect%d", uint8(k))
}

// Effect is one thing that a Core wants done. Its Kind says which fields count.
type Effect struct {
	Kind    EffectKind
	Tracked bool // of Send and Start; Ask holds the argument of Outbox.Track
	To      Address
	At      time.Time
	Message Message
	Ask     Ask
	Value   any
}

// String describes the effect. Of an answer or a request, it names only the type.
func (e *Effect) String() string {
	switch e.Kind {
	case Send, Start:
		return fmt.Sprintf("%v %v %v", e.Kind, e.To, e.Message)
	case Monitor, Demonitor:
		return fmt.Sprintf("%v %v", e.Kind, e.To)
	case Call:
		return e.describeCall()
	case Timer:
		return fmt.Sprintf("timer %s", e.At.UTC().Format("15:04:05.000"))
	case Reply:
		return fmt.Sprintf("reply %d %T", e.Ask, e.Value)
	}
	return e.Kind.String()
}

func (e *Effect) describeCall() string {
	switch call := e.Value.(type) {
	case calls.After:
		return fmt.Sprintf("after %q %s %T", call.Key, e.At.UTC().Format("15:04:05.000"), e.Message)
	case calls.SpawnChild:
		return fmt.Sprintf("spawn-child %v %T", e.To, e.Message)
	case calls.StopChild:
		return fmt.Sprintf("stop-child %v", e.To)
	case calls.KillChild:
		return fmt.Sprintf("kill-child %v", e.To)
	case calls.Stash:
		return fmt.Sprintf("stash %T", e.Message)
	case calls.Unstash:
		return "unstash"
	case Request:
		return fmt.Sprintf("request %v %T", call.To, call.Message)
	}
	return fmt.Sprintf("call %T", e.Value)
}
