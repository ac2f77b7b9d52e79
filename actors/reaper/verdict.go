package reaper

import (
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// classifyRedis says what Redis shows of an instance that has a heartbeat entry.
// age is that of its last beat by Redis TIME, still how long we ourselves have
// seen no change.
//
// A beat from the future means that TIME was set back: then our own watch must
// do for the age too.
func (c *Config) classifyRedis(age, still time.Duration) redis {
	if age < 0 {
		age = still - c.watched()
	}
	if age >= c.Stale && still >= c.watched() {
		return stale
	}
	return fresh
}

// tally counts what observers other than the instance itself say of it.
type tally struct{ alive, dead, goodbye int }

func (t *tally) add(w registry.Witness) {
	switch w {
	case registry.Alive:
		t.alive++
	case registry.Dead:
		t.dead++
	case registry.Goodbye:
		t.goodbye++
	}
}

// quorum is how many of so many fresh observers must report a death:
// min(2, half, rounded up), and never none.
func quorum(observers int) int { return max(1, min(2, (observers+1)/2)) }

// classifyGossip merges what is said. gone: the registry has its goodbye;
// complete: our own gossip shows every other instance that beats.
func classifyGossip(t tally, observers int, gone, complete bool) gossip {
	switch {
	case t.alive > 0 && t.dead+t.goodbye > 0:
		return suspect
	case t.alive > 0:
		return alive
	case gone || t.goodbye > 0:
		return left
	case complete && t.dead >= quorum(observers):
		return dead
	}
	return unknown
}

// same reports whether what was seen under id is about that life: what does not
// say its boot is.
func same(seen registry.Life, boot registry.Boot) bool {
	return seen.Boot == boot || seen.Boot == "" || boot == ""
}

// judge finds the rule for every subject. A rule, and the time since when it has
// applied, are kept while the case stays the same.
func (t *turn) judge() {
	t.latest = t.latestEpochs()
	observers := t.observers()
	missing := t.missing()
	t.complete = t.view.On && len(missing) == 0
	tallies := t.count(observers)
	for i, s := range t.subjects {
		f := facts{
			redis: t.redisOf(s), self: s.row.Instance == t.stood.Instance, later: t.latest[s.row.Name] > s.row.Epoch,
			buried: s.row.Buried, reaping: s.row.State == registry.Reaping, noGossip: !t.view.On,
		}
		others := len(observers)
		if s.beating {
			others--
		}
		gone := s.row.State == registry.Gone
		if t.view.On {
			rest := t.complete || len(missing) == 1 && missing[0] == s
			f.gossip = classifyGossip(tallies[i], others, gone, rest)
		} else if f.gossip = unknown; gone {
			f.gossip = left
		}
		f.newcomer = t.newcomer(s)
		t.settle(s, f)
	}
}

// settle gives a subject its case.
func (t *turn) settle(s *subject, f facts) {
	r := decide(f)
	if s.rule != r {
		s.rule, s.since, s.alarmed = r, t.now, 0
	}
	s.redis, s.gossip = f.redis, f.gossip
	silent := (f.redis == stale || f.redis == absent) && f.gossip != alive && f.gossip != suspect
	switch {
	case !silent:
		s.silent, s.mourned, s.failing, s.failed = time.Time{}, time.Time{}, time.Time{}, time.Time{}
	case s.silent.IsZero():
		s.silent = t.now
	}
	if silent && f.gossip == dead && s.mourned.IsZero() {
		s.mourned = t.now
	}
	if r.Alarm != noAlarm && !t.unconfirmed(s) && t.now.Sub(s.since) >= r.Lasts*t.cfg.Heartbeat {
		t.raise(s, r.Alarm)
	}
}

func (t *turn) redisOf(s *subject) redis {
	switch {
	case t.now.Before(t.grace):
		return unreachable
	case !s.listed:
		return absent
	}
	return t.cfg.classifyRedis(t.age(s), t.now.Sub(s.moved))
}

// latestEpochs is the registry's epoch of each name.
func (t *turn) latestEpochs() map[string]uint64 {
	latest := make(map[string]uint64, len(t.subjects))
	for _, s := range t.subjects {
		epoch := s.row.Latest
		if s.row.State != registry.Absent {
			epoch = max(epoch, s.row.Epoch)
		}
		latest[s.row.Name] = max(latest[s.row.Name], epoch)
	}
	return latest
}

// newcomer reports whether gossip, and nothing else, has shown a later life of
// the name for less than a heartbeat. It also finds two processes of one name.
func (t *turn) newcomer(s *subject) bool {
	later, earlier := false, false
	for _, seen := range t.rivals[s.row.Name] {
		switch {
		case seen.Epoch > s.row.Epoch || seen.Epoch == s.row.Epoch && !same(seen, s.row.Boot):
			later = true
		case seen.Epoch < s.row.Epoch:
			earlier = true
		}
	}
	if !earlier {
		s.rivalled = time.Time{}
	} else if s.rivalled.IsZero() {
		s.rivalled = t.now
	} else if s.listed && t.now.Sub(s.rivalled) >= soon*t.cfg.Heartbeat {
		t.raise(s, duplicate)
	}
	if !later {
		s.followed = time.Time{}
		return false
	}
	if s.followed.IsZero() {
		s.followed = t.now
	}
	return t.now.Sub(s.followed) < t.cfg.Heartbeat
}

// ripe reports whether the verdict on s has stood as long as its rule says, and
// the probes agree.
func (t *turn) ripe(s *subject) bool {
	r := s.rule
	if r.Do != claim || s.claimed {
		return false
	}
	span := t.cfg.span(r.After)
	switch {
	case !s.listed:
		if r.Reason != bySuperseded && !s.trace.stood(span, r.After == atOnce) {
			return false
		}
	case r.After == outlast:
		if t.now.Sub(s.silent) < span {
			return false
		}
	case r.After == confirm:
		// Two looks, not all between them: our view is in pieces as long as nodes come
		// and go, and whoever was seen alive is mourned anew.
		if s.mourned.IsZero() || t.now.Sub(s.mourned) < span {
			return false
		}
	case t.now.Sub(s.since) < span:
		return false
	}
	return !r.Probe || t.silentOnProbe(s, r.After == outlast)
}

// silentOnProbe reports whether a probe failed just now and, if through, none was
// answered for U. Whoever has no address cannot answer.
func (t *turn) silentOnProbe(s *subject, through bool) bool {
	if s.row.Addresses.Public == "" {
		return true
	}
	if s.failing.IsZero() || t.now.Sub(s.failed) > 2*t.cfg.Heartbeat {
		return false
	}
	return !through || t.now.Sub(s.failing) >= t.cfg.Unknown
}
