package reaper

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// job is the purge of one claimed instance. Nothing in it need be kept: it begins
// anew from what is in Redis.
type job struct {
	instance model.Instance
	step     purgeStep
	cursor   registry.Cursor
	items    []registry.Item // to be reaped next
	more     bool            // this pass over an index had items
	moved    bool            // and some went

	rooms, peers int // reaped so far
}

type purgeStep uint8

const (
	rows  purgeStep = iota // that a sweep has found
	peers                  // of the index, until it is empty
	rooms                  // the same
	finish
)

var purgeNames = [...]string{rows: "rows", peers: "peers", rooms: "rooms", finish: "finish"}

// maxIdle is how many cycles in vain end a purge, or a sweep: a tombstone is lost,
// say. The verdict is then found anew.
const maxIdle = 3

// onClaimed takes the outcome of a claim.
func (t *turn) onClaimed(o op, r registry.Reply) bool {
	d, ok := r.(registry.Done)
	if !ok {
		return false
	}
	c := o.command.(registry.Claim)
	if c.Token != t.lease.token {
		return true
	}
	if !t.coded(d.Code) {
		return true
	}
	s := t.find(c.Instance)
	if s == nil {
		return true
	}
	if d.Code != registry.OK {
		// It is not as it was: every wait starts anew.
		s.since, s.silent, s.moved, s.mourned = t.now, t.now, t.now, time.Time{}
		if s.trace != nil {
			s.trace.restart()
		}
		return true
	}
	t.steady.forget(s.life())
	t.counts.claims++
	t.take(s, s.rule.Reason)
	if c.Superseded {
		s.reason = bySuperseded
	}
	t.counts.reaps[s.reason]++
	return true
}

// take puts a claimed instance among those to be purged.
func (t *turn) take(s *subject, why reason) {
	s.claimed, s.reason = true, why
}

// adopt takes over the purge of those whose verdict was durable before.
func (t *turn) adopt() {
	for _, s := range t.subjects {
		if s.rule.Do == resume && !s.claimed && !t.unconfirmed(s) {
			t.take(s, s.rule.Reason)
			if s.listed {
				t.counts.reaps[s.reason]++
			}
		}
	}
}

// purge begins the next command of the purge. One instance is purged at a time,
// superseded ones first.
func (t *turn) purge() {
	if !t.free(slotPurge) || t.purgeLeft <= 0 || !t.mayDelete() {
		return
	}
	t.adopt()
	s := t.nextJob()
	if s == nil {
		t.job = nil
		return
	}
	if t.job == nil || t.job.instance != s.row.Instance {
		t.job = &job{instance: s.row.Instance}
		if s.trace != nil {
			// Peers first: a room with peers would stay.
			t.job.items, s.trace.items = s.trace.items, nil
			slices.SortStableFunc(t.job.items, func(a, b registry.Item) int { return rank(a) - rank(b) })
		}
	}
	t.purgeLeft--
	t.do(slotPurge, t.job.next(t.lease.token))
}

func rank(i registry.Item) int {
	if i.Peer == "" {
		return 1
	}
	return 0
}

// nextJob is who is to be purged now: superseded ones before others, those that
// get on before those that do not, and else whoever is being purged.
func (t *turn) nextJob() *subject {
	var best *subject
	better := func(a, b *subject) bool {
		if (a.reason == bySuperseded) != (b.reason == bySuperseded) {
			return a.reason == bySuperseded
		}
		if a.idle != b.idle {
			return a.idle < b.idle
		}
		return t.job != nil && a.row.Instance == t.job.instance
	}
	for _, s := range t.subjects {
		if !s.claimed || s.parked == t.cycle.number || s.row.Instance == t.stood.Instance {
			continue
		}
		if best == nil || better(s, best) {
			best = s
		}
	}
	return best
}

// next is the command that comes next.
func (j *job) next(token registry.Token) registry.Command {
	if len(j.items) > 0 {
		n := min(len(j.items), registry.MaxPage)
		return registry.Reap{Token: token, Instance: j.instance, Items: j.items[:n:n]}
	}
	switch j.step {
	case rows:
		j.step = peers
	case peers, rooms, finish:
	}
	if j.step == finish {
		return registry.Finish{Token: token, Instance: j.instance}
	}
	return registry.ScanIndex{Instance: j.instance, Peers: j.step == peers, From: j.cursor}
}

// onPurged takes the answer to it.
func (t *turn) onPurged(o op, r registry.Reply) bool {
	j := t.job
	switch c := o.command.(type) {
	case registry.ScanIndex:
		page, ok := r.(registry.Page)
		if ok && j != nil && j.instance == c.Instance && len(j.items) == 0 {
			t.onIndexPage(j, &page)
		}
		return ok
	case registry.Reap:
		codes, ok := r.(registry.Codes)
		if ok {
			t.onReaped(&c, codes.Codes)
		}
		return ok
	case registry.Finish:
		d, ok := r.(registry.Done)
		if ok && c.Token == t.lease.token {
			t.onFinished(c.Instance, d.Code)
		}
		return ok
	}
	return false
}

func (t *turn) onIndexPage(j *job, page *registry.Page) {
	for _, it := range page.Items {
		if (it.Peer != "") == (j.step == peers) && len(j.items) < maxItems {
			j.items = append(j.items, it.Item)
		}
	}
	j.more = j.more || len(j.items) > 0
	j.cursor = page.Next
	if j.cursor == "" && len(j.items) == 0 {
		t.endPass(j)
	}
}

// onReaped counts what went. What was not carried out stays in its index, and
// comes again with the next pass.
func (t *turn) onReaped(c *registry.Reap, codes []registry.Code) {
	if c.Token != t.lease.token {
		return
	}
	j := t.job
	if j == nil || j.instance != c.Instance {
		j = &job{}
	}
	j.items = j.items[min(len(c.Items), len(j.items)):]
	orphans := j.step == rows
	for n, code := range codes {
		if n >= len(c.Items) || !t.coded(code) {
			return
		}
		if code == registry.OK || code == registry.Missing || code == registry.Busy {
			j.moved = true
			if s := t.find(c.Instance); s != nil {
				s.idle = 0
			}
		}
		if code != registry.OK {
			continue
		}
		if orphans {
			t.counts.orphans++
		}
		if c.Items[n].Peer == "" {
			t.counts.rooms++
			j.rooms++
		} else {
			t.counts.peers++
			j.peers++
		}
	}
	if len(j.items) == 0 && j.step != rows && j.cursor == "" {
		t.endPass(j)
	}
}

// endPass is the end of a pass over an index: another one follows until one is
// empty.
func (t *turn) endPass(j *job) {
	switch {
	case !j.more:
		j.step++
	case j.moved:
	default:
		t.park(j)
	}
	j.more, j.moved = false, false
}

// park ends a job for this cycle, and each maxIdle cycles for good.
func (t *turn) park(j *job) {
	s := t.find(j.instance)
	if s == nil {
		t.job = nil
		return
	}
	s.parked = t.cycle.number
	if s.idle++; s.idle%maxIdle == 0 {
		t.counts.alarms[stuck]++
		t.release(s)
	}
}

func (t *turn) onFinished(i model.Instance, code registry.Code) {
	if !t.coded(code) {
		return
	}
	s, j := t.find(i), t.job
	if s == nil {
		return
	}
	switch code {
	case registry.OK, registry.Missing:
		t.counts.finished++
		t.purged = Purged{Instance: i, At: t.wall, Reason: reasonNames[s.reason]}
		if j != nil && j.instance == i {
			t.purged.Rooms, t.purged.Peers = j.rooms, j.peers
		}
		if n, ok := t.place(i); ok {
			t.subjects = slices.Delete(t.subjects, n, n+1)
		}
		t.job = nil
	case registry.Busy:
		if j != nil && j.instance == i {
			j.step, j.cursor = peers, ""
			t.park(j)
		}
	default: // it is not claimed, or not any more
		t.release(s)
	}
}

// release takes an instance out of those to be purged. Its waits start anew.
func (t *turn) release(s *subject) {
	s.claimed = false
	s.since, s.silent, s.mourned = t.now, t.now, time.Time{}
	t.job = nil
}
