package reaper

import (
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// gate is one of what a destructive command has to pass.
type gate uint8

const (
	leads   gate = iota // g1: the lease, with a heartbeat of trust left
	graced              // g2: not within G
	healthy             // g3: gossip's score, own lag, own beat, no step of a clock
	sighted             // g4: our gossip shows every instance that beats
	brake               // g5: not too many in W
	settled             // g6: the same candidates for W
	proven              // this cycle has had no error so far
	gates
)

var gateNames = [...]string{
	leads: "lease", graced: "grace", healthy: "health", sighted: "view", brake: "brake", settled: "stable", proven: "error",
}

// maxHealth is the worst score of memberlist with which one may judge others.
const maxHealth = 1

// mayDelete reports whether any destructive command may be begun now: the gates
// that are for all.
func (t *turn) mayDelete() bool {
	return t.open(leads) && t.open(graced) && t.open(healthy) && t.open(proven)
}

// open reports whether a gate that does not depend on a candidate is open.
func (t *turn) open(g gate) bool {
	switch g {
	case leads:
		return t.lease.leading && t.serving() && t.lease.until.Sub(t.now) >= t.cfg.Heartbeat
	case graced:
		return !t.now.Before(t.grace)
	case healthy:
		return t.view.Health <= maxHealth && t.lag <= t.cfg.Heartbeat && t.selfBeats && !t.overfull &&
			t.now.Sub(t.stepped) >= t.cfg.watched()
	case sighted:
		return t.complete
	case settled:
		return t.steady.open(t.now, t.cfg.Confirm)
	case proven:
		return t.cycle.proven
	}
	return true
}

// passes reports whether s may be claimed now; held: it is the brake that holds
// it.
func (t *turn) passes(s *subject) (ok, held bool) {
	e := s.rule.Exempt
	if !t.mayDelete() || (e&noView == 0 && !t.open(sighted)) || (e&noStable == 0 && !t.open(settled)) {
		return false, false
	}
	if e&noBrake != 0 || t.brake.room(t.now, t.cfg.Confirm, t.known()) {
		return true, false
	}
	if t.escape() {
		t.brake.escaped = t.cycle.number
		return true, false
	}
	return false, true
}

// known is how many instances there are, superseded ones left out.
func (t *turn) known() int {
	n := 0
	for _, s := range t.subjects {
		if s.listed && t.latest[s.row.Name] <= s.row.Epoch {
			n++
		}
	}
	return n
}

// escape reports whether all that the brake holds have failed every probe for U,
// and none was let go this cycle: it is not we who are cut off.
func (t *turn) escape() bool {
	if t.brake.escaped == t.cycle.number {
		return false
	}
	held := false
	for _, s := range t.subjects {
		if s.rule.Exempt&noBrake != 0 || !t.ripe(s) {
			continue
		}
		held = true
		since := s.failing
		if s.row.Addresses.Public == "" {
			since = s.silent
		}
		if since.IsZero() || t.now.Sub(since) < t.cfg.Unknown {
			return false
		}
	}
	return held
}

// limiter is the brake: when the claims of the last W were begun.
type limiter struct {
	begun   []time.Time
	on      bool   // it holds somebody
	escaped uint64 // the cycle in which one was let through
}

// limit is how many of known may be claimed within W.
func limit(known int) int { return max(1, known/3) }

// room reports whether one more may be claimed.
func (l *limiter) room(now time.Time, window time.Duration, known int) bool {
	kept := l.begun[:0]
	for _, at := range l.begun {
		if now.Sub(at) < window {
			kept = append(kept, at)
		}
	}
	l.begun = kept
	return len(l.begun) < limit(known)
}

// steadiness is g6: since when the candidates have been the same.
type steadiness struct {
	names    []registry.Life
	changed  time.Time
	unsteady time.Time // since when they have not been the same for W
	noted    time.Time // the last look
}

// note takes the candidates of now. Those that claims took out were taken out of
// names, so that they are no change.
func (s *steadiness) note(now time.Time, window time.Duration, names []registry.Life) {
	last := s.noted
	s.noted = now
	same := len(names) == len(s.names)
	for i := 0; same && i < len(names); i++ {
		same = names[i] == s.names[i]
	}
	if same {
		return
	}
	if s.changed.IsZero() || last.Sub(s.changed) >= window { // it has been open
		s.unsteady = now
	}
	s.names, s.changed = names, now
}

// open reports whether there are none, or they have been the same for W, or
// different for 3W.
func (s *steadiness) open(now time.Time, window time.Duration) bool {
	return len(s.names) == 0 || now.Sub(s.changed) >= window || now.Sub(s.unsteady) >= 3*window
}

// forget takes out one that was claimed.
func (s *steadiness) forget(life registry.Life) {
	kept := make([]registry.Life, 0, len(s.names))
	for _, l := range s.names {
		if l != life {
			kept = append(kept, l)
		}
	}
	s.names = kept
}

// weigh notes the candidates of this cycle, and claims what may be claimed.
func (t *turn) weigh() {
	var candidates []registry.Life
	t.claims = t.claims[:0]
	for _, first := range [...]bool{true, false} {
		for _, s := range t.subjects {
			if s.rule.Do != claim || s.claimed || first != (s.rule.Exempt&noStable != 0) {
				continue
			}
			if !first {
				candidates = append(candidates, s.life())
			}
			if t.ripe(s) && !t.unconfirmed(s) {
				t.claims = append(t.claims, s.row.Instance)
			}
		}
	}
	t.steady.note(t.now, t.cfg.Confirm, candidates)
	t.held = 0
}

// nextClaim begins the next claim that the gates let through, one at a time.
func (t *turn) nextClaim() {
	for len(t.claims) > 0 && t.mayDelete() && t.free(slotClaim) {
		s := t.find(t.claims[0])
		t.claims = t.claims[1:]
		if s == nil || s.rule.Do != claim || !t.ripe(s) {
			continue
		}
		ok, held := t.passes(s)
		if held {
			t.held++
		}
		if !ok {
			continue
		}
		if s.rule.Exempt&noBrake == 0 {
			t.brake.begun = append(t.brake.begun, t.now)
		}
		t.do(slotClaim, expected(t.lease.token, &s.row, s.rule.Reason == bySuperseded))
	}
	if len(t.claims) == 0 && t.free(slotClaim) {
		t.brake.hold(t.held > 0, &t.counts)
	}
}

// hold notes whether the brake holds anything, and raises the alarm once.
func (l *limiter) hold(on bool, counts *counts) {
	if on && !l.on {
		counts.alarms[braked]++
	}
	l.on = on
}
