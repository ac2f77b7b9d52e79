package host

import (
	"sync"
	"sync/atomic"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// monitors holds both ends of the monitors that involve this node. Each end is changed in
// the turn of its actor. The watcher's end decides whether a Down is delivered, so a
// duplicate or outdated one is harmless. An entry lasts no longer than either actor.
type monitors struct {
	used     atomic.Bool // there has been one, so the end of an actor needs the lock
	mu       sync.Mutex
	lastRef  uint64
	targets  edges       // by local watcher
	watchers edges       // by local target
	live     *mesh.Nodes // nil = not known, so every node counts as live
}

// edges maps a local actor to its counterparts, each with the monitor's Ref.
type edges map[actors.Address]map[actors.Address]uint64

func (e edges) add(local, other actors.Address, ref uint64) {
	if e[local] == nil {
		e[local] = map[actors.Address]uint64{}
	}
	e[local][other] = ref
}

func (e edges) remove(local, other actors.Address, ref uint64) bool {
	if have, ok := e[local][other]; !ok || have != ref {
		return false
	}
	if delete(e[local], other); len(e[local]) == 0 {
		delete(e, local)
	}
	return true
}

// watch is a transit.Watch on the node of its target.
type watch struct {
	*transit.Watch
	target actors.Address
}

// signal addresses a Watch, a Down or a life.Signal. Locally it travels as a system message.
func signal(to actors.Address, m actors.Message) transit.Delivery {
	if to.Node == 0 {
		if w, ok := m.(*transit.Watch); ok {
			m = &watch{w, to}
		}
		m = &control{Message: m, system: true}
	}
	return transit.Delivery{To: to, Message: m}
}

func down(watcher, target actors.Address, ref uint64, why actors.ExitReason) transit.Delivery {
	return signal(watcher, &actors.Down{Actor: target, Reason: why, Ref: ref})
}

func (h *Host) sendSignals(all ...transit.Delivery) {
	for _, d := range all {
		h.send(d.To, delivery{d.To.ID, d.Message}, false)
	}
}

// placedRef is the bit of a Ref which says that a Placer chose the target's node.
const placedRef = 1

// monitor applies a Monitor or a Demonitor, and returns the signal to send, if any.
func (h *Host) monitor(watcher actors.Address, e *actors.Effect) (d transit.Delivery, ok bool) {
	if e.Kind == actors.Demonitor {
		m := &h.monitors
		m.mu.Lock()
		defer m.mu.Unlock()
		target := h.targetLocked(watcher, e.To)
		ref := m.targets[watcher][target]
		return signal(target, &transit.Watch{Watcher: watcher, Ref: ref, Cancel: true}), m.targets.remove(watcher, target, ref)
	}
	switch target, watch, failed := h.beginMonitor(watcher, e.To); {
	case failed != nil:
		return signal(watcher, failed), true
	case watch != nil:
		return signal(target, watch), true
	}
	return d, false
}

// beginMonitor records a monitor. watch is nil if it exists already, and failed is its Down if
// the target cannot be reached.
func (h *Host) beginMonitor(watcher, given actors.Address) (target actors.Address, watch *transit.Watch, failed *actors.Down) {
	m := &h.monitors
	m.mu.Lock()
	defer m.mu.Unlock()
	target = h.targetLocked(watcher, given)
	if _, exists := m.targets[watcher][target]; exists {
		return target, nil, nil
	}
	m.lastRef += 2
	watch = &transit.Watch{Watcher: watcher, Ref: m.lastRef}
	if target != given {
		watch.Ref |= placedRef
	}
	m.used.Store(true)
	m.targets.add(watcher, target, watch.Ref)
	switch {
	case h.kinds[target.Kind].broadcasts(target.ID):
		failed = &actors.Down{Actor: target, Reason: actors.NoActor, Ref: watch.Ref}
	case target.Node != 0 && (h.ports.Remote == nil || m.dead(target.Node)):
		failed = &actors.Down{Actor: target, Reason: actors.NoConnection, Ref: watch.Ref}
	}
	return target, watch, failed
}

// targetLocked returns the address that a watcher's monitor of given has, or would have.
func (h *Host) targetLocked(watcher, given actors.Address) actors.Address {
	if given.Node == 0 && h.placers[given.Kind] != nil { // the Placer may have chosen another node before
		for have := range h.monitors.targets[watcher] {
			if have.Kind == given.Kind && have.ID == given.ID {
				return have
			}
		}
	}
	return h.place(given)
}

func (m *monitors) dead(node mesh.Node) bool {
	return node != 0 && m.live != nil && !m.live.Has(node)
}

func (m *monitors) unreachable(node mesh.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.dead(node)
}

func (m *monitors) attach(w *watch) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if w.Cancel {
		m.watchers.remove(w.target, w.Watcher, w.Ref)
	} else {
		m.used.Store(true)
		m.watchers.add(w.target, w.Watcher, w.Ref)
	}
}

// missed handles a Watch that found no actor, and reports whether it calls for a Down.
func (m *monitors) missed(w *watch) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if w.Starting {
		m.used.Store(true)
		m.watchers.add(w.target, w.Watcher, w.Ref)
	} else {
		m.watchers.remove(w.target, w.Watcher, w.Ref) // if it was announced, and the actor did not start
	}
	return !w.Cancel
}

// consume ends the monitor that d answers, and reports whether it was still active.
func (m *monitors) consume(watcher actors.Address, d *actors.Down) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.targets.remove(watcher, d.Actor, d.Ref)
}

// exited removes an actor, and returns the signals for its watchers and its targets.
func (m *monitors) exited(who actors.Address, why actors.ExitReason, moved bool) (signals []transit.Delivery) {
	if !m.used.Load() {
		return nil
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for watcher, ref := range m.watchers[who] {
		signals = append(signals, signal(watcher, &actors.Down{Actor: who, Reason: why, Moved: moved, Ref: ref}))
	}
	for target, ref := range m.targets[who] {
		signals = append(signals, signal(target, &transit.Watch{Watcher: who, Ref: ref, Cancel: true}))
	}
	delete(m.watchers, who)
	delete(m.targets, who)
	return signals
}

// SetLiveNodes names the other nodes that are alive. Present and future monitors of actors
// on any other node end with actors.NoConnection, and questions with ErrNoConnection.
func (h *Host) SetLiveNodes(live mesh.Nodes) {
	h.monitors.mu.Lock()
	h.monitors.live = &live
	h.monitors.mu.Unlock()
	h.sendSignals(h.monitors.sever(0)...)
	h.severAsks(func(node mesh.Node) bool { return !live.Has(node) })
}

// LinkLost reports that messages to or from a node may have been lost. All monitors
// between the two nodes end with actors.NoConnection, and all questions with ErrNoConnection.
func (h *Host) LinkLost(node mesh.Node) {
	h.sendSignals(h.monitors.sever(node)...)
	h.severAsks(func(other mesh.Node) bool { return other == node })
}

// sever ends the monitors that involve a dead node, or the node lost unless that is 0.
func (m *monitors) sever(lost mesh.Node) (signals []transit.Delivery) {
	m.mu.Lock()
	defer m.mu.Unlock()
	cut := func(a actors.Address) bool { return a.Node != 0 && a.Node == lost || m.dead(a.Node) }
	for watcher, targets := range m.targets {
		for target, ref := range targets {
			if cut(target) {
				signals = append(signals, down(watcher, target, ref, actors.NoConnection))
			}
		}
	}
	for target, watchers := range m.watchers {
		for watcher, ref := range watchers {
			// The other node may have noticed the loss earlier, and set this monitor since.
			if cut(watcher) && m.watchers.remove(target, watcher, ref) && !m.dead(watcher.Node) {
				signals = append(signals, down(watcher, target, ref, actors.NoConnection))
			}
		}
	}
	return signals
}
