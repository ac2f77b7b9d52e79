package host

import (
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// firstID begins a range of ids for Outbox.Spawn.
func firstID() uint64 { return 1<<63 | rand.Uint64()>>2 }

// spawn makes the Core for the starting message c, and returns it with its first message.
// If pending is set, that is the message of a restart, and c must follow it. If it returns no
// Core, it has disposed of c.
func (h *Host) spawn(k *kind, id uint64, now time.Time, c *control) (core actors.Core, first actors.Message, pending bool) {
	_, scheduled := c.Message.(*restart)
	previous, restarted, ok := k.supervisor.admit(id, scheduled)
	if !ok {
		h.refuseAttach(k.address(id), c.Message)
		h.dropControl(k.address(id), c, crashLoop)
		return nil, nil, false
	}
	// The senders of a built-in actor restore it themselves.
	pending = restarted && !scheduled && !h.builtin[k.Kind] && k.Policy.Restart != Temporary
	defer func() {
		if v := recover(); v != nil {
			h.panicked(v, nil, k.address(id), c.Message)
			k.supervisor.exited(id, nil, actors.Panicked)
		}
		if core == nil {
			h.dropControl(k.address(id), c, noFactory)
		}
	}()
	switch {
	case k.New == nil:
		return nil, nil, false
	case !scheduled && !pending:
		first = untracked(c.Message)
	case k.Policy.Init != nil:
		first = k.Policy.Init(previous)
	default:
		first = &actors.Begin{}
	}
	return k.New(id, now), first, pending
}

// exited reports the end of an actor. Its owner must send the returned signals behind the
// actor's own messages.
func (h *Host) exited(k *kind, id uint64, core actors.Core, why actors.ExitReason) []actors.Delivery {
	release(core)
	h.asks.stopped(k.address(id))
	if h.closing.Load() {
		return nil
	}
	k.supervisor.exited(id, core, why)
	return h.monitors.exited(k.address(id), why)
}

func release(core actors.Core) {
	if r, ok := core.(actors.Releaser); ok {
		r.Release()
	}
}

// intercept handles a system message in the turn of a running actor, and reports whether
// the Core must not see it.
func (h *Host) intercept(who actors.Address, m actors.Message) bool {
	switch m := m.(type) {
	case *actors.Down:
		m.KindName = h.kindName(m.Actor.Kind)
		return !h.monitors.consume(who, m)
	case *watch:
		h.monitors.attach(m)
	}
	return true
}
