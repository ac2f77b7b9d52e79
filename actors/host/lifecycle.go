package host

import (
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// firstID begins a range of ids for Outbox.Spawn.
func firstID() uint64 { return 1<<63 | rand.Uint64()>>2 }

// spawn makes the Core for the starting message c, and returns it with its first message.
// If pending is set, that is the message of a restart, and c must follow it. If it returns no
// Core, it has disposed of c.
func (h *Host) spawn(k *kind, id uint64, now time.Time, c *control) (core actors.Core, first actors.Message, pending bool) {
	if birth, ok := c.Message.(*life.Birth); ok {
		return h.spawnChild(k, id, now, birth), birth.First, false
	}
	admission, ok := k.supervisor.admit(id, c.Message)
	if !ok {
		h.abandon(k.address(id), nil, c.Message)
		h.dropControl(k.address(id), c, crashLoop)
		return nil, nil, false
	}
	defer func() {
		if v := recover(); v != nil {
			h.panicked(v, nil, k.address(id), c.Message)
			k.supervisor.exited(id, nil, actors.Panicked)
			h.sendSignals(h.monitors.exited(k.address(id), actors.Panicked, false)...)
		}
		if core == nil {
			h.dropControl(k.address(id), c, noFactory)
		}
	}()
	if k.New == nil {
		return nil, nil, false
	}
	first = k.supervisor.state.First(admission, untracked(c.Message))
	return k.New(id, now), first, admission.Pending
}

// spawnChild makes the Core of a child. If it cannot, it tells the parent.
func (h *Host) spawnChild(k *kind, id uint64, now time.Time, birth *life.Birth) (core actors.Core) {
	defer func() {
		why := actors.NoActor
		if v := recover(); v != nil {
			why = actors.Panicked
			h.panicked(v, nil, k.address(id), birth.First)
		}
		if core == nil {
			h.sendSignals(signal(birth.Parent, birth.Failed(why)))
		}
	}()
	return k.New(id, now)
}

// exited reports the end of an actor, whose extension may be nil. Its owner must have failed the
// questions that it had in hand, and send the returned signals behind the actor's own messages.
func (h *Host) exited(k *kind, id uint64, core actors.Core, why actors.ExitReason, x *extension) (signals []transit.Delivery) {
	var parent actors.Address
	var isChild, moved bool
	if x != nil {
		if x.retired != nil {
			core = x.retired
		}
		if x.alarm != 0 {
			h.alarms.remove(x.alarm - 1)
		}
		x.cancelCalls()
		parent, isChild = x.Parent()
		moved = x.moved
	}
	release(core)
	if !h.closing.Load() {
		if !isChild {
			k.supervisor.exited(id, core, why)
		}
		signals = h.monitors.exited(k.address(id), why, moved)
	}
	if isChild {
		signals = append(signals, signal(parent, x.Farewell()))
	}
	return signals
}

func release(core actors.Core) {
	if r, ok := core.(scratch.Releaser); ok {
		r.Release()
	}
}

// intercept handles a system message in the turn of a running actor, and reports whether
// the Core must not see it.
func (h *Host) intercept(who actors.Address, m actors.Message) bool {
	switch m := m.(type) {
	case *actors.Down:
		m.KindName = h.kindName(m.Actor.Kind)
		if !h.monitors.consume(who, m) {
			return true
		}
		if m.Ref&placedRef != 0 {
			m.Actor.Node = 0
		}
		return false
	case *watch:
		h.monitors.attach(m)
	}
	return true
}
