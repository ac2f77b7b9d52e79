package reaper

import (
	"cmp"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// grave is a death that gossip has shown. Gossip itself forgets it within half a
// minute, and Redis needs longer to agree.
type grave struct {
	registry.Life
	witness registry.Witness // Dead or Goodbye
	at      time.Time        // when it was shown, or its instance was last there
}

func compareLife(a, b registry.Life) int {
	if c := compare(a.Instance, b.Instance); c != 0 {
		return c
	}
	return cmp.Compare(a.Boot, b.Boot)
}

func (s *State) graveOf(l registry.Life) (int, bool) {
	return slices.BinarySearchFunc(s.graves, l, func(g grave, l registry.Life) int { return compareLife(g.Life, l) })
}

// onView takes in what our own gossip shows.
func (t *turn) onView(v registry.View) {
	v.Seen = v.Seen[:min(len(v.Seen), maxSeen)]
	if t.view = v; !v.On {
		t.view.Health = 0
	}
	t.remember(v.Seen)
	t.rivals = map[string][]registry.Life{}
	for _, seen := range v.Seen {
		if seen.Witness == registry.Alive {
			t.rivals[seen.Name] = append(t.rivals[seen.Name], seen.Life)
		}
	}
	for _, s := range t.subjects {
		for n, _ := t.graveOf(registry.Life{Instance: s.row.Instance}); n < len(t.graves) && t.graves[n].Instance == s.row.Instance; n++ {
			t.graves[n].at = t.now
		}
	}
	long := 2 * t.cfg.Unknown
	t.graves = slices.DeleteFunc(t.graves, func(g grave) bool { return t.now.Sub(g.at) > long })
}

// remember notes deaths. Who is seen alive has not died.
func (t *turn) remember(seen []registry.Seen) {
	for _, s := range seen {
		n, ok := t.graveOf(s.Life)
		switch {
		case s.Witness == registry.Alive && ok:
			t.graves = slices.Delete(t.graves, n, n+1)
		case s.Witness != registry.Dead && s.Witness != registry.Goodbye:
		case ok:
			t.graves[n].witness, t.graves[n].at = s.Witness, t.now
		default:
			t.graves = slices.Insert(t.graves, n, grave{s.Life, s.Witness, t.now})
			if len(t.graves) > maxGraves {
				t.dropGrave()
			}
		}
	}
}

// dropGrave forgets the oldest.
func (t *turn) dropGrave() {
	oldest := 0
	for i := range t.graves {
		if t.graves[i].at.Before(t.graves[oldest].at) {
			oldest = i
		}
	}
	t.graves = slices.Delete(t.graves, oldest, oldest+1)
}

// published is what the others may read of our gossip: members, and deaths.
func (t *turn) published() []registry.Seen {
	if !t.view.On {
		return nil
	}
	var all []registry.Seen
	for _, seen := range t.view.Seen {
		if seen.Witness == registry.Alive {
			all = append(all, seen)
		}
	}
	for _, g := range t.graves {
		all = append(all, registry.Seen{Life: g.Life, Witness: g.witness})
	}
	slices.SortFunc(all, func(a, b registry.Seen) int { return compareLife(a.Life, b.Life) })
	return all
}

// count adds up, for each subject, what the observers other than itself say.
func (t *turn) count(observers []*subject) []tally {
	counts := make([]tally, len(t.subjects))
	places := make(map[model.Instance]int, len(t.subjects))
	for n, s := range t.subjects {
		places[s.row.Instance] = n
	}
	said := make([]registry.Witness, len(t.subjects))
	hear := func(by model.Instance, seen []registry.Seen) {
		t.hear(said, places, by, seen)
		for n, w := range said {
			counts[n].add(w)
		}
		clear(said)
	}
	hear(t.stood.Instance, t.published())
	heard := make(map[model.Instance]bool, len(observers))
	for _, o := range observers {
		heard[o.row.Instance] = o.row.Instance != t.stood.Instance
	}
	for _, v := range t.votes {
		if heard[v.By] {
			heard[v.By] = false // one vote each
			hear(v.By, v.Seen)
		}
	}
	return counts
}

// hear finds one observer's word on each instance: that it lives outweighs its
// goodbye, and that its death.
func (t *turn) hear(said []registry.Witness, places map[model.Instance]int, by model.Instance, seen []registry.Seen) {
	for _, s := range seen {
		n, ok := places[s.Instance]
		if !ok || s.Instance == by {
			continue
		}
		// Of another process under that very name and epoch only its life counts.
		if s.Witness != registry.Alive && !same(s.Life, t.subjects[n].row.Boot) {
			continue
		}
		if weight(s.Witness) > weight(said[n]) {
			said[n] = s.Witness
		}
	}
}

func weight(w registry.Witness) int {
	switch w {
	case registry.Alive:
		return 3
	case registry.Goodbye:
		return 2
	case registry.Dead:
		return 1
	}
	return 0
}

// missing are those that beat and that our own gossip does not show.
func (t *turn) missing() []*subject {
	var all []*subject
	for _, s := range t.subjects {
		if s.beating && s.row.Instance != t.stood.Instance && !slices.Contains(t.rivals[s.row.Name], s.life()) {
			all = append(all, s)
		}
	}
	return all
}

// approach begins what goes to gossip: one Join and one Nudge a cycle, to whoever
// waits longest. Whoever our own gossip does not show is joined, whatever others
// see: two halves that have forgotten each other would stay so.
func (t *turn) approach() {
	var joined, nudged *subject
	var missing []*subject
	if t.view.On {
		missing = t.missing()
	}
	for _, s := range t.subjects {
		if t.now.Sub(s.called) < t.cfg.often() || t.unconfirmed(s) {
			continue
		}
		if s.rule.Do == rejoin || (s.gossip != left && slices.Contains(missing, s)) {
			if s.row.Addresses.Gossip != "" && (joined == nil || s.called.Before(joined.called)) {
				joined = s
			}
			continue
		}
		switch s.rule.Do {
		case nudge, recall:
			if s.rule.Do == recall && s.trace != nil && !s.trace.recalled {
				s.trace.recalled = true
				t.grace = t.now.Add(t.cfg.Grace)
			}
			if nudged == nil || s.called.Before(nudged.called) {
				nudged = s
			}
		case keep, rejoin, claim, resume, hold, spare, standoff:
		}
	}
	if joined != nil && t.free(slotJoin) {
		joined.called = t.now
		t.do(slotJoin, registry.Join{Address: joined.row.Addresses.Gossip})
	}
	if nudged != nil && t.free(slotNudge) {
		nudged.called = t.now
		t.do(slotNudge, registry.Nudge{Life: t.lifeOf(nudged)})
	}
}

// lifeOf is the life of a subject, its boot as gossip shows it if rows do not say.
func (t *turn) lifeOf(s *subject) registry.Life {
	if s.row.Boot == "" {
		for _, l := range t.rivals[s.row.Name] {
			if l.Instance == s.row.Instance {
				return l
			}
		}
	}
	return s.life()
}

// ask probes those whose claim depends on it, once a cycle each, whoever waits
// longest first.
func (t *turn) ask() {
	for t.free(slotProbe) {
		var next *subject
		for _, s := range t.subjects {
			due := s.rule.Do == claim && s.rule.Probe && !s.claimed && !t.unconfirmed(s) && s.row.Addresses.Public != "" &&
				s.probed.Before(t.cycle.began)
			if due && (next == nil || s.probed.Before(next.probed)) {
				next = s
			}
		}
		if next == nil {
			return
		}
		next.probed = t.now
		t.do(slotProbe, registry.Probe{Life: next.life(), Address: next.row.Addresses.Public})
	}
}

// onProbed takes an answer. Who answers starts all waits anew.
func (t *turn) onProbed(o op, r registry.Reply) bool {
	p, ok := r.(registry.Probed)
	if !ok {
		return false
	}
	s := t.find(o.command.(registry.Probe).Instance)
	if s == nil || !same(s.life(), o.command.(registry.Probe).Boot) {
		return true
	}
	if p.Alive {
		s.failing, s.failed, s.since, s.silent, s.mourned = time.Time{}, time.Time{}, t.now, t.now, time.Time{}
		if s.trace != nil {
			s.trace.restart()
		}
		return true
	}
	s.failed = t.now
	if s.failing.IsZero() {
		s.failing = t.now
	}
	return true
}
