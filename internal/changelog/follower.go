// Package changelog follows the store's change log and passes each change to its subscribers.
//
// Invariants:
//
//	L1  Subscribers get every change once and in commit order, or a call of Missed in its place.
//	L2  When Sync returns nil, they have every change that was visible when it was called.
//	L3  Polling is the only signal, so nothing depends on links between nodes or on LISTEN.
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

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/store"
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

	position store.LogPosition         // owned by the goroutine that follows
	applied  atomic.Int64              // position.Number, for other goroutines
	applying sync.Mutex                // held while an entry is applied
	current  atomic.Pointer[time.Time] // when the last complete read began
	failing  atomic.Bool               // the last read
	wake     chan struct{}

	mu          sync.Mutex
	subscribers []*Subscriber // copied on write
	synced      chan struct{} // closed after the next complete read; nil = nobody waits

	life    context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

// Open starts to follow and to trim the log. State read from the store afterwards misses no change.
func Open(ctx context.Context, log store.ChangeLog, logger *slog.Logger) (*Follower, error) {
	position, err := log.LastChange(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the change log: %w", err)
	}
	f := &Follower{log: log, logger: logger, position: position, wake: make(chan struct{}, 1)}
	f.applied.Store(position.Number)
	f.current.Store(new(time.Now()))
	f.metrics = newMetrics(func() time.Duration { return time.Since(*f.current.Load()) })
	f.life, f.cancel = context.WithCancel(context.Background())
	f.workers.Go(f.follow)
	f.workers.Go(f.trim)
	return f, nil
}

// Close stops the follower.
func (f *Follower) Close() {
	f.cancel()
	f.workers.Wait()
}

// Applied returns the number of the last entry that all subscribers have had.
func (f *Follower) Applied() int64 { return f.applied.Load() }

// Lag returns the time since the follower was at the end of the log, and whether its last read failed.
func (f *Follower) Lag() (lag time.Duration, failing bool) {
	return time.Since(*f.current.Load()), f.failing.Load()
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

// Sync reads the log now and waits until it is applied. Concurrent calls share a read.
func (f *Follower) Sync(ctx context.Context) error {
	f.mu.Lock()
	if f.synced == nil {
		f.synced = make(chan struct{})
	}
	synced := f.synced
	f.mu.Unlock()
	select {
	case f.wake <- struct{}{}:
	default:
	}
	select {
	case <-synced:
		return nil
	case <-ctx.Done():
	case <-f.life.Done():
	}
	return fmt.Errorf("%w: the change log cannot be read", store.ErrUnavailable)
}

func (f *Follower) follow() {
	timer := time.NewTimer(pollEvery)
	defer timer.Stop()
	var synced chan struct{} // kept across failed reads
	for timeout, wake := minTimeout, f.wake; ; timer.Reset(task.UntilTick(pollEvery)) {
		select {
		case <-timer.C:
		case <-wake:
		case <-f.life.Done():
			return
		}
		if synced == nil {
			f.mu.Lock()
			synced, f.synced = f.synced, nil
			f.mu.Unlock()
		}
		began := time.Now()
		err := f.catchUp(timeout)
		failing := f.failing.Swap(err != nil)
		if err != nil {
			if !failing && f.life.Err() == nil {
				f.logger.Warn("cannot read the change log; account changes are delayed on this node", "err", err)
			}
			timeout, wake = min(2*timeout, maxTimeout), nil
			continue
		}
		if failing {
			f.logger.Info("the change log can be read again")
		}
		timeout, wake = minTimeout, f.wake
		f.current.Store(&began)
		if synced != nil {
			close(synced)
			synced = nil
		}
	}
}

// catchUp applies entries until it reaches the end of the log.
func (f *Follower) catchUp(timeout time.Duration) error {
	for {
		ctx, cancel := context.WithTimeout(f.life, timeout)
		entries, more, err := f.log.Changes(ctx, f.position)
		cancel()
		if diverged := errors.Is(err, store.ErrLogDiverged); diverged || errors.Is(err, store.ErrLogGap) {
			return f.skipToEnd(diverged)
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
func (f *Follower) skipToEnd(diverged bool) error {
	ctx, cancel := context.WithTimeout(f.life, time.Minute)
	defer cancel()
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

// trim has a goroutine of its own, since a write can block while reads succeed.
func (f *Follower) trim() {
	tick := time.NewTicker(trimEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-f.life.Done():
			return
		}
		if err := f.log.TrimChanges(f.life, retention); err != nil && f.life.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
			f.logger.Error("cannot trim the change log", "err", err)
		}
	}
}
