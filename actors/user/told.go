package user

import (
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// onTold takes in what another user says of itself.
func (t *turn) onTold(m *protocol.Told) {
	if i, ok := t.activePlace(m.From); ok {
		t.hear(&t.active[i], m)
	} else if i, ok := t.dormantPlace(m.From); ok {
		t.hearDormant(i, m)
	} else {
		t.meet(m)
		return
	}
	t.settle()
}

// hearDormant hears dormant friend number i. One who only moves stays dormant as a rule, and
// then nothing is allocated.
func (t *turn) hearDormant(i int, m *protocol.Told) {
	if m.Kind != protocol.AtPosition || !t.packs() {
		t.hear(t.activate(i), m)
		return
	}
	f := t.unpack(&t.dormant.all()[i])
	if t.hear(&f, m); t.mayPack(&f) {
		t.dormant.all()[i] = t.packed(&f)
	} else {
		*t.activate(i) = f
	}
}

// hear takes in what f says of itself, and tells f what is owed to it then.
func (t *turn) hear(f *friend, m *protocol.Told) {
	why := met
	if m.Answer {
		why = asked
	}
	if !f.supersedes(m.Version) {
		protocol.Count(t.out, protocol.ToldLate, 1) // U10; but an answer may still be waited for
		if m.Answer {
			t.owe(f, why)
		}
		return
	}
	if m.Kind == protocol.NotShared {
		t.fade(f, t.shownUntil(f, m)) // before the greeting is forgotten
	}
	t.answered(m.From)
	f.node = m.Node
	f.exit = exitSteps(m.Radius)
	switch m.Kind {
	case protocol.AtPosition:
		news := t.hearPosition(f, m)
		if why == met && t.steady(f) {
			if news {
				t.show(f)
			}
			t.movePin(m)
			return
		}
		t.look(f, news)
		f.tidySlot()
		t.movePin(m)
	case protocol.NoPosition:
		t.forget(f, model.Left)
		f.put(hides, false)
	case protocol.SignedOff:
		t.drop(f, model.Left)
		t.part(m)
		return
	}
	t.owe(f, why)
	t.narrow(f)
}

// hearPosition records where f is, and reports whether clients have to be told.
func (t *turn) hearPosition(f *friend, m *protocol.Told) (news bool) {
	// Unless it is blurred, f was shown at f.at. That spares a read of slot.shown, which is
	// rarely in a processor's cache.
	moved := !f.has(blurred) && f.at != m.At && !t.cfg.noShortPath
	f.at, t.from = m.At, 0
	f.rough &^= roughAt
	f.put(knows, true)
	f.put(hides|fades, false)
	f.put(follows, m.Follows)
	f.put(jumped, m.Unconfirmed)
	shown := m.Position
	if was := f.slot.shown; m.Resumed && was != nil && was.Precision == presence.Exact && was.TS > shown.TS {
		shown = was // a crash has lost this fix
	}
	f.put(blurred, shown.At != m.At)
	news = true
	if m.Follows || f.has(near|toldFollows|published) {
		f.put(ranged, true)
		slot := &f.slot
		news = moved && !f.has(blurred) || !samePosition(slot.shown, shown)
		earlier := m.Heard < slot.heard
		if slot.shown, slot.heard = shown, m.Heard; earlier { // a late position
			t.wakeBy(max(t.now, t.staleAt(slot)))
		}
	}
	return news
}

// samePosition reports whether clients were told already what now says. Of an area nothing
// else may count: when its user says it again may have to do with where they are.
func samePosition(was, now *presence.Position) bool {
	if was == nil || was.At != now.At || was.TS != now.TS || was.State != now.State || was.Precision != now.Precision {
		return false
	}
	same := func(a, b float32) bool { return a == b || !presence.IsSet(a) && !presence.IsSet(b) }
	if !same(was.Accuracy, now.Accuracy) {
		return false
	}
	return now.Precision == presence.Area || was.Lasts == now.Lasts &&
		same(was.Speed, now.Speed) && same(was.Heading, now.Heading) && same(was.Battery, now.Battery)
}

// forget drops what f told.
func (t *turn) forget(f *friend, reason model.Reason) {
	if f.has(near) {
		t.leave(f, reason)
	}
	t.publish(f, reason)
	f.put(knows|follows|fades|jumped, false)
	f.slot.shown = nil
	f.tidySlot()
}

// drop removes f.
func (t *turn) drop(f *friend, reason model.Reason) {
	t.dropPin(f.id(), reason)
	t.forget(f, reason)
	id := f.id()
	t.endShare(id)
	t.answered(id)
	t.remove(id)
	t.from = 0
}

// Bounds of the memory for partings: how long a message can be under way, and
// how many are remembered.
const (
	partingMemory = presence.Millis(60_000)
	maxPartings   = 64
)

// partingState is the friends who have signed off recently.
type partingState struct {
	partings *[]parting // a pointer keeps extra in its size class
}

func (p *partingState) empty() bool { return p.partings == nil }

func (p *partingState) recentPartings() []parting {
	if p.partings == nil {
		return nil
	}
	return *p.partings
}

// parting is a friend who has signed off: what it said before may still be under
// way, and must not bring it back.
type parting struct {
	id      presence.UserID
	version model.Version
	until   presence.Millis
}

// part remembers that the sender of m has signed off.
func (t *turn) part(m *protocol.Told) {
	x := t.more()
	earlier := x.recentPartings()
	x.partings = new(append(earlier[max(0, len(earlier)-maxPartings+1):], parting{id: m.From, version: m.Version, until: t.now + partingMemory}))
	t.wakeBy(t.now + partingMemory)
}

// parted reports whether the sender of m has signed off since it sent m.
func (t *turn) parted(m *protocol.Told) bool {
	if t.extra == nil {
		return false
	}
	for _, p := range t.extra.recentPartings() {
		if p.id == m.From && p.version >= m.Version {
			return true
		}
	}
	return false
}

func (t *turn) partingsDue() (next presence.Millis) {
	for _, p := range t.extra.recentPartings() {
		next = sooner(next, p.until)
	}
	return next
}

// forgetPartings drops those from so long ago that nothing is under way any more.
func (t *turn) forgetPartings() {
	x := t.extra
	if left := slices.DeleteFunc(x.recentPartings(), func(p parting) bool { return t.now >= p.until }); len(left) > 0 {
		*x.partings = left
	} else {
		x.partings = nil
	}
	t.slim()
}

func (t *turn) friendsDue() (next presence.Millis) {
	for i := range t.active {
		if t.active[i].has(near | published) {
			next = sooner(next, t.staleAt(&t.active[i].slot))
		}
	}
	return next
}

// expireFriends takes those out of the view who have not reported for too long.
func (t *turn) expireFriends() {
	for i := len(t.active) - 1; i >= 0; i-- {
		t.look(&t.active[i], false)
	}
}
