// Package durablestore connects a node's durable actors with the database. It commits their
// operations in groups, and wakes the actors that are due; see docs/design/store.md#durable-actors.
package durablestore

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/dbclock"
	"github.com/kith-nearby/kith/internal/work/throttle"
	"github.com/kith-nearby/kith/presence"
)

// Store is what durable actors need of the database. Package sqlstore documents the methods.
type Store interface {
	ApplyDurable(ctx context.Context, ops []durable.Op, now presence.Millis) ([]*durable.Outcome, error)
	DueDurable(ctx context.Context, kinds []string, now presence.Millis) (byQueue [queues][]string, err error)
	ClaimDurable(ctx context.Context, kind string, queue int, now, until presence.Millis, limit int) ([]durable.Row, error)
}

const (
	maxQueued      = 1 << 16   // operations
	maxQueuedBytes = 256 << 20 // enough for 1,000 states of the greatest size
	maxBatch       = 256       // operations offered to one transaction; the store takes fewer if they are large

	batchTimeout = 5 * time.Second
	// maxWait bounds the time in the queue while the database commits, but too slowly.
	maxWait = 30 * time.Second
)

var (
	errFull    = fmt.Errorf("%w: too many operations of durable actors are waiting; save less often, or smaller states", store.ErrUnavailable)
	errTimeout = fmt.Errorf("%w: the operation of a durable actor timed out", store.ErrUnavailable)
	errStopped = fmt.Errorf("%w: the node is stopping", store.ErrUnavailable)
)

// Service is safe for concurrent use.
type Service struct {
	store   Store
	now     func() time.Time
	clock   *dbclock.Clock // of deadlines and claims
	log     *slog.Logger
	metrics metrics
	lines   throttle.Lines[string]

	submitted chan struct{} // the queue may have become non-empty

	mu      sync.Mutex
	queue   []*request // includes the running batch; only Run removes requests
	bytes   int
	stopped bool
}

type request struct {
	op    durable.Op
	done  func(durable.Outcome, error)
	bytes int
	since time.Time
}

// New returns a Service, which commits nothing until Run is called.
func New(s Store, now func() time.Time, log *slog.Logger, reg prometheus.Registerer) *Service {
	service := &Service{store: s, now: now, clock: dbclock.New(s, now), log: log, submitted: make(chan struct{}, 1)}
	service.metrics = newMetrics(reg, service.queued)
	return service
}

// Submit queues op, and never blocks. done is called exactly once, possibly before Submit returns,
// and must not block. After an error other than durable.ErrFenced, op may still have been committed.
// op itself is copied, but its State and Users must never change afterwards.
func (s *Service) Submit(op *durable.Op, done func(durable.Outcome, error)) {
	r := &request{op: *op, done: done, bytes: sizeOf(op), since: time.Now()}
	err := validate(op)
	if err == nil {
		err = s.enqueue(r)
	}
	if err != nil {
		s.fail([]*request{r}, err)
	}
}

func (s *Service) enqueue(r *request) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.stopped:
		return errStopped
	case len(s.queue) == maxQueued, s.bytes+r.bytes > maxQueuedBytes:
		return errFull
	}
	s.queue, s.bytes = append(s.queue, r), s.bytes+r.bytes
	select {
	case s.submitted <- struct{}{}:
	default:
	}
	return nil
}

func (s *Service) queued() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.queue)
}

// take removes at most n of the oldest requests.
func (s *Service) take(n int) []*request {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := make([]*request, min(n, len(s.queue)))
	for i := range taken {
		taken[i], s.queue[i] = s.queue[i], nil
		s.bytes -= taken[i].bytes
	}
	s.queue = s.queue[len(taken):]
	return taken
}

// overdue returns how many requests have waited too long. They are the oldest.
func (s *Service) overdue() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n < len(s.queue) && time.Since(s.queue[n].since) > maxWait {
		n++
	}
	return n
}

// nextBatch returns the oldest operations, and leaves them in the queue.
func (s *Service) nextBatch() []durable.Op {
	s.mu.Lock()
	defer s.mu.Unlock()
	ops := make([]durable.Op, min(maxBatch, len(s.queue)))
	for i := range ops {
		ops[i] = s.queue[i].op
	}
	return ops
}

// Run commits until ctx ends. It then fails the operations that are left, and all later ones.
// One transaction runs at a time, and the operations that arrive meanwhile share the next.
func (s *Service) Run(ctx context.Context) {
	for ctx.Err() == nil {
		s.fail(s.take(s.overdue()), errTimeout)
		if ops := s.nextBatch(); len(ops) > 0 {
			s.commit(ctx, ops)
			continue
		}
		select {
		case <-s.submitted:
		case <-ctx.Done():
		}
	}
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()
	s.fail(s.take(maxQueued), errStopped)
}

// commit runs one transaction, and completes its requests.
func (s *Service) commit(ctx context.Context, ops []durable.Op) {
	within, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()
	var outcomes []*durable.Outcome
	began, result := time.Now(), make(chan error, 1)
	// A commit that has begun cannot be cancelled, so the store may return long after the deadline.
	go func() {
		err := s.clock.Sync(within)
		if err == nil {
			outcomes, err = s.store.ApplyDurable(within, ops, s.millis())
		}
		result <- err
	}()
	select {
	case <-time.After(batchTimeout):
		s.failUntil(result)
	case err := <-result:
		switch {
		case err == nil:
			s.metrics.commits.Observe(time.Since(began).Seconds())
			s.complete(s.take(len(outcomes)), outcomes)
		case ctx.Err() != nil: // Run fails them
		case within.Err() != nil:
			s.fail(s.take(maxQueued), errTimeout)
		default:
			s.fail(s.take(len(ops)), err)
		}
	}
}

// failUntil fails all that waits behind a transaction that has timed out, until that has ended.
func (s *Service) failUntil(ended <-chan error) {
	for {
		s.fail(s.take(maxQueued), errTimeout)
		select {
		case <-ended:
			return
		case <-time.After(batchTimeout):
		}
	}
}

func (s *Service) complete(requests []*request, outcomes []*durable.Outcome) {
	for i, r := range requests {
		if outcomes[i] == nil {
			s.metrics.fenced.Inc()
			r.done(durable.Outcome{}, durable.ErrFenced)
			continue
		}
		s.metrics.succeeded.Inc()
		r.done(*outcomes[i], nil)
	}
}

func (s *Service) fail(requests []*request, err error) {
	if len(requests) == 0 {
		return
	}
	s.metrics.failed.Add(float64(len(requests)))
	if err != errStopped {
		s.warn("cannot load or save durable actors", "operations", len(requests), "err", err)
	}
	for _, r := range requests {
		r.done(durable.Outcome{}, err)
	}
}

func (s *Service) warn(message string, args ...any) {
	if skipped, ok := s.lines.Allow(message, time.Now()); ok {
		s.log.Warn(message, append(args, "skipped", skipped)...)
	}
}

func (s *Service) millis() presence.Millis { return s.clock.Now() }
