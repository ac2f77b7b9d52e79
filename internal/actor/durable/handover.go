package durable

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// A load fences the old copy of an actor that has moved, so the new copy first lets it commit its
// last save (P8). It waits with a monitor, which nodes of every release answer: at once if they have
// no copy or are dead, and otherwise when the copy has ended.

// maxHandover bounds that wait, during which the actor is unavailable. It must cover a database that
// is slow under the load of a deploy, because the last save holds the changes of Steps with SkipSave.
const maxHandover = 4500 * time.Millisecond

type handoverTimer struct{ actors.Msg }

// beginHandover loads the row, or begins to wait for the predecessors.
func (w *wrapper) beginHandover(now time.Time, out *actors.Outbox) {
	if w.predecessors = w.kind.Predecessors(out.Self.ID); len(w.predecessors) == 0 {
		w.submit(now, Op{Action: Load}, out)
		return
	}
	for _, old := range w.predecessors {
		out.Monitor(old)
	}
	setTimer(handoverKey, now.Add(maxHandover), handoverTimer{}, out)
}

// notePredecessor reports whether m is the Down of a predecessor, which the Core must not see.
func (w *wrapper) notePredecessor(now time.Time, m actors.Message, out *actors.Outbox) bool {
	down, ok := m.(*actors.Down)
	if !ok {
		return false
	}
	i := slices.Index(w.predecessors, down.Actor)
	if i < 0 {
		return false
	}
	if w.predecessors = slices.Delete(w.predecessors, i, i+1); len(w.predecessors) == 0 {
		w.endHandover(now, out)
	}
	return true
}

func (w *wrapper) endHandover(now time.Time, out *actors.Outbox) {
	for _, old := range w.predecessors {
		out.Demonitor(old)
	}
	w.predecessors = nil
	setTimer(handoverKey, time.Time{}, nil, out)
	if !w.closed {
		w.submit(now, Op{Action: Load}, out)
	}
}
