package reaper

import (
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// subject is an instance, as this process has watched it.
type subject struct {
	row    registry.Row // as last listed; of one that only rows name, what the registry has
	listed bool         // the last List had it
	moved  time.Time    // when its beats were last seen to go on, or the watching began

	// What the last cycle found.
	beating  bool // it beat within F, and its word counts
	redis    redis
	gossip   gossip
	rule     *rule
	since    time.Time // since when that rule
	silent   time.Time // since when neither Redis nor gossip shows it alive; zero = one does
	mourned  time.Time // when gossip first showed it dead since then; zero = it has not
	alarmed  uint32    // alarms raised under that rule
	rivalled time.Time // since when gossip shows an earlier life of its name beside it
	followed time.Time // since when gossip shows a later one

	// What the leader asked it.
	probed  time.Time // when it was last probed
	failing time.Time // since when no probe was answered; zero = one was, or none was asked
	failed  time.Time // the last that was not answered
	called  time.Time // when it was last joined or nudged

	trace   *trace // what names it, if it is not listed
	claimed bool   // its verdict is durable; to be purged
	parked  uint64 // the cycle in which its purge did not get on
	idle    int    // how many such there were since it last did
	reason  reason
	mend    []registry.Item // that the sweep will look after
}

func (s *subject) life() registry.Life {
	return registry.Life{Instance: s.row.Instance, Boot: s.row.Boot}
}

// sample is what the last List said of Redis itself.
type sample struct {
	at             time.Time // when it came; zero = none has
	server         presence.Millis
	marker, origin string
}

func compare(a, b model.Instance) int {
	if c := strings.Compare(a.Name, b.Name); c != 0 {
		return c
	}
	switch {
	case a.Epoch < b.Epoch:
		return -1
	case a.Epoch > b.Epoch:
		return 1
	}
	return 0
}

func (s *State) place(i model.Instance) (int, bool) {
	return slices.BinarySearchFunc(s.subjects, i, func(s *subject, i model.Instance) int { return compare(s.row.Instance, i) })
}

// find returns the subject, or nil.
func (s *State) find(i model.Instance) *subject {
	if n, ok := s.place(i); ok {
		return s.subjects[n]
	}
	return nil
}

// add returns the subject, new if need be; nil if there are too many.
func (t *turn) add(i model.Instance) *subject {
	n, ok := t.place(i)
	if ok {
		return t.subjects[n]
	}
	if len(t.subjects) >= maxSubjects {
		return nil
	}
	s := &subject{
		row: registry.Row{Instance: i}, moved: t.now, redis: unreachable, gossip: unknown, rule: unjudged, since: t.now,
	}
	t.subjects = slices.Insert(t.subjects, n, s)
	return s
}

// onListing compares with what was listed before.
func (t *turn) onListing(l *registry.Listing) {
	t.compare(l)
	rows := l.Rows
	was := t.overfull
	if t.overfull = len(rows) > registry.MaxInstances; t.overfull {
		rows = rows[:registry.MaxInstances]
	}
	for _, s := range t.subjects {
		s.listed, s.beating = false, false
	}
	for i := range rows {
		t.onRow(&rows[i])
	}
	if t.overfull && !was {
		t.counts.alarms[crowded]++
	}
	t.subjects = slices.DeleteFunc(t.subjects, func(s *subject) bool { return !s.listed && !s.claimed && s.trace == nil })
	self := t.find(t.stood.Instance)
	t.selfBeats = self != nil && self.beating && same(t.stood.Life, self.row.Boot)
	t.lease.holder = l.Holder
	if t.lease.leading && l.Holder != t.lease.token && t.lease.gained.Before(t.cycle.began) {
		t.stepDown(false)
	}
}

// compare starts observations anew where the last sample cannot be gone on from.
func (t *turn) compare(l *registry.Listing) {
	was := t.sample
	t.sample = sample{at: t.now, server: l.Now, marker: l.Marker, origin: l.Server}
	if was.at.IsZero() {
		if l.Marker == "" {
			t.startGrace()
		}
		return
	}
	passed := t.now.Sub(was.at)
	switch drift := time.Duration(l.Now-was.server)*time.Millisecond - passed; {
	case l.Marker != was.marker || l.Server != was.origin:
		// Data may be lost, and with it the lease.
		t.startGrace()
		if t.lease.leading {
			t.stepDown(true)
		}
	case passed > t.cfg.gap():
		t.startGrace()
		t.yield()
	case drift > t.cfg.Heartbeat || drift < -t.cfg.Heartbeat:
		t.stepped = t.now
		t.anew()
		t.yield()
	}
}

// startGrace starts G, and every observation anew.
func (t *turn) startGrace() {
	t.grace = t.now.Add(t.cfg.Grace)
	t.anew()
}

// anew starts every observation anew.
func (t *turn) anew() {
	t.sweep, t.job, t.claims = nil, nil, nil
	t.swept = time.Time{}
	t.forget()
	for _, s := range t.subjects {
		s.moved = t.now
	}
}

func (t *turn) onRow(r *registry.Row) {
	if r.Name == "" {
		return
	}
	s := t.find(r.Instance)
	if s == nil && len(t.subjects) >= maxSubjects {
		t.makeRoom()
	}
	if s = t.add(r.Instance); s == nil {
		t.overfull = true
		return
	}
	if s.trace != nil || s.row.Seq != r.Seq || s.row.Beat != r.Beat || s.row.Boot != r.Boot {
		s.moved = t.now
	}
	s.row, s.listed, s.trace = *r, true, nil
	well := r.State == registry.Live || r.State == registry.Draining
	s.beating = well && !r.Buried && t.age(s) < t.cfg.Stale && t.cfg.classifyRedis(t.age(s), t.now.Sub(s.moved)) == fresh
}

// makeRoom lets go of what only rows name: the next sweep finds it again.
func (t *turn) makeRoom() {
	t.sweep = nil
	t.subjects = slices.DeleteFunc(t.subjects, func(s *subject) bool { return !s.listed && !s.claimed })
}

// age is that of the last beat, by Redis TIME.
func (t *turn) age(s *subject) time.Duration {
	return time.Duration(t.sample.server-s.row.Beat) * time.Millisecond
}

// observers are those whose word of others counts, this process among them.
func (t *turn) observers() []*subject {
	var all []*subject
	for _, s := range t.subjects {
		if s.beating {
			all = append(all, s)
		}
	}
	return all
}

// raise counts an alarm, once while the case lasts. Only who leads does.
func (t *turn) raise(s *subject, a alarm) {
	if t.lease.leading && s.alarmed&(1<<a) == 0 {
		s.alarmed |= 1 << a
		t.counts.alarms[a]++
	}
}

// unconfirmed reports whether rows have named s only after the last List was
// asked for: it may have registered meanwhile.
func (t *turn) unconfirmed(s *subject) bool {
	return !s.listed && (s.trace == nil || !s.trace.seen.Before(t.cycle.began))
}
