package status

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
)

// Faults of a node whose database answers pings.
const (
	changesDelayed = "changes_delayed"
	paused         = "paused"
	historyStalled = "history_stalled"
	clockSkewed    = "clock_skewed"
	authDiffers    = "auth_differs"
)

const (
	maxChangeLag = 3 * time.Second
	// maxStall limits the time without a commit. It ignores the length of the queue, which grows on a busy node.
	maxStall = 5 * time.Second
	// recoverWithin covers the timeouts and retries by which nodes differ at the end of a common fault.
	recoverWithin = 20 * time.Second
)

// faults lists the worst first.
var faults = [...]struct {
	name    string
	checks  int // see evidence
	symptom func(*Work) bool
	advice  string
}{
	{ports.PrivilegeMissing, 3, func(w *Work) bool { return w.denied.Load() != nil }, "its database role lacks a privilege; see its log"},
	{
		changesDelayed, 5, func(w *Work) bool { lag, _ := w.Changes.Lag(); return lag > maxChangeLag },
		"account changes, such as blocks and SOS calls, reach it late or not at all; see its log, and check its route to the database, including the MTU",
	},
	{
		paused, 6, func(w *Work) bool { return !w.Fence.Trusted(0) },
		"its process is paused again and again, so it refuses most calls; check for CPU limits and swapping, or raise node.max_pause",
	},
	{
		historyStalled, 10, func(w *Work) bool { return w.History.stall() > maxStall },
		"fixes cannot be written to history, so it acknowledges none; see its log, and check the history server, its synchronous standby, and the route and password to it",
	},
	{
		clockSkewed, 1, func(w *Work) bool { return w.Tokens != nil && w.Tokens.Skewed() },
		"its clock differs from that of most nodes by over a minute, so it refuses valid tokens; run NTP",
	},
	{
		authDiffers, 1, func(w *Work) bool { return w.Tokens != nil && w.Tokens.Mismatch() != "" },
		"it refuses tokens that most nodes accept, because of its %s; use the same value on all nodes",
	},
}

// outvoted reports whether a fault is found by a comparison, which has shown that most nodes are free of it.
func outvoted(fault string) bool { return fault == clockSkewed || fault == authDiffers }

// Tokens is what a node knows of its ability to verify tokens.
type Tokens interface {
	// Mismatch names the setting because of which it refuses tokens that most nodes accept, or returns "".
	Mismatch() string
	// Skewed reports whether its clock has that effect.
	Skewed() bool
	// RefusesNewUsers reports whether it lacks auth.auto_create, which most nodes have.
	RefusesNewUsers() bool
	// Findings returns the problems and warnings that do not affect readiness.
	Findings() []ports.Finding
}

// Work is what shows whether a node does its job.
type Work struct {
	Changes interface {
		Lag() (lag time.Duration, failing bool)
	}
	Fence   *fence.Fence
	History History
	Tokens  Tokens // nil = not examined

	denied atomic.Pointer[error] // the missing privileges that the last ping reported; nil = none
}

// evidence counts checks with a symptom against those without. A fault begins when the score
// reaches its limit, and ends at 0. Unlike time, checks do not add up while the process is starved.
type evidence struct {
	score  int
	raised bool
	seen   time.Time // the last symptom
}

func (e *evidence) note(symptom bool, limit int) {
	if symptom {
		e.score, e.seen = min(e.score+1, limit), time.Now()
	} else {
		e.score = max(e.score-1, 0)
	}
	e.raised = e.score == limit || e.raised && e.score > 0
}

// examine notes the symptoms. r.mu is held.
func (r *Readiness) examine() {
	for i, f := range faults {
		if symptom := f.symptom(&r.Work); r.down == "" {
			r.evidence[i].note(symptom, f.checks)
		} else if symptom { // the outage explains it
			r.evidence[i].seen = time.Now()
		}
	}
}

// worst returns the index of the worst fault, or -1.
func (r *Readiness) worst() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.IndexFunc(r.evidence[:], func(e evidence) bool { return e.raised })
}

// Fault returns the worst fault that pings do not show, or "".
func (r *Readiness) Fault() string {
	if i := r.worst(); i >= 0 {
		return faults[i].name
	}
	return ""
}

// RefusesNewUsers implements routing.Health.
func (r *Readiness) RefusesNewUsers() bool {
	return r.Work.Tokens != nil && r.Work.Tokens.RefusesNewUsers()
}

// Problem says what keeps the node from working and what to do, or returns "". It includes
// the faults that leave a node ready because all nodes have them.
func (r *Readiness) Problem() string {
	if down, _ := r.storeState(); down != "" {
		return "its database is unreachable, read-only or full; see its log, and do not restart it during an outage"
	}
	if denied := r.Work.denied.Load(); denied != nil {
		return (*denied).Error()
	}
	switch i := r.worst(); {
	case i >= 0 && faults[i].name == authDiffers:
		return fmt.Sprintf(faults[i].advice, cmp.Or(r.Work.Tokens.Mismatch(), "settings"))
	case i >= 0:
		return faults[i].advice
	}
	r.mu.Lock()
	problems := r.problems
	r.mu.Unlock()
	for _, problem := range problems {
		if text := problem(); text != "" {
			return text
		}
	}
	return ""
}

// AddProblem makes Problem report the failures of a service, which do not affect readiness.
func (r *Readiness) AddProblem(problem func() string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.problems = append(r.problems, problem)
}

// reported returns the fault that makes the node unready. In a cluster, a fault that all nodes
// share must not remove them all from the load balancer, unless they may fail to honor choices.
func (r *Readiness) reported() string {
	fault := r.Fault()
	if fault == "" || fault == ports.PrivilegeMissing || r.SteppedDown == nil || r.SteppedDown() {
		return fault
	}
	if outvoted(fault) {
		return fault
	}
	if _, failing := r.Work.Changes.Lag(); failing && fault == changesDelayed {
		return fault
	}
	return ""
}

// Spared returns nil if this node has not had another node's fault of late, and has no worse one.
// proven is false if it has only reached the history server, and has had nothing to write.
func (r *Readiness) Spared(ctx context.Context, fault string) (proven bool, err error) {
	r.mu.Lock()
	down, all := r.down, r.evidence
	r.mu.Unlock()
	for i, f := range faults {
		switch {
		case down != "", all[i].raised, f.name == fault && time.Since(all[i].seen) < recoverWithin:
			return false, errors.New("the node has a fault too")
		case f.name != fault:
		case fault == historyStalled && !r.Work.History.committedWithin(maxStall):
			return false, r.Work.History.probe(ctx)
		default:
			return true, nil
		}
	}
	return false, errors.New("unknown fault")
}

// Persists reports whether this node still has a fault from which another was spared just now.
// If that node has only probed history, this one must fail the same probe.
func (r *Readiness) Persists(ctx context.Context, fault string, proven bool) bool {
	i := r.worst()
	if i < 0 || faults[i].name != fault {
		return false
	}
	// Pauses are not a lasting state, and have no common end.
	return fault == paused || faults[i].symptom(&r.Work) && (proven || r.Work.History.probe(ctx) != nil)
}

// History observes the commits of a store.Writer.
type History struct {
	to        store.Appender
	trying    atomic.Pointer[time.Time] // the first attempt of the current commit; nil = none
	committed atomic.Pointer[time.Time]
}

// Observe returns the Appender through which the writer must reach to.
func (h *History) Observe(to store.Appender) store.Appender {
	h.to = to
	return h
}

// Append implements store.Appender.
func (h *History) Append(ctx context.Context, batches []*model.Batch) error {
	h.trying.CompareAndSwap(nil, new(time.Now()))
	err := h.to.Append(ctx, batches)
	if err == nil {
		h.trying.Store(nil)
		h.committed.Store(new(time.Now()))
	}
	return err
}

func (h *History) probe(ctx context.Context) error { return h.to.Append(ctx, nil) }

func (h *History) stall() time.Duration {
	if since := h.trying.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

func (h *History) committedWithin(d time.Duration) bool {
	at := h.committed.Load()
	return at != nil && time.Since(*at) < d
}
