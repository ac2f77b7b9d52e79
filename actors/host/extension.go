package host

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// leaving is the reason with which a Step ends if its extension has something to settle. No
// watcher sees it.
const leaving actors.ExitReason = 255

// extension runs the life.Life of an actor that has keyed timers, requests, children or a parent.
// Other actors have none, and pay nothing for these. It belongs to the actor's turn.
type extension struct {
	life.Life
	h       *Host
	address actors.Address
	box     *mailbox
	sender  sender
	alarm   uint32   // its place among the alarms, plus one; 0 = none yet
	attempt *attempt // the latest
	moved   bool     // as given to Exit
	calls   *clients // of the Calls that end with it; nil = it has made none

	// While the actor waits for its children after its Core has ended, a standIn replaces the Core.
	retired actors.Core
	held    []delivery // for the next life, from the first starting message on
}

// sender sends in order with the effects of an actor's Steps. m may be a *control.
type sender interface {
	send(to actors.Address, m actors.Message, start bool)
}

// extends reports whether the request of a Call is for the actor's extension.
func (h *Host) extends(from actors.Kind, request any) bool {
	if h.traits[from].Plain {
		return false
	}
	if life.Handles(request) {
		return true
	}
	_, promised := request.(life.Promised)
	return promised || h.ports.Services.endsWithActor(request)
}

// call carries out a Call that extends accepts, and reports whether the actor survives it.
func (x *extension) call(now time.Time, from port.Origin, e *actors.Effect) bool {
	if promised, ok := e.Value.(life.Promised); ok {
		x.promise(promised)
		return true
	}
	if x.h.ports.Services.endsWithActor(e.Value) && !life.Handles(e.Value) {
		if x.calls == nil {
			x.calls = newClients(x.h.pool.tied.context)
		}
		x.h.call(from, e.Value, x.calls.context)
		return true
	}
	err := x.Apply(now, e)
	if err != nil {
		x.h.crash(x.address, err)
	}
	return err == nil
}

// promise passes a request to its cast handler. Until the answer, it counts as a running Call.
func (x *extension) promise(request life.Promised) {
	h, to := x.h, x.address
	handle := h.ports.Services.find(request).cast
	// An actor that is stopping makes no further requests after its last save, so that needs no limit.
	tooLate := h.muted.Load() && !x.Ending()
	if handle == nil || tooLate {
		h.lose(to, request, afterStop)
		return
	}
	h.pool.tally.posted.Add(1)
	x.Await(request, func(s life.Signal) {
		h.send(to, delivery{to.ID, &control{Message: s, system: true}}, false)
		h.pool.tally.done.Add(1)
		h.idle.signal()
	})
	handle(request)
}

// ended continues after a Step that has ended the Core, or left something to settle.
func (x *extension) ended(why actors.ExitReason) {
	if why == leaving {
		x.Settle()
	} else {
		x.End(why)
	}
}

// Signal implements life.Transport.
func (x *extension) Signal(to actors.Address, s life.Signal) {
	_, starts := s.(*life.Birth)
	x.sender.send(to, &control{Message: s, system: true, start: starts}, starts)
}

// Alarm implements life.Transport.
func (x *extension) Alarm(at time.Time) {
	if x.alarm == 0 {
		x.alarm = x.h.alarms.add(alarm{box: x.box, id: x.address.ID, rings: true}) + 1
	}
	// A time in the past waits for the next tick, or an actor that keeps setting one would never rest.
	now := x.h.clock.now()
	due := max(x.h.clock.due(at, now), x.h.clock.passed(now)+1)
	x.h.alarms.set(x.alarm-1, 0, due)
	x.h.pulse.set(due)
}

// ChildKind implements life.Supervision.
func (x *extension) ChildKind(number actors.Kind) (string, *life.Policy, error) {
	switch k := x.h.kinds[number]; {
	case k == nil || k.traits.Private:
		return "", nil, fmt.Errorf("SpawnChild: kind %d is not one of the program's kinds; register it", number)
	case k.Placer != nil:
		return "", nil, fmt.Errorf("SpawnChild: a child runs on its parent's node, so kind %s must be local", k.Name)
	default:
		return k.Name, &k.supervisor.state.Policy, nil
	}
}

// Restarted implements life.Supervision.
func (x *extension) Restarted(child actors.Address) { x.h.kinds[child.Kind].restarts.Inc() }

// Killing implements life.Supervision.
func (x *extension) Killing(kind actors.Kind, more int32) { x.h.kinds[kind].killed.Add(more) }

// Return implements life.Seat.
func (x *extension) Return(l life.Letter) {
	x.h.asks.returned(l.Asker)
	x.hold(delivery{x.address.ID, new(asking(l.Asker, l.Message))})
}

// Shed implements life.Seat.
func (x *extension) Shed(m actors.Message) { x.h.lose(x.address, m, boxFull) }

// cancelCalls follows the end of the Core.
func (x *extension) cancelCalls() {
	if x.calls != nil {
		x.calls.cancel()
	}
}

// Exceeded implements life.Supervision.
func (x *extension) Exceeded(child actors.Address) {
	x.h.crash(x.address, x.h.kinds[child.Kind].supervisor.escalate(child.ID))
}

// place is Host.place for the actor's messages. A child reaches the copy that is its parent, even
// while that moves away. x may be nil.
func (x *extension) place(placed, given actors.Address) actors.Address {
	if x == nil {
		return placed
	}
	if parent, ok := x.Parent(); ok && parent == given {
		return given
	}
	return placed
}

// stopAtClose begins to stop an actor, unless its parent will.
func (x *extension) stopAtClose() {
	if _, child := x.Parent(); !child && !x.Ending() {
		x.h.stoppedAtClose.Store(true)
		x.Stop()
	}
}

// retire returns the stand-in for a Core that has ended.
func (x *extension) retire(core actors.Core) actors.Core {
	x.retired = core
	x.h.asks.stopped(x.address)
	x.cancelCalls()
	return standIn{x}
}

// hold keeps a message for the next life of a retired actor, or drops it as for a missing actor.
func (x *extension) hold(d delivery) {
	c, _ := d.msg.(*control)
	nextLife := len(x.held) > 0 || c != nil && c.start
	switch {
	case c != nil && (c.alarm != 0 || c.incarnation != 0):
		x.h.dropControl(x.address, c, staleFor)
	case !nextLife && c != nil && c.system:
		x.h.intercept(x.address, c.Message)
	case !nextLife:
		x.h.dropDelivery(x.address.Kind, d, noActor)
	case len(x.held) >= x.h.kinds[x.address.Kind].mostHeld() && !d.exempt():
		x.h.dropDelivery(x.address.Kind, d, boxFull)
	default:
		x.held = append(x.held, d)
	}
}

// signalOf returns the signal in c, unless it is a Birth that must wait for the end of a retired actor.
func (x *extension) signalOf(c *control) (life.Signal, bool) {
	s, ok := c.Message.(life.Signal)
	waits := c.start && x != nil && x.retired != nil
	return s, ok && !waits
}

// standIn receives the plain messages of a retired actor.
type standIn struct{ x *extension }

func (s standIn) Step(_ time.Time, m actors.Message, _ *actors.Outbox) {
	s.x.hold(delivery{s.x.address.ID, m})
}

// Release implements scratch.Releaser.
func (s standIn) Release() { release(s.x.retired) }

// stopHook runs a Core's Stopping as a Step.
type stopHook struct{ actors.Stopper }

func (s stopHook) Step(now time.Time, _ actors.Message, out *actors.Outbox) { s.Stopping(now, out) }

// stopAtClose asks a dedicated actor to run its stop hook and to stop its children.
type stopAtClose struct{ actors.Msg }
