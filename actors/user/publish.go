package user

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// publishState is the result of the last review of the stored view.
type publishState struct {
	stale []presence.UserID // stored as near, but not in the view
}

func (p *publishState) empty() bool { return len(p.stale) == 0 }

// publish tells other services if f has come into the view, or has left it for reason.
// A change of distance is withheld while either position is an unconfirmed jump.
func (t *turn) publish(f *friend, reason model.Reason) {
	if !t.cfg.Published || f.has(near) == f.has(published) || reason == model.Away && t.withholds(f) {
		return
	}
	f.put(published, f.has(near))
	change := &model.Transition{User: t.id, Friend: f.id(), Near: f.has(near), At: t.now, Session: t.session}
	if change.Near {
		change.Distance = t.item(f).Distance
	}
	protocol.Publish(t.out, change)
}

func (s *State) withholds(f *friend) bool { return f.has(jumped) || s.unconfirmed() }

// publishEnd tells other services that nobody is in the view any more. That includes what a
// crashed session left stored: the audit would take the longer time for a view that it has taken over.
func (t *turn) publishEnd() {
	if !t.cfg.Published {
		return
	}
	for i := range t.active {
		if f := &t.active[i]; f.has(published) {
			protocol.Publish(t.out, &model.Transition{User: t.id, Friend: f.id(), At: t.now, Session: t.session})
		}
	}
	if t.extra == nil {
		return
	}
	for _, id := range t.extra.stale {
		if f := t.find(id); f == nil || !f.has(published) {
			protocol.Publish(t.out, &model.Transition{User: t.id, Friend: id, At: t.now, Session: t.session})
		}
	}
}

// onReview publishes how the view differs from what other services were told. While
// friends have yet to say where they are, it publishes nothing.
func (t *turn) onReview(m *protocol.Review) {
	if t.located && (!t.ready || t.settling()) {
		t.answerReview(m, m.Near)
		return
	}
	t.expireFriends()
	var missing []presence.UserID
	for _, id := range m.Near {
		if f := t.find(id); f != nil && f.has(near|published) {
			continue
		}
		missing = append(missing, id)
		if !contains(m.Spare, id) {
			protocol.Publish(t.out, &model.Transition{User: t.id, Friend: id, At: t.now, Session: max(t.session, m.Session)})
		}
	}
	t.answerReview(m, missing)
	for i := range t.active {
		f := &t.active[i]
		if _, told := slices.BinarySearch(m.Near, f.id()); f.has(near) {
			f.put(published, told)
			t.publish(f, model.Away)
		}
	}
}

func (t *turn) answerReview(m *protocol.Review, missing []presence.UserID) {
	if m.ListMissing {
		if len(missing) > 0 || t.extra != nil {
			t.more().stale = slices.Clone(missing)
			t.slim()
		}
		t.out.Reply(m.Ask, missing)
	} else {
		t.out.Reply(m.Ask, true)
	}
}
