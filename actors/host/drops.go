package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

func (h *Host) drop(why dropReason, n int) {
	if n > 0 {
		h.metrics.dropped[why].Add(float64(n))
	}
}

// dropControl disposes of a message that found no actor. A starting one may follow its actor
// to another node. A Tick of an actor that has ended is no loss.
func (h *Host) dropControl(to actors.Address, c *control, why dropReason) {
	if d, ok := h.missed(c.Message); ok {
		h.sendSignals(d)
	}
	switch k := h.kinds[to.Kind]; {
	case c.Message == nil || c.alarm != 0 || c.system:
	case c.start && c.ask == 0 && why != boxFull && k.refuses(to.ID):
		h.forward(k, to.ID, c.Message)
	case k.missedMoving(to.ID, c, why):
		h.asks.settle(c.ask, reply{err: ErrNoActor})
	case c.incarnation != 0 && why == noActor:
		h.fail(to, c, staleFor)
	case c.ask != 0 && why == noActor && k.coolsDown(to.ID):
		h.fail(to, c, crashLoop)
	default:
		h.fail(to, c, why)
	}
}

// coolsDown reports whether an application's local actor is stopped for exceeding its restart limit.
func (k *kind) coolsDown(id uint64) bool {
	return k != nil && !k.traits.Private && k.Placer == nil && k.supervisor.refuses(id)
}

// missedMoving reports whether c is a request to a durable actor that has just ended or moved.
// That is no loss, since the asker repeats it.
func (k *kind) missedMoving(id uint64, c *control, why dropReason) bool {
	if _, named := c.Message.(*life.Keyed); !named {
		return false
	}
	return why == noActor || why == noFactory && k.refuses(id)
}

// missed handles a signal that found no actor, and returns the answer to it, if it has one.
func (h *Host) missed(m actors.Message) (_ transit.Delivery, ok bool) {
	switch m := m.(type) {
	case *life.Birth:
		return signal(m.Parent, m.Failed(actors.NoActor)), true
	case *watch:
		if h.monitors.missed(m) {
			return down(m.Watcher, m.target, m.Ref, actors.NoActor), true
		}
	}
	return transit.Delivery{}, false
}

// fail counts an undelivered message, and tells its asker or its tracking sender why.
func (h *Host) fail(to actors.Address, c *control, why dropReason) {
	h.lose(to, untracked(c.Message), why)
	err := ErrNoActor
	switch why {
	case boxFull:
		err = ErrBusy
	case afterStop:
		err = ErrClosed
	case crashLoop:
		err = ErrCrashLoop
	}
	if h.bounce(to, c.Message, err); c.ask != 0 {
		h.asks.settle(c.ask, reply{err: err})
	}
}

// unheard is a message that is answered also where the actor is not there.
type unheard interface {
	Nobody() (actors.Address, actors.Message)
}

func (h *Host) dropDelivery(kind actors.Kind, d delivery, why dropReason) {
	if m, ok := d.msg.(unheard); ok && why == noActor {
		to, answer := m.Nobody()
		h.send(to, delivery{to.ID, answer}, false)
		return
	}
	if c, ok := d.msg.(*control); ok {
		h.dropControl(actors.Address{Kind: kind, ID: d.id}, c, why)
	} else if d.msg != nil {
		h.lose(actors.Address{Kind: kind, ID: d.id}, d.msg, why)
	}
}

func (h *Host) dropAll(kind actors.Kind, all []delivery, why dropReason) {
	for _, d := range all {
		h.dropDelivery(kind, d, why)
	}
}
