package actors

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/life/calls"
)

// After delivers m to this actor once, at or after the given time. It replaces the timer with
// the same key, and a nil m only cancels that timer. Timers end with the actor, and are
// independent of Timer. An actor crashes if it has more than 131,072, or a key exceeds 255 bytes.
func (o *Outbox) After(key string, at time.Time, m Message) {
	e := o.next()
	e.Kind, e.Value, e.At, e.Message = Call, calls.After{Key: key}, at, m
}
