package reaper

import (
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// step is where a cycle is.
type step uint8

const (
	idle step = iota
	listing
	looking
	publishing
	leasing
	voting
)

// cycle is one look at everything.
type cycle struct {
	number uint64
	step   step
	due    time.Time // when the next may begin
	began  time.Time // also when the List was asked for
	failed bool
	proven bool      // all its steps are done, and nothing has failed since
	good   time.Time // when the last one ended well
}

// startCycle begins the next cycle, if no command of the last is under way still.
func (t *turn) startCycle() {
	if !t.free(slotCycle) {
		return
	}
	if !t.cycle.due.IsZero() {
		t.lag = t.now.Sub(t.cycle.due)
	}
	c := &t.cycle
	c.number++
	c.step, c.began, c.due = listing, t.now, t.now.Add(t.cfg.Heartbeat)
	c.failed, c.proven = false, false
	t.votes = nil
	t.do(slotCycle, registry.List{})
}

// endCycle is the end of it, good or not.
func (t *turn) endCycle() {
	if t.cycle.step == idle {
		return
	}
	t.cycle.step = idle
	t.counts.cycles++
	if !t.cycle.failed {
		t.cycle.good, t.cycle.proven = t.now, true
	}
}

// onCycle goes on with the cycle's next step.
func (t *turn) onCycle(o op, r registry.Reply) bool {
	switch r := r.(type) {
	case registry.Listing:
		if _, ok := o.command.(registry.List); !ok {
			return false
		}
		t.onListing(&r)
		t.cycle.step = looking
		t.do(slotCycle, registry.Look{})
	case registry.View:
		if _, ok := o.command.(registry.Look); !ok {
			return false
		}
		t.onView(r)
		t.cycle.step = publishing
		t.do(slotCycle, registry.Publish{Life: t.stood.Life, Seen: t.published(), TTL: millis(3 * t.cfg.Heartbeat)})
	case registry.Done:
		if _, ok := o.command.(registry.Publish); !ok {
			return false
		}
		return t.onPublished(r)
	case registry.Voted:
		if _, ok := o.command.(registry.Votes); !ok {
			return false
		}
		t.onVoted(r.Votes)
	default:
		return false
	}
	return true
}

// onPublished goes on to the lease, or, if our life is over, gives that up.
func (t *turn) onPublished(r registry.Done) bool {
	if r.Code != registry.OK {
		if r.Code == registry.Denied {
			t.counts.denied++
			t.stepDown(true)
		}
		return false
	}
	t.cycle.step = leasing
	t.seekLease()
	return true
}

// poll asks the others what they see, if there are others.
func (t *turn) poll() {
	t.cycle.step = voting
	var of []model.Instance
	for _, s := range t.observers() {
		if s.row.Instance != t.stood.Instance && len(of) < registry.MaxInstances {
			of = append(of, s.row.Instance)
		}
	}
	if len(of) == 0 {
		t.conclude()
		return
	}
	t.do(slotCycle, registry.Votes{Of: of})
}

func (t *turn) onVoted(votes []registry.Vote) {
	for _, v := range votes[:min(len(votes), registry.MaxInstances)] {
		v.Seen = v.Seen[:min(len(v.Seen), maxSeen)]
		t.votes = append(t.votes, v)
	}
	t.conclude()
}

// conclude judges everybody, and begins what follows. The votes are not needed
// any more then.
func (t *turn) conclude() {
	t.judge()
	t.votes = nil
	t.endCycle()
	t.yieldIfUnwell()
	if t.cycle.failed || !t.lease.leading {
		return
	}
	t.budget()
	t.weigh()
	t.approach()
}

// budget gives the purge and the sweep what they may spend until the next cycle.
func (t *turn) budget() {
	t.purgeLeft, t.sweepLeft = t.cfg.Pace, t.cfg.Pace
}
