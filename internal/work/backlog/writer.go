// Package backlog writes to the store in the background, for callers that must not wait for it.
//
// Invariants:
//
//	B1  At most Config.Limit items wait. Further ones are dropped and counted.
//	B2  An item waits until it is stored, replaced or forgotten. It may be written more than once.
//	B3  Writes do not overlap. Without Config.Key, they follow the order of Add.
package backlog

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/work/task"
)

const retryPause = time.Second

// Config describes a queue of items of type T.
type Config[T any] struct {
	Name  string        // in the metric and in errors
	Limit int           // items that wait, including those being written
	Batch int           // items per write
	Pause time.Duration // after a write, so that items share the next; not while a full batch waits
	// Key makes an item replace the waiting one with an equal key. nil = all items are kept.
	Key    func(T) any
	Write  func(context.Context, []T) error
	Stored func(context.Context) // called by Job after it has written what was waiting; may be nil
}

// Writer is a bounded queue of writes.
type Writer[T comparable] struct {
	Dropped prometheus.Counter

	c    Config[T]
	wake chan struct{}
	turn chan struct{} // holds a token during a flush

	mu      sync.Mutex
	ordered []T // only appended to or replaced, since Waiting shares it
	newest  map[any]T
}

// New returns a Writer that writes while its Job runs, and in Flush.
func New[T comparable](c Config[T]) *Writer[T] {
	return &Writer[T]{
		c: c, wake: make(chan struct{}, 1), turn: make(chan struct{}, 1), newest: map[any]T{},
		Dropped: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_background_writes_dropped_total", Help: "Writes to the database that were dropped because their queue was full.",
			ConstLabels: prometheus.Labels{"queue": c.Name},
		}),
	}
}

// Add queues an item, and reports whether there was room. It never blocks.
func (w *Writer[T]) Add(item T) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	var key any
	if w.c.Key != nil {
		key = w.c.Key(item)
	}
	switch _, replaces := w.newest[key]; {
	case !replaces && len(w.ordered)+len(w.newest) >= w.c.Limit:
		w.Dropped.Inc()
		return false
	case w.c.Key == nil:
		w.ordered = append(w.ordered, item)
	default:
		w.newest[key] = item
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
	return true
}

// Len returns the number of waiting items.
func (w *Writer[T]) Len() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.ordered) + len(w.newest)
}

// Find returns the waiting item with a key.
func (w *Writer[T]) Find(key any) (item T, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	item, ok = w.newest[key]
	return item, ok
}

// Waiting returns the waiting items. The caller must not modify the result.
func (w *Writer[T]) Waiting() []T {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.c.Key == nil {
		return w.ordered
	}
	return slices.Collect(maps.Values(w.newest))
}

// Forget removes items that have been stored.
func (w *Writer[T]) Forget(stored []T) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch n := len(stored); {
	case w.c.Key != nil:
		for _, item := range stored {
			if key := w.c.Key(item); w.newest[key] == item {
				delete(w.newest, key)
			}
		}
	case n <= len(w.ordered) && slices.Equal(w.ordered[:n], stored):
		w.ordered = w.ordered[n:]
	default:
		w.ordered = slices.DeleteFunc(slices.Clone(w.ordered), func(item T) bool { return slices.Contains(stored, item) })
	}
	if len(w.ordered) == 0 {
		w.ordered = nil
	}
}

// Flush writes what is waiting now. It stops at the first error.
func (w *Writer[T]) Flush(ctx context.Context) error {
	select {
	case w.turn <- struct{}{}:
		defer func() { <-w.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for some := range slices.Chunk(w.Waiting(), w.c.Batch) {
		if err := w.c.Write(ctx, some); err != nil {
			return fmt.Errorf("queue %s has %d waiting: %w", w.c.Name, w.Len(), err)
		}
		w.Forget(some)
	}
	return nil
}

// Job returns a job that writes until its context ends, and retries for as long as it takes.
func (w *Writer[T]) Job(log *slog.Logger) func(context.Context) {
	return func(ctx context.Context) {
		for {
			select {
			case <-w.wake:
			case <-ctx.Done():
				return
			}
			err := w.Flush(ctx)
			if err != nil && ctx.Err() == nil {
				log.Warn("a background write failed; retrying", "err", err)
			}
			for ; err != nil; err = w.Flush(ctx) {
				if !task.Pause(ctx, retryPause) {
					return
				}
			}
			if w.c.Stored != nil {
				w.c.Stored(ctx)
			}
			if w.Len() < w.c.Batch {
				task.Pause(ctx, w.c.Pause)
			}
		}
	}
}
