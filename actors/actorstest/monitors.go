package actorstest

import (
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// monitor travels to its target behind the watcher's messages, and returns as a fired.
// Faults apply in both directions, so a World may lose a Down.
type monitor struct {
	transit.Watch
	given    actors.Address // to Monitor
	target   actors.Address
	attached bool
}

type fired struct {
	actors.Down
	of *monitor
}

func (w *World) monitor(watcher actors.Address, e *actors.Effect) {
	same := func(m *monitor) bool { return m.Watcher == watcher && m.given == e.To }
	if e.Kind == actors.Demonitor {
		w.monitors = slices.DeleteFunc(w.monitors, same)
	} else if !slices.ContainsFunc(w.monitors, same) {
		m := &monitor{Watch: transit.Watch{Watcher: watcher}, given: e.To, target: w.route(watcher, e.To)}
		if w.isPredecessor(watcher, e.To) {
			m.target = e.To
		}
		w.monitors = append(w.monitors, m)
		if l := w.started[e.To]; l != nil {
			l.monitor = m
		}
		w.carry(watcher, m.target, m)
	}
}

// signal handles the arrival of a monitor or of its Down, and reports whether m is either.
func (w *World) signal(m actors.Message) bool {
	switch m := m.(type) {
	case *monitor:
		if m.attached = true; !w.Running(m.target) {
			w.fire(m, actors.NoActor, false)
		}
	case *fired:
		if i := slices.Index(w.monitors, m.of); i >= 0 {
			w.monitors = slices.Delete(w.monitors, i, i+1)
			w.deliver(m.of.Watcher, 0, &m.Down)
		}
	default:
		return false
	}
	return true
}

func (w *World) fire(m *monitor, why actors.ExitReason, moved bool) {
	m.attached = false
	down := actors.Down{Actor: m.given, Reason: why, Moved: moved}
	if k := w.kinds[m.target.Kind]; k != nil {
		down.KindName = k.Name
	}
	w.carry(m.target, m.Watcher, &fired{down, m})
}

// remove removes actors at the same instant, and tells the survivors that monitor them.
func (w *World) remove(why actors.ExitReason, moved bool, all ...actors.Address) {
	for _, to := range all {
		if core, ok := w.cores[to].(scratch.Releaser); ok {
			core.Release()
		}
		delete(w.cores, to)
		delete(w.frozen, to)
		delete(w.seats, to)
		w.disarm(to)
		w.failQuestions(to)
	}
	w.monitors = slices.DeleteFunc(w.monitors, func(m *monitor) bool { return !w.Running(m.Watcher) })
	for _, m := range w.monitors {
		if m.attached && !w.Running(m.target) {
			w.fire(m, why, moved)
		}
	}
}
