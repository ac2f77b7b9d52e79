package host

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
)

// lone is an actor with a mailbox of its own. All but box belongs to its turn.
type lone struct {
	port.Origin
	core  actors.Core // nil until the first message
	seat  *loneSeat   // nil = it has no extension
	alarm uint32      // its place among the alarms, plus one; 0 = none yet
	set   uint32      // number of the timer it set last
	keeps bool        // it has left a question unanswered
	done  bool
	why   actors.ExitReason // once done

	box mailbox // any goroutine
}

// Receive is protoactor's way in.
func (o *lone) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *chunk:
		w := o.box.kind.h.borrowWorker()
		w.runsApp, o.box.baton.effort = false, int32(m.n)
		if o.box.kind.traits.Brief {
			w.readClock()
			w.left = m.n
		}
		o.turn(w, m)
		o.box.baton.next = w.lastWoken()
		w.scheduleWoken()
		if w.giveBack(); o.done {
			c.Stop(c.Self())
		}
	case *actor.Stopped:
		o.stopped(nil)
	}
}

// work implements owner.
func (o *lone) work(w *worker, c *chunk) (handled int, ended bool) {
	handled = c.n
	if o.turn(w, c); o.done {
		o.stopped(&w.baton)
	}
	return handled, o.done
}

// stopped follows the turn that left the actor done. b may be nil.
func (o *lone) stopped(b *baton) {
	o.gone(b, true)
	o.box.tally.done.Add(1)
	o.box.kind.h.idle.signal()
}

func (o *lone) turn(w *worker, work *chunk) {
	h := w.h
	w.out.Self = o.Address
	handled := 0
	o.done = o.done || h.hurry.Load()
	for handled < work.n && !o.done {
		if o.seat != nil && o.seated(w).ObeyKill() {
			continue
		}
		o.deliver(w, work.items[handled])
		handled++
	}
	if o.done {
		o.box.hold(work.items[handled:work.n])
		o.box.tally.posted.Add(1) // Quiesce waits for gone, which may send Down
	}
	work.free()
	if o.box.kind.traits.Private {
		h.collect(&w.out.Counts)
	}
	o.box.settle(handled, 0)
	h.idle.signal()
}

func (o *lone) deliver(w *worker, d delivery) {
	m := d.msg
	switch c, _ := m.(*control); {
	case c != nil && c.do != nil:
		c.do()
		return
	case o.core == nil && (c == nil || !c.start): // it has overtaken the starting message
		w.h.dropDelivery(o.Kind, d, noActor)
		return
	case c == nil:
	case o.core == nil:
		o.start(w, c)
		return
	case (c.system || o.seat != nil) && o.extended(w, c):
		return
	case c.ask != 0 && w.h.passesBarrier(c):
		return
	case c.alarm != 0 && c.alarm != o.set: // replaced while its Tick was on its way
		return
	case c.incarnation != 0 && c.incarnation != o.Incarnation:
		w.h.dropControl(o.Address, c, staleFor)
		return
	case c.system && w.h.intercept(o.Address, c.Message):
		return
	default:
		m, w.out.Asker = untracked(c.Message), c.ask
	}
	o.step(w, o.core, m)
}

// start makes the Core, and delivers the starting message.
func (o *lone) start(w *worker, c *control) {
	core, first, pending := w.h.spawn(o.box.kind, o.ID, w.stepTime(), c)
	if o.core, o.done = core, core == nil; o.done {
		return
	}
	if birth, ok := c.Message.(*life.Birth); ok {
		o.seated(w).Adopt(birth)
	}
	if !pending {
		w.out.Asker = c.ask
		o.step(w, core, first)
		return
	}
	if o.step(w, core, first); o.done {
		w.h.dropControl(o.Address, c, noFactory)
		return
	}
	o.deliver(w, delivery{o.ID, c})
}

// step runs a Step of the actor. core is its Core, or its stop hook.
func (o *lone) step(w *worker, core actors.Core, m actors.Message) {
	ends, why := o.run(w, core, m)
	out := &w.out
	w.effort += 1 + len(out.Effects)/2
	out.Reset()
	if out.Asker != 0 {
		w.h.asks.handed(out.Asker)
		out.Asker, o.keeps = 0, true
	}
	switch {
	case !ends:
	case o.seat != nil:
		o.seated(w).ended(why)
	default:
		o.done, o.why = true, why
	}
}

// run is one Step and its effects, and says whether the actor ends with it.
func (o *lone) run(w *worker, core actors.Core, m actors.Message) (ends bool, why actors.ExitReason) {
	returned := false
	defer func() {
		if !returned { // cheaper than recover
			ends, why = true, actors.Panicked
			w.h.panicked(recover(), o.core, o.Address, m)
			w.away.flush(w.h)
		}
	}()
	if w.beginStep(); w.runsApp {
		m = w.prepare(o.box.kind, m, o.keeps)
	}
	core.Step(w.now, m, &w.out)
	ends, why = o.apply(w)
	w.away.flush(w.h)
	returned = true
	return ends, why
}

func (o *lone) arm(at time.Time) {
	h := o.box.kind.h
	if o.alarm == 0 {
		o.alarm = h.alarms.add(alarm{box: &o.box}) + 1
	}
	if o.set++; o.set == 0 {
		o.set = 1
	}
	due := h.clock.due(at, h.clock.now())
	h.alarms.set(o.alarm-1, o.set, due)
	h.pulse.set(due)
}

// gone ends the actor once protoactor has let go of its name. What came for it
// meanwhile goes to a new life if it asks for one (revive), else it is dropped.
func (o *lone) gone(b *baton, revive bool) {
	k, h := o.box.kind, o.box.kind.h
	if o.alarm != 0 {
		h.alarms.remove(o.alarm - 1)
	}
	if o.core != nil {
		if o.keeps {
			h.asks.stopped(o.Address)
		}
		for _, d := range h.exited(k, o.ID, o.core, o.why, o.extension()) {
			_ = h.sendWith(b, d.To, delivery{d.To.ID, d.Message}, false)
		}
		o.core = nil
	}
	next, dropped, left := h.lones.replace(o, revive && !k.refuses(o.ID))
	o.seat = nil // a worker's cache may keep o
	why := noActor
	if h.closing.Load() {
		why = afterStop
	}
	for _, d := range dropped {
		if c, ok := d.msg.(*control); ok && c.start && k.supervisor.refuses(o.ID) {
			h.dropControl(o.Address, c, crashLoop)
		} else {
			h.dropDelivery(o.Kind, d, why)
		}
	}
	o.box.settle(left, 0)
	if next != nil {
		h.spawnLone(b, next)
	}
	h.lones.running.Done()
	h.idle.signal()
}
