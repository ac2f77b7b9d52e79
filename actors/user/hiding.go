package user

import (
	"maps"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A user who hides stays in a friend's view for the grace period, as one does who closes the app (U9).
// Between nodes, the hider's actor announces the end of that period when it would have signed off.
// A delay or a loss then has the same effect on both.

// graceOverdue is how long a viewer waits for that announcement after it is due. With the
// default Grace, a hide thus takes effect within a minute, even during a fault.
const graceOverdue = presence.Millis(25_000)

// graceEnds maps friends on other nodes to the end of their grace period. A hide adds at most
// one entry per friend. The entry is removed after Grace.
type graceEnds map[presence.UserID]presence.Millis

func (g graceEnds) empty() bool { return len(g) == 0 }

// graceEndFor returns the end of the grace period that runs for a friend, or 0.
func (s *State) graceEndFor(id presence.UserID) presence.Millis {
	if s.extra == nil {
		return 0
	}
	return s.extra.graces[id]
}

// beginGrace starts the grace period for f, who has a position of the user.
func (t *turn) beginGrace(f *friend) {
	// Within a node, no message is late or lost, so the viewer's own timer is exact.
	if f.node != 0 && t.cfg.Grace > 0 {
		t.endGraceAt(f.id(), t.now+millis(t.cfg.Grace))
	}
}

func (t *turn) endGraceAt(id presence.UserID, end presence.Millis) {
	x := t.more()
	if x.graces == nil {
		x.graces = graceEnds{}
	}
	x.graces[id] = end
}

// cutGrace removes the user from the view of a friend at once, if the user hides from that friend.
// The end of a match's share has no grace period.
func (t *turn) cutGrace(id presence.UserID) {
	if id != 0 {
		t.endGraceAt(id, t.now)
		t.endGraces()
	}
}

// notShared returns the message that announces a hide to f.
func (s *State) notShared(f *friend) *protocol.Told {
	told := &protocol.Told{Kind: protocol.NotShared}
	if s.graceEndFor(f.id()) != 0 {
		told.Grace = protocol.GraceRuns
	}
	return told
}

func (t *turn) gracesDue() (next presence.Millis) {
	for _, end := range t.extra.graces {
		next = sooner(next, end)
	}
	return next
}

// endGraces announces the ends that are due.
func (t *turn) endGraces() {
	x := t.extra
	if x == nil || x.graces.empty() {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(x.graces)) {
		if t.now < x.graces[id] {
			continue
		}
		delete(x.graces, id)
		if f := t.find(id); f != nil && f.has(toldHidden) {
			t.send(f, &protocol.Told{Kind: protocol.NotShared, Grace: protocol.GraceOver}, met)
		}
	}
	if x.graces.empty() {
		x.graces = nil
		t.slim()
	}
}

// shownUntil returns when f, who sends the NotShared m, leaves the view at the latest.
func (t *turn) shownUntil(f *friend, m *protocol.Told) presence.Millis {
	end := t.now + millis(t.cfg.Grace)
	switch m.Grace {
	case protocol.GraceRuns:
		return end + graceOverdue
	case protocol.GraceOver:
		return t.now
	}
	// The previous home would have announced the hide, so its link is silent, and may have been for 40 s.
	if unannounced := m.Node != f.node && !f.has(hides); unannounced {
		end = min(end, t.now+answerWithin)
	}
	// The hide may be old news that was lost. A friend who had signed off instead would not
	// have answered the greeting, and would leave at its deadline.
	if deadline := t.answerDeadline(m.From); deadline != 0 {
		return min(end, deadline)
	}
	return end
}

// fade notes that f hides. Until end, f stays in the view and in the far list as it was.
func (t *turn) fade(f *friend, end presence.Millis) {
	f.put(hides, true)
	if p := t.pinOf(f.id()); p != nil && (p.fadesAt == 0 || end < p.fadesAt) {
		p.fadesAt = end
	}
	if !f.has(near) || end <= t.now {
		t.forget(f, model.Left)
		return
	}
	f.put(follows, false)
	slot := &f.slot
	heard := end - model.StaleAt(0, millis(t.cfg.StaleAfter), slot.shown.Lasts)
	if slot.heard <= heard { // stale, or faded, before that
		return
	}
	f.put(fades, true)
	slot.heard = heard
	t.wakeBy(end)
}
