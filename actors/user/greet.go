package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// A greeting asks a friend for an answer. It can be lost: the friend may have changed homes,
// or a link or a node may have failed. Unanswered greetings are therefore repeated, each time
// at the home that the directory names then (U21).

// maxGreetingBackoff bounds the pause between repeats: with a Retry of a second, 2 s to 32 s.
const maxGreetingBackoff = 4

// greetState is the greetings that have not been answered.
type greetState struct {
	unanswered []greeting      // in order of id
	greetAt    presence.Millis // when to greet them again; 0 = never
	repeats    uint8           // of greetings, in a row
}

func (s *greetState) empty() bool { return len(s.unanswered) == 0 && s.greetAt == 0 && s.repeats == 0 }

// greeting is a friend in the table who owes an answer.
type greeting struct {
	id   presence.UserID
	name presence.PublicID // "" = not known

	deadline  presence.Millis // when the friend's position is withdrawn; 0 = there is none
	afterLoss bool            // a link has lost messages, so the deadline alone decides

	otherHome mesh.Node // where the friend was greeted besides friend.node…
	twoHomes  bool      // …if this is set
}

func (s *greetState) greetingOf(id presence.UserID) (int, bool) {
	return slices.BinarySearchFunc(s.unanswered, id, func(g greeting, id presence.UserID) int { return cmp.Compare(g.id, id) })
}

// awaits reports whether id owes an answer.
func (s *State) awaits(id presence.UserID) bool { return s.pendingGreeting(id) != nil }

// pendingGreeting returns the greeting that id has not answered, or nil.
func (s *State) pendingGreeting(id presence.UserID) *greeting {
	if s.extra != nil {
		if i, found := s.extra.greetingOf(id); found {
			return &s.extra.unanswered[i]
		}
	}
	return nil
}

// greet tells f where we are, and expects an answer.
func (t *turn) greet(f *friend) {
	if t.owe(f, asked|asking) {
		t.expect(f)
	}
}

// greetAt also greets f at the home that the directory names, if f last spoke from another.
// The directory may be the outdated one, so only f's answer changes f.node.
func (t *turn) greetAt(f *friend, online homes) {
	home, found := online.of(f.id())
	if !found || home == f.node {
		t.greet(f)
		return
	}
	if g := t.pendingGreeting(f.id()); g != nil {
		g.twoHomes = false // or each of the two greetings would go there too
	}
	spokeFrom := f.node
	f.node = home
	t.owe(f, asked|asking)
	f.node = spokeFrom
	t.greet(f)
	if g := t.pendingGreeting(f.id()); g != nil {
		g.otherHome, g.twoHomes = home, true
	}
}

// sendToHomes sends m to each home at which f may have heard from us. Otherwise a position
// could stay in f's view after a hide, or after the end of the session.
func (t *turn) sendToHomes(f *friend, m actors.Message) {
	to := f.address()
	t.out.Send(to, m)
	g := t.pendingGreeting(f.id())
	if elsewhere := g != nil && g.twoHomes && g.otherHome != to.Node; elsewhere {
		to.Node = g.otherHome
		t.out.Send(to, m)
	}
}

// forgetHomes stops sendToHomes from sending to dead nodes.
func (s *greetState) forgetHomes(dead mesh.Nodes) {
	for i := range s.unanswered {
		if g := &s.unanswered[i]; dead.Has(g.otherHome) {
			g.twoHomes = false
		}
	}
}

// expect notes that f owes an answer. Without a location cache, only the first view waits for it.
func (t *turn) expect(f *friend) {
	if !t.cfg.Cached && !t.settling() {
		return
	}
	x := t.more()
	i, found := x.greetingOf(f.id())
	if !found {
		x.unanswered = slices.Insert(x.unanswered, i, greeting{id: f.id()})
	}
	if row := rowOf(t.rows, f.id()); row != nil {
		x.unanswered[i].name = row.Public
	} else if f.slot.shown != nil {
		x.unanswered[i].name = f.slot.shown.User
	}
	t.greetLater()
	// The friend's node may have died, and then the friend has the grace period to return.
	t.limitWait(f, &x.unanswered[i], millis(t.cfg.Grace)+answerWithin)
}

func (t *turn) greetLater() {
	if x := t.extra; t.cfg.Cached && x.greetAt == 0 && len(x.unanswered) > 0 {
		x.greetAt = t.now + 2*millis(t.cfg.Retry)<<x.repeats
		t.wakeBy(x.greetAt)
	}
}

// answered notes that id owes no answer any more.
func (t *turn) answered(id presence.UserID) {
	x := t.extra
	if x == nil {
		return
	}
	if i, found := x.greetingOf(id); found {
		if x.unanswered = slices.Delete(x.unanswered, i, i+1); len(x.unanswered) == 0 {
			x.unanswered, x.greetAt, x.repeats = nil, 0, 0
		}
	}
}

func (t *turn) greetingsDue() presence.Millis { return t.extra.greetAt }

// repeatGreetings looks up the homes of the friends who have not answered, if that is due.
func (t *turn) repeatGreetings() {
	x := t.extra
	if x.greetAt == 0 || t.now < x.greetAt {
		return
	}
	x.greetAt, x.repeats = 0, min(x.repeats+1, maxGreetingBackoff)
	if x.syncing != nil {
		t.greetLater()
		return
	}
	ids, names := make([]presence.UserID, len(x.unanswered)), make([]presence.PublicID, len(x.unanswered))
	for i, g := range x.unanswered {
		ids[i], names[i] = g.id, g.name
	}
	x.syncing = &syncing{sought: ids}
	protocol.LocateNamed(t.out, ids, names)
}

// onSought greets the silent friends again, and drops those who are offline.
func (t *turn) onSought(sync *syncing, m *protocol.Located) {
	online, repeated := homesOf(m), 0
	for _, id := range sync.sought {
		g := t.pendingGreeting(id)
		if g == nil {
			continue
		}
		f := t.find(id)
		home, found := online.of(id)
		offline := !found && !m.Partial && m.Err == nil
		// After a loss, a friend who has signed off must not leave sooner than one who hides (U9).
		if offline && !g.afterLoss {
			t.drop(f, model.Left)
			t.looked = max(t.looked, t.second())
			continue
		}
		if found && !f.has(spoke) {
			f.node = home
		}
		t.greetAt(f, online)
		repeated++
	}
	if repeated > 0 && t.cfg.Routed {
		t.out.Call(protocol.GreetedAgain(repeated))
	}
	t.greetLater()
}

// onLinksBroke greets the friends at these nodes again. Their side does the same.
func (t *turn) onLinksBroke(m *protocol.LinksBroke) {
	if slices.ContainsFunc(t.rooms(), func(in inRoom) bool { return m.With.Has(in.node) }) {
		t.reviewRooms()
	}
	t.doubtWaiting(m.With)
	if !t.anyAt(func(_ presence.UserID, node mesh.Node) bool { return m.With.Has(node) }) {
		return
	}
	if x := t.extra; x != nil {
		x.greetAt, x.repeats = 0, 0
		t.greetLater()
	}
	for i := range t.everyone() {
		if f := &t.active[i]; m.With.Has(f.node) {
			t.greetAfterLoss(f)
		}
	}
}

// onDisplaced looks for a friend whose session has lost to a later one, unless that has spoken.
func (t *turn) onDisplaced(m *protocol.Displaced) {
	if f := t.find(m.From); f != nil && f.supersedes(m.Version) {
		t.expect(f)
	}
}
