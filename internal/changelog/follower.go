// Package changelog follows the store's change log and passes each change to its subscribers.
//
// Invariants:
//
//	L1  Subscribers get every change once and in commit order, or a call of Missed in its place.
//	L2  When Sync returns nil, they have every change that was visible when it was called.
//	L3  Nothing depends on links between nodes or on LISTEN. A shared database is polled, and
//	    any other signals its commits.
package changelog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	pollEvery = task.Grid
	// A read that hangs on a dead connection is abandoned soon. The limit doubles with each
	// failure, so that a slow database can still answer.
	minTimeout = time.Second
	maxTimeout = 8 * time.Second

	retention = 5 * time.Minute
	trimEvery = time.Minute
)

// Subscriber receives changes. Its functions are called from one goroutine.
type Subscriber struct {
	// Apply must not wait for the database, and must not modify the change.
	Apply func(*store.Change)
	// Missed must reload what changes could have altered. diverged means that changes which were
	// applied earlier may have been undone. After an error it is called again.
	Missed func(ctx context.Context, diverged bool) error
}

// Follower reads the log from the position at which it was opened.
type Follower struct {
	log     store.ChangeLog
	logger  *slog.Logger
	metrics *metrics

	// Owned by the job that follows.
	position store.LogPosition
	timeout  time.Duration
	waiting  chan struct{} // a former synced, kept across failed reads

	applied  atomic.Int64              // position.Number, for other goroutines
	applying sync.Mutex                // held while an entry is applied
	current  atomic.Pointer[time.Time] // later changes may be unapplied; nil = there are none
	failing  atomic.Bool               // the last read
	wake     *job.Signal
	signaled bool // commits notify wake

	mu          sync.Mutex
	subscribers []*Subscriber // copied on write
	synced      chan struct{} // closed after the next complete read; nil = nobody waits

	life    context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

// Open starts to follow and to trim the log. State read from the store afterwards misses no change.
// Rows expire by the job.Clock of ctx.
func Open(ctx context.Context, log store.ChangeLog, logger *slog.Logger) (*Follower, error) {
	position, err := log.LastChange(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the change log: %w", err)
	}
	f := &Follower{log: log, logger: logger, position: position, timeout: minTimeout, wake: job.Commits(log)}
	if f.signaled = f.wake != nil; !f.signaled {
		f.wake = new(job.Signal)
	}
	f.applied.Store(position.Number)
	f.current.Store(new(time.Now()))
	f.metrics = newMetrics(func() time.Duration { lag, _ := f.Lag(); return lag })
	f.life, f.cancel = context.WithCancel(job.WithClock(context.Background(), job.Clock(ctx)))
	follow := job.Job{
		Name: "change-log", Failure: "cannot read the change log; account changes are delayed on this node",
		Every: pollEvery, First: job.AtOnce, Wake: f.wake,
	}
	f.workers.Go(func() { follow.Run(f.life, logger, f.follow) })
	// This is a separate job, since a write can block while reads succeed.
	trim := job.Job{Name: "trim", Failure: "cannot trim the change log", Every: trimEvery, Timeout: time.Hour}
	f.workers.Go(func() {
		trim.Run(f.life, logger, job.Periodic(func(ctx context.Context) error { return log.TrimChanges(ctx, retention) }))
	})
	return f, nil
}

// Close stops the follower.
func (f *Follower) Close() {
	f.cancel()
	f.workers.Wait()
}

// Applied returns the number of the last entry that all subscribers have had.
func (f *Follower) Applied() int64 { return f.applied.Load() }

// Lag returns how long a committed change may have gone unapplied, and whether the last read failed.
func (f *Follower) Lag() (lag time.Duration, failing bool) {
	if since := f.current.Load(); since != nil {
		lag = time.Since(*since)
	}
	return lag, f.failing.Load()
}

// Subscribe adds a subscriber until cancel is called. It gets every entry after the one that
// Applied names on return. A call that is in progress at cancel still finishes.
func (f *Follower) Subscribe(s Subscriber) (cancel func()) {
	f.applying.Lock()
	defer f.applying.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.subscribers = append(slices.Clip(f.subscribers), &s)
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.subscribers = slices.DeleteFunc(slices.Clone(f.subscribers), func(one *Subscriber) bool { return one == &s })
	}
}

func (f *Follower) all() []*Subscriber {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.subscribers
}

// Wake has the log read now, and does not wait for that.
func (f *Follower) Wake() { f.wake.Notify() }

// Sync reads the log now and waits until it is applied. Concurrent calls share a read.
func (f *Follower) Sync(ctx context.Context) error {
	f.mu.Lock()
	if f.synced == nil {
		f.synced = make(chan struct{})
	}
	synced := f.synced
	f.mu.Unlock()
	f.wake.Notify()
	select {
	case <-synced:
		return nil
	case <-ctx.Done():
	case <-f.life.Done():
	}
	return fmt.Errorf("%w: the change log cannot be read", store.ErrUnavailable)
}

func (f *Follower) follow(ctx context.Context) (wait time.Duration, err error) {
	if f.waiting != nil {
		f.wake.Notify() // later callers of Sync need another read
	} else {
		f.mu.Lock()
		f.waiting, f.synced = f.synced, nil
		f.mu.Unlock()
	}
	began := new(time.Now())
	f.current.CompareAndSwap(nil, began)
	err = f.catchUp(ctx)
	if f.failing.Store(err != nil); err != nil {
		f.timeout = min(2*f.timeout, maxTimeout)
		return 0, err
	}
	if f.timeout = minTimeout; f.signaled {
		began, wait = nil, job.SlowPoll
	}
	f.current.Store(began)
	if f.waiting != nil {
		close(f.waiting)
		f.waiting = nil
	}
	return wait, nil
}

// catchUp applies entries until it reaches the end of the log.
func (f *Follower) catchUp(ctx context.Context) error {
	for {
		within, cancel := context.WithTimeout(ctx, f.timeout)
		entries, more, err := f.log.Changes(within, f.position)
		cancel()
		if diverged := errors.Is(err, store.ErrLogDiverged); diverged || errors.Is(err, store.ErrLogGap) {
			return f.skipToEnd(ctx, diverged)
		}
		for i := range entries {
			f.apply(&entries[i])
		}
		if !more {
			return err
		}
	}
}

func (f *Follower) apply(e *store.LogEntry) {
	f.applying.Lock()
	defer f.applying.Unlock()
	subscribers := f.all()
	for i := range e.Changes {
		for _, s := range subscribers {
			s.Apply(&e.Changes[i])
		}
	}
	f.metrics.changes.Add(float64(len(e.Changes)))
	f.position = e.LogPosition
	f.applied.Store(e.Number)
}

// skipToEnd takes the new position first, so that what subscribers reload is at least as new.
func (f *Follower) skipToEnd(ctx context.Context, diverged bool) error {
	last, err := f.log.LastChange(ctx)
	if err != nil {
		return err
	}
	for _, s := range f.all() {
		if err := s.Missed(ctx, diverged); err != nil {
			return err
		}
	}
	f.position = last
	f.applied.Store(last.Number)
	if diverged {
		f.metrics.gaps.WithLabelValues("diverged").Inc()
		f.logger.Error("the database has lost committed changes, by a failover or a restore; all users of this node reconnect")
	} else {
		f.metrics.gaps.WithLabelValues("trimmed").Inc()
		f.logger.Warn("this node has missed entries of the change log; all of its users resync")
	}
	return nil
}
