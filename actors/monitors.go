package actors

import (
	"cmp"
	"fmt"
	"strings"
)

// ExitReason says why a monitored actor is down.
type ExitReason uint8

// The reasons. A panic's value is not passed on, since it may contain a position.
const (
	Stopped      ExitReason = iota // it appended Stop
	Panicked                       // its constructor, its Step or one of its effects panicked, or it exceeded a limit
	NoActor                        // it was not running when the monitor arrived
	NoConnection                   // its node died, or the link lost messages; it may still run
)

var exitNames = [...]string{Stopped: "stopped", Panicked: "panicked", NoActor: "no-actor", NoConnection: "no-connection"}

func (r ExitReason) String() string { return exitNames[r] }

// Down ends a monitor, or reports the end of a child. With the reason Stopped or Panicked, it follows all messages that the
// actor sent to the receiver.
type Down struct {
	Msg
	Actor  Address // as it was given to Monitor, or returned by SpawnChild
	Reason ExitReason
	// Moved means that the actor stopped because another node has taken it over, or may have.
	Moved bool
	Ref   uint64 // of the Watch; only the host uses it
	// KindName is the name under which the watcher's host knows Actor.Kind, or "".
	KindName string `cbor:"-"`
}

func (m *Down) String() string {
	kind, rest, _ := strings.Cut(m.Actor.String(), ":")
	text := fmt.Sprintf("down %s:%s %v", cmp.Or(m.KindName, kind), rest, m.Reason)
	if m.Moved {
		text += " moved"
	}
	return text
}

// Monitor asks for one Down when target ends. It is ordered with the messages sent to
// target, so it may directly follow Start. Repeating it before the Down has no effect.
func (o *Outbox) Monitor(target Address) {
	o.Effects = append(o.Effects, Effect{Kind: Monitor, To: target})
}

// Demonitor cancels a monitor, including a Down that is already on its way.
func (o *Outbox) Demonitor(target Address) {
	o.Effects = append(o.Effects, Effect{Kind: Demonitor, To: target})
}
