// Package together lets concurrent calls share a round trip.
package together

import (
	"context"
	"sync"
	"time"
)

const (
	// MaxBatch is the most calls that share a round trip.
	MaxBatch = 64
	// patience is how long a batch waits for the one before it, whose connection may hang.
	patience = 10 * time.Millisecond
)

// Run makes one round trip, and returns an answer for each request. It must set a deadline of its own.
type Run[Q, A any] func(context.Context, []Q) []A

// Queue collects the calls that arrive during a round trip. A batch accepts no call once it has
// begun, so a read sees every write that it would see alone. The zero value is ready for use.
type Queue[Q, A any] struct {
	mu   sync.Mutex
	next *batch[Q, A]  // nil = none accepts calls
	last chan struct{} // closed when the newest batch has ended; nil = it has
}

type batch[Q, A any] struct {
	requests []Q
	answers  []A
	done     chan struct{}
}

// Do returns the answer to a request. On an idle queue, it calls run at once, with ctx. It fails
// only if ctx ends while it waits for a batch, which may still carry out the request.
// All callers of a queue must pass the same run.
func (q *Queue[Q, A]) Do(ctx context.Context, request Q, run Run[Q, A]) (none A, err error) {
	b, i, alone := q.join(request, run)
	if alone {
		q.send(ctx, b, run)
		return b.answers[0], nil
	}
	select {
	case <-b.done:
		return b.answers[i], nil
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

// join adds a request to a batch, and returns its index. If alone is true, the caller sends the batch.
func (q *Queue[Q, A]) join(request Q, run Run[Q, A]) (b *batch[Q, A], i int, alone bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if b = q.next; b != nil && len(b.requests) < MaxBatch {
		b.requests = append(b.requests, request)
		return b, len(b.requests) - 1, false
	}
	previous := q.last
	b = &batch[Q, A]{requests: []Q{request}, done: make(chan struct{})}
	q.last = b.done
	if previous == nil {
		return b, 0, true
	}
	q.next = b
	go q.sendAfter(previous, b, run) // no caller sends it, so that each can give up without the others
	return b, 0, false
}

func (q *Queue[Q, A]) sendAfter(previous <-chan struct{}, b *batch[Q, A], run Run[Q, A]) {
	select {
	case <-previous:
	case <-time.After(patience):
	}
	q.mu.Lock()
	if q.next == b {
		q.next = nil
	}
	q.mu.Unlock()
	q.send(context.Background(), b, run)
}

func (q *Queue[Q, A]) send(ctx context.Context, b *batch[Q, A], run Run[Q, A]) {
	defer q.end(b)
	b.answers = run(ctx, b.requests)
}

func (q *Queue[Q, A]) end(b *batch[Q, A]) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.last == b.done {
		q.last = nil
	}
	close(b.done)
}
