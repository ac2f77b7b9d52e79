package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// startWatches finds the actors that one Step both starts and monitors. Such an actor may end
// before the Watch arrives, so the monitor is announced before the starting message.
type startWatches struct {
	scanned   bool
	monitored map[actors.Address]bool
}

// has reports whether a later effect monitors an actor. effects begin with its Start.
func (w *startWatches) has(started actors.Address, effects []actors.Effect) bool {
	if !w.scanned {
		w.scanned = true
		for i := range effects {
			if effects[i].Kind != actors.Monitor {
				continue
			}
			if w.monitored == nil {
				w.monitored = map[actors.Address]bool{}
			}
			w.monitored[effects[i].To] = true
		}
	}
	return len(w.monitored) > 0 && w.monitored[started]
}

// startMonitored applies a Start of m at given, which is placed at to, together with its Monitor.
func (h *Host) startMonitored(via sender, from, given, to actors.Address, m actors.Message) {
	target, watch, failed := h.beginMonitor(from, given)
	sendSignal := func(to actors.Address, m actors.Message) { via.send(to, signal(to, m).Message, false) }
	switch {
	case failed != nil:
		via.send(to, m, true)
		sendSignal(from, failed)
	case watch == nil: // it is monitored already
		via.send(to, m, true)
	default:
		sendSignal(target, &transit.Watch{Watcher: from, Ref: watch.Ref, Starting: true, Cancel: true})
		via.send(to, m, true)
		sendSignal(target, watch)
	}
}
