package roomactor

import (
	"fmt"
	"reflect"
	"sync/atomic"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// The causes of a Fault.
const (
	Panic    = "panic"
	Refused  = "refused"
	Slow     = "slow"
	Overflow = "overflow"
)

// Fault is a failure of a room's actor (D8). A Driver reports one by a Call without a Result.
type Fault struct {
	Room        presence.RoomID
	Key         model.RoomKey
	Kind        string
	At          presence.Millis
	Cause, Text string
}

// SaveFault asks the store to record the last Fault of a room.
type SaveFault struct{ Fault }

// Inspect asks a room for a Status. Both cross nodes.
type Inspect struct{ actors.Msg }

// Status is the condition of a room's actor.
type Status struct {
	Running bool
	Step    presence.Millis // the age of the running Step; 0 = none
	Fault   Fault           // the last; zero = none
}

// Watch observes the Steps of one life of an actor.
type Watch interface {
	// Begin and End enclose each Step of the application's Core.
	Begin(v *Vitals, m actors.Message)
	End()
	// Report may be called while a panic unwinds the stack.
	Report(Fault)
}

// Vitals is what a room can know of its actor without an answer from it. It is safe for concurrent use.
type Vitals struct {
	room  Fault        // with the fields that name the room
	Since atomic.Int64 // the start of the running Step in Unix milliseconds, or 0; set by the Watch
	fault atomic.Pointer[Fault]
}

func newVitals(room *model.Room) *Vitals {
	return &Vitals{room: Fault{Room: room.ID, Key: room.Key, Kind: room.Kind}}
}

// Fail records a Fault and returns it.
func (v *Vitals) Fail(now presence.Millis, cause, text string) Fault {
	f := v.room
	f.At, f.Cause, f.Text = now, cause, text
	v.fault.Store(&f)
	return f
}

var eventNames = [...]string{
	actors.PeerJoined: "PeerJoined", actors.PeerLeft: "PeerLeft", actors.PeerMoved: "PeerMoved", actors.PeerHidden: "PeerHidden",
	actors.PeerSaid: "PeerSaid", actors.PeerErased: "PeerErased", actors.DeadlinePassed: "DeadlinePassed",
	actors.RoomEnded: "RoomEnded", actors.PeerSignalled: "PeerSignalled",
}

// Describe names a message without its contents.
func Describe(m actors.Message) string {
	e, ok := m.(*actors.RoomEvent)
	switch {
	case m == nil:
		return "nil"
	case !ok:
		return reflect.TypeOf(m).String()
	case int(e.Type) >= len(eventNames):
		return "RoomEvent"
	case e.N != 0:
		return fmt.Sprintf("%s %d", eventNames[e.Type], e.N)
	}
	return eventNames[e.Type]
}

// faults is the Driver's record of failures.
type faults struct {
	vitals  *Vitals
	stored  *Fault
	storing bool
	storeAt presence.Millis // the earliest time of the next write
}

func (d *Driver) fail(now presence.Millis, cause, text string, out *actors.Outbox) {
	out.Call(d.vitals.Fail(now, cause, text))
}

// storeFault writes the last Fault, at most once per retryAfter.
func (d *Driver) storeFault(now presence.Millis, out *actors.Outbox) {
	if f := d.vitals.fault.Load(); f != d.stored && !d.storing && now >= d.storeAt {
		d.stored, d.storing, d.storeAt = f, true, now+retryAfter
		out.Call(SaveFault{*f})
	}
}

func (d *Driver) status(now presence.Millis) Status {
	s := Status{Running: d.life != nil}
	if since := presence.Millis(d.vitals.Since.Load()); since != 0 {
		s.Step = max(1, now-since)
	}
	if f := d.vitals.fault.Load(); f != nil {
		s.Fault = *f
	}
	return s
}
