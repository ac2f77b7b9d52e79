package node

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/store/sqlite"
)

// pingEvery is how long an answer of the database counts.
const (
	pingEvery   = time.Second
	pingTimeout = 2 * time.Second
)

// phase is where a node stands in its life.
type phase int32

const (
	starting phase = iota
	serving
	draining
)

// readiness implements ports.Readiness. It answers from the last ping of the database
// and never waits for one. A call that finds the last ping too old starts the next; only
// one runs at a time.
type readiness struct {
	phase atomic.Int32
	ping  func(context.Context) error
	now   func() time.Time
	// fenced reports that Redis has not heard this node for too long; nil = there is
	// no Redis, or the node is in a cluster, where a Redis outage must not remove every
	// node from the load balancer.
	fenced func() bool
	// joining reports that a cluster node has not registered yet, so that other nodes
	// cannot see its users; nil = a single node.
	joining func() bool

	mu      sync.Mutex
	asked   time.Time
	pinging bool
	down    string // why the store cannot be used, or ""
	wg      sync.WaitGroup
}

func (r *readiness) set(p phase) {
	r.mu.Lock() // so that no ping begins once set has returned
	defer r.mu.Unlock()
	r.phase.Store(int32(p))
}

// NotReady says why the node should get no new clients, or "".
func (r *readiness) NotReady() string {
	switch phase(r.phase.Load()) {
	case starting:
		return "starting"
	case draining:
		return "draining"
	}
	if r.joining != nil && r.joining() {
		return "starting"
	}
	if why := r.storeDown(); why != "" { // first: a fenced node still takes users
		return why
	}
	if r.fenced != nil && r.fenced() {
		return ports.Fenced
	}
	return ""
}

func (r *readiness) storeDown() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	if phase(r.phase.Load()) == serving && !r.pinging && now.Sub(r.asked) >= pingEvery {
		r.asked, r.pinging = now, true
		r.wg.Go(r.look)
	}
	return r.down
}

func (r *readiness) look() {
	ctx, cancel := context.WithTimeout(context.Background(), pingTimeout)
	defer cancel()
	err := r.ping(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pinging = false
	switch {
	case err == nil:
		r.down = ""
	case errors.Is(err, sqlite.ErrNoWrites):
		r.down = ports.StoreFull
	default:
		r.down = "store_down"
	}
}

// wait waits for a running ping. Set another phase than serving first, so that no new
// one starts.
func (r *readiness) wait() { r.wg.Wait() }
