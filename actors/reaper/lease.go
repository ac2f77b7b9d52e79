package reaper

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// lease is what this process knows of who leads.
type lease struct {
	token   registry.Token // of the term, or of the acquisition that is tried
	leading bool
	term    uint64
	until   time.Time // the lease may be relied on
	renewed time.Time // when the attempt that was acknowledged last was begun
	gained  time.Time
	holder  registry.Token // as listed
	owed    registry.Token // a token that may hold the lease, and is to be given back…
	since   time.Time      // …since then
	tried   time.Time      // when that was last tried, at the end
	well    time.Time      // when we last were well enough to judge, or gained it
	shy     int            // in how many more cycles it is left to others
}

// seekLease keeps the lease or tries to get it. Who leads goes on at once: a
// renewal may come back while the cycle runs.
func (t *turn) seekLease() {
	l := &t.lease
	if l.owed != "" && t.now.Sub(l.since) > t.cfg.Lease {
		l.owed = "" // it has lapsed
	}
	switch {
	case !t.free(slotLease):
		if l.leading {
			t.poll()
		} else {
			t.endCycle()
		}
	case l.leading:
		if t.now.Sub(l.renewed) >= t.cfg.Renew {
			t.do(slotLease, registry.Renew{Token: l.token})
		}
		t.poll()
	case l.owed != "":
		t.do(slotLease, registry.Resign{Token: l.owed})
	case l.shy > 0:
		l.shy--
		t.judge()
		t.endCycle()
	default:
		if l.token == "" {
			l.token = registry.Token(fmt.Sprintf("%s:%016x", t.stood.Instance, t.rand.Uint64()))
		}
		t.do(slotLease, registry.Acquire{Life: t.stood.Life, Token: l.token})
	}
}

// onLease takes the answer.
func (t *turn) onLease(o op, r registry.Reply) bool {
	d, ok := r.(registry.Done)
	if !ok {
		return false
	}
	switch c := o.command.(type) {
	case registry.Acquire:
		t.onAcquired(o, c, d)
	case registry.Renew:
		t.onRenewed(o, c, d)
	case registry.Resign:
		if t.lease.owed == c.Token {
			t.lease.owed = ""
		}
		if t.cycle.step != leasing {
			break
		}
		if !t.serving() || t.asks != nil {
			t.endCycle()
			break
		}
		t.seekLease()
	}
	return true
}

func (t *turn) onAcquired(o op, c registry.Acquire, d registry.Done) {
	l := &t.lease
	if d.Repaired {
		t.counts.repaired++
		t.counts.alarms[leaseForever]++
	}
	switch {
	case c.Token != l.token: // we have given that up meanwhile
		if d.Code == registry.OK && l.owed == "" {
			l.owed, l.since = c.Token, t.now
		}
		t.endLeasing()
	case d.Code == registry.OK:
		l.leading, l.term, l.renewed, l.gained, l.well = true, d.Epoch, o.at, t.now, t.now
		l.until = o.at.Add(t.cfg.Trust())
		t.counts.gained++
		t.swept = time.Time{}
		t.forget()
		if was, _ := l.holder.Instance(); was.Name == t.stood.Name && was.Epoch < t.stood.Epoch && len(t.observers()) > 1 {
			// It was our former life's. Whoever ends and comes back is the last who should
			// lead: others can have it now.
			t.yield()
			t.do(slotLease, registry.Resign{Token: l.owed})
		}
		if t.distrust(); l.leading && t.cycle.step == leasing {
			t.poll()
			return
		}
		t.endLeasing()
	default:
		if d.Code == registry.Denied {
			t.counts.denied++
		}
		l.token = ""
		if d.Code == registry.Held {
			l.holder = d.Holder
			t.judge()
		} else {
			t.failCycle()
		}
		t.endLeasing()
	}
}

// endLeasing ends the cycle if it waits for the lease.
func (t *turn) endLeasing() {
	if t.cycle.step == leasing {
		t.endCycle()
	}
}

func (t *turn) onRenewed(o op, c registry.Renew, d registry.Done) {
	l := &t.lease
	if !l.leading || c.Token != l.token {
		return
	}
	if d.Code != registry.OK {
		if d.Code == registry.NotLeader {
			t.counts.notLeader++
		}
		t.stepDown(false)
		return
	}
	l.renewed, l.until = o.at, o.at.Add(t.cfg.Trust())
}

// shyness is in how many cycles whoever yields leaves the lease to others.
const shyness = 3

// yield leaves the lease to others, if there are any. Whoever leads and was away, or
// is not well, begins to watch anew each time and would never be done; others may
// have missed nothing. If none asks for the lease it is ours again.
func (t *turn) yield() {
	if t.lease.leading && len(t.observers()) > 1 {
		t.stepDown(true)
		t.lease.shy = shyness
	}
}

// yieldIfUnwell does so once we have not been well enough to judge for as long as a
// lease lasts.
func (t *turn) yieldIfUnwell() {
	if !t.lease.leading || t.open(healthy) {
		t.lease.well = t.now
	} else if t.now.Sub(t.lease.well) >= t.cfg.Lease {
		t.yield()
	}
}

// distrust steps down once the lease cannot be relied on.
func (t *turn) distrust() {
	if t.lease.leading && !t.now.Before(t.lease.until) {
		t.stepDown(true)
	}
}

// stepDown gives up leading, and an acquisition that is tried, with everything
// that goes with it. owed: the lease may be ours still, so that it is to be given
// back.
func (t *turn) stepDown(owed bool) {
	l := &t.lease
	if l.leading {
		t.counts.lost++
	}
	if owed && l.token != "" {
		l.owed, l.since = l.token, t.now
	}
	l.token, l.leading, l.term, l.until = "", false, 0, time.Time{}
	t.claims, t.job, t.sweep = nil, nil, nil
	t.brake.on = false
	t.forget()
	if t.cycle.step == voting {
		t.failCycle()
	}
}

// forget drops every observation that only a leader makes, and starts all waits
// anew.
func (t *turn) forget() {
	kept := t.subjects[:0]
	for _, s := range t.subjects {
		if !s.listed {
			continue
		}
		row, moved := s.row, s.moved
		*s = subject{
			row: row, moved: moved, listed: true, beating: s.beating,
			redis: unreachable, gossip: unknown, rule: unjudged, since: t.now,
		}
		kept = append(kept, s)
	}
	clear(t.subjects[len(kept):])
	t.subjects = kept
	t.steady = steadiness{changed: t.now, unsteady: t.now}
}
