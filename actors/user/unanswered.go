package user

import (
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A friend who cannot be heard may have hidden or signed off. The location cache cannot settle
// that: it may be down or have an entry left over, and it lists users who hide. Such a
// friend's position is therefore withdrawn until the friend speaks again (U30).

// answerWithin is how long a friend on a running node has to answer a greeting. It covers three repeats.
const answerWithin = presence.Millis(15_000)

// mayShow reports whether the user has a position of f that clients are shown, or can be without further news.
func (s *State) mayShow(f *friend) bool { return f.slot.shown != nil || s.pinOf(f.id()) != nil }

// withdraw removes the position of f. To clients, f has gone offline.
func (t *turn) withdraw(f *friend) {
	t.dropPin(f.id(), model.Left)
	t.forget(f, model.Left)
}

// answerDeadline returns when a friend's position is withdrawn unless the friend answers, or 0.
func (s *State) answerDeadline(id presence.UserID) presence.Millis {
	if g := s.pendingGreeting(id); g != nil {
		return g.deadline
	}
	return 0
}

// limitWait gives the greeting of f a deadline, unless it has an earlier one.
func (t *turn) limitWait(f *friend, g *greeting, wait presence.Millis) {
	if !t.cfg.Cached || !t.mayShow(f) {
		return
	}
	if deadline := t.now + wait; g.deadline == 0 || deadline < g.deadline {
		g.deadline = deadline
		t.wakeBy(deadline)
	}
}

// greetAfterLoss greets a friend whose messages may have been lost on a link that works again.
func (t *turn) greetAfterLoss(f *friend) {
	t.greet(f)
	if g := t.pendingGreeting(f.id()); g != nil {
		t.limitWait(f, g, answerWithin)
		g.afterLoss = g.deadline != 0
	}
}

func (t *turn) silenceDue() (next presence.Millis) {
	for _, g := range t.extra.unanswered {
		next = sooner(next, g.deadline)
	}
	return next
}

// withdrawSilent withdraws the positions of the friends whose answers are overdue. The greetings go on.
func (t *turn) withdrawSilent() {
	for i := range t.extra.unanswered {
		g := &t.extra.unanswered[i]
		if g.deadline == 0 || t.now < g.deadline {
			continue
		}
		// The friend's node may have died, and its users be waiting to log in (U29).
		if !g.afterLoss && t.cfg.Crowded != nil {
			if g.deadline = t.cfg.Crowded.UntilFor(g.id) + millis(t.cfg.Grace); t.now < g.deadline {
				continue
			}
		}
		g.deadline, g.afterLoss = 0, false
		t.withdraw(t.find(g.id))
	}
}

// onNodesUnreachable withdraws the positions that came from these nodes. The friends stay in the
// table, so the greetings after the link's return need no database.
func (t *turn) onNodesUnreachable(m *protocol.NodesUnreachable) {
	for i := range t.active { // dormant friends are never shown
		if f := &t.active[i]; m.Nodes.Has(f.node) && t.mayShow(f) {
			t.withdraw(f)
		}
	}
	t.doubtWaiting(m.Nodes)
	t.withdrawRooms(m.Nodes)
}

// doubtWaiting marks the messages from these nodes that wait for the store: later ones may be lost.
func (t *turn) doubtWaiting(nodes mesh.Nodes) {
	if t.extra == nil {
		return
	}
	for i := range t.extra.waiting {
		if w := &t.extra.waiting[i]; w.told != nil && nodes.Has(w.told.Node) {
			w.doubted = true
		}
	}
}
