// Package status reports a node's readiness and describes its cluster to the operator.
package status

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/domain/privilege"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	pingEvery   = time.Second
	pingTimeout = 2 * time.Second
	// While the database is down, callers get pings sooner, but at least pingGap apart. A
	// caller waits at most recheckTimeout for one.
	pingGap        = 50 * time.Millisecond
	recheckTimeout = 500 * time.Millisecond
)

const storeDown = "store_down"

// phase is where a node stands in its life.
type phase int32

const (
	starting phase = iota
	Serving
	Draining
)

// Readiness implements ports.Readiness. While the node serves, one goroutine pings the
// database and examines the node's work, so the answer does not depend on how often anyone asks.
type Readiness struct {
	phase atomic.Int32
	Ping  func(context.Context) error
	Work  Work
	// Choices affects health, but not readiness.
	Choices Choices
	// SteppedDown reports that the node has passed its users on; nil = a single node.
	SteppedDown func() bool
	// Unfit reports that the node refuses some logins that others may accept; nil = a single node.
	Unfit func() bool
	// Fenced reports that Redis has not heard this node for too long; nil = there is
	// no Redis, or the node is in a cluster, where a Redis outage must not remove every
	// node from the load balancer.
	Fenced func() bool
	// Joining reports that a cluster node has not registered or met the others yet, so that they
	// could not see its users; nil = a single node.
	Joining func() bool
	// WhyJoining says what holds that up and what to do, or returns ""; nil = a single node.
	WhyJoining func() string

	stop    context.CancelFunc // ends the pings; nil before the node serves
	recheck chan struct{}      // asks for an early ping
	wg      sync.WaitGroup

	mu       sync.Mutex
	down     string        // why the store cannot be used, or ""
	alone    bool          // another node reaches the store, and this one does not
	nextPing chan struct{} // closed when a ping that has not begun yet has ended
	evidence [len(faults)]evidence
	problems []func() string
}

// Set enters a phase. A node enters serving once.
func (r *Readiness) Set(p phase) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p == Serving {
		var ctx context.Context
		ctx, r.stop = context.WithCancel(context.Background())
		r.recheck, r.nextPing = make(chan struct{}, 1), make(chan struct{})
		r.wg.Go(func() { r.watch(ctx) })
	} else if r.stop != nil {
		r.stop()
	}
	r.phase.Store(int32(p))
}

// NotReady says why the node should get no new clients, or "".
func (r *Readiness) NotReady() string { return r.notReady(true) }

// NotReadyApartFromOutage is NotReady for a load balancer that would close the sockets of unready
// nodes. It ignores a database that no node is known to reach, and calls no other node.
func (r *Readiness) NotReadyApartFromOutage() string {
	r.mu.Lock()
	outage := r.down != "" && !r.alone
	r.mu.Unlock()
	if !outage {
		return r.NotReady()
	}
	if why := r.stage(); why != "" {
		return why
	}
	// The other faults depend on the database, and may have been the first sign of the outage.
	if r.reported() == paused {
		return paused
	}
	if r.Fenced != nil && r.Fenced() {
		return ports.Fenced
	}
	return ""
}

// RefusesLogins implements ports.DetailedReadiness.
func (r *Readiness) RefusesLogins() bool { return r.Unfit != nil && r.Unfit() }

// SetAloneWithoutStore implements routing.Health.
func (r *Readiness) SetAloneWithoutStore(alone bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.alone = alone
}

// Admission is the readiness that decides about sockets. A node with a fault admits clients until
// it steps down, since they have nowhere better to go, unless it would refuse their tokens.
type Admission struct{ Of *Readiness }

// NotReady implements ports.Readiness.
func (a Admission) NotReady() string { return a.Of.notReady(false) }

// stage returns "starting", "draining" or "".
func (r *Readiness) stage() string {
	switch p := phase(r.phase.Load()); {
	case p == Draining:
		return "draining"
	case p == starting, r.Joining != nil && r.Joining():
		return "starting"
	}
	return ""
}

// whyStarting is the predicate of a problem if the start is held up, or "".
func (r *Readiness) whyStarting() string {
	if r.WhyJoining == nil {
		return ""
	}
	if why := r.WhyJoining(); why != "" {
		return "is starting, and " + why
	}
	return ""
}

func (r *Readiness) notReady(probe bool) string {
	if why := r.stage(); why != "" {
		return why
	}
	if why := r.currentStoreState(); why != "" { // first: a fenced node still takes users
		return why
	}
	if why := r.reported(); why != "" && (probe || outvoted(why) || r.SteppedDown != nil && r.SteppedDown()) {
		return why
	}
	if r.Fenced != nil && r.Fenced() {
		return ports.Fenced
	}
	return ""
}

// currentStoreState confirms an outage with a new ping, so that no client is refused by a
// database that has just returned.
func (r *Readiness) currentStoreState() string {
	down, pinged := r.storeState()
	if down != storeDown {
		return down
	}
	select {
	case r.recheck <- struct{}{}:
	default:
	}
	select {
	case <-pinged:
	case <-time.After(recheckTimeout):
	}
	down, _ = r.storeState()
	return down
}

// StoreUp reports whether the database answered the last ping.
func (r *Readiness) StoreUp() bool {
	down, _ := r.storeState()
	return down != storeDown
}

func (r *Readiness) storeState() (down string, nextPing <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.down, r.nextPing
}

func (r *Readiness) watch(ctx context.Context) {
	for ctx.Err() == nil {
		r.check(ctx)
		checked := time.Now()
		select {
		case <-time.After(task.UntilTick(pingEvery)):
		case <-r.recheck:
			task.Pause(ctx, pingGap-time.Since(checked))
		case <-ctx.Done():
		}
	}
}

func (r *Readiness) check(ctx context.Context) {
	r.mu.Lock()
	done := r.nextPing
	r.nextPing = make(chan struct{})
	r.mu.Unlock()
	defer close(done)

	within, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	err := r.Ping(within)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case ctx.Err() != nil: // the node is stopping
	case err == nil:
		r.down = ""
		r.Work.denied.Store(nil)
	case errors.Is(err, privilege.ErrMissing): // most calls may still work
		r.down = ""
		r.Work.denied.Store(&err)
	case errors.Is(err, sqlite.ErrNoWrites):
		r.down = ports.StoreFull
	default:
		r.down = storeDown
	}
	if r.down == "" {
		r.alone = false
	} else {
		r.Choices.forget() // the outage explains them
	}
	r.examine()
}

// Gauge exports the result of the last ping.
func (r *Readiness) Gauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_store_up", Help: "1 if the database answered the last ping and accepts writes.",
	}, func() float64 {
		if down, _ := r.storeState(); down != "" {
			return 0
		}
		return 1
	})
}

// Wait waits for the pings to end. Set another phase than serving first.
func (r *Readiness) Wait() { r.wg.Wait() }
