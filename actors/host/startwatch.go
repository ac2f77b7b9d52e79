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

// has reports whether a later effect monitors the receiver of effects[0].
func (w *startWatches) has(effects []actors.Effect) bool {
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
	return len(w.monitored) > 0 && w.monitored[effects[0].To]
}

// start applies effects[0], a Start of m at the placed address to, together with its Monitor.
func (w *startWatches) start(h *Host, via sender, from, to actors.Address, m actors.Message, effects []actors.Effect) {
	if !w.has(effects) {
		via.send(to, m, true)
		return
	}
	target, watch, failed := h.beginMonitor(from, effects[0].To)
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

// direct is a sender that batches nothing.
type direct struct{ h *Host }

func (d direct) send(to actors.Address, m actors.Message, start bool) {
	d.h.send(to, delivery{to.ID, starting(m, start)}, start)
}
