package sqlstore

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/store"
)

const (
	maxLookups = 64 // calls per batch
	// lookupPatience is how long a batch waits for the one before it, whose connection may hang.
	lookupPatience = 10 * time.Millisecond
)

// callQueue sends concurrent calls together. Those that arrive while a batch is in the
// database form the next one, which its first caller sends. A batch accepts no call once it is
// sent, so a read sees every commit that it would see alone.
type callQueue struct {
	admit func(context.Context) (done func(), err error) // a batch waits for it, and grows meanwhile
	run   func(ctx context.Context, calls [][]Query) error
	turn  chan struct{} // holds one token while a batch is in the database

	mu   sync.Mutex
	next *callBatch // nil = none is accepting calls
}

type callBatch struct {
	calls [][]Query
	done  chan struct{}
	err   error
	again bool // one caller may have caused err, so each repeats its call alone
}

func newCallQueue(admit func(context.Context) (func(), error), run func(context.Context, [][]Query) error) *callQueue {
	return &callQueue{admit: admit, run: run, turn: make(chan struct{}, 1)}
}

func admitAll(context.Context) (done func(), err error) { return func() {}, nil }

// share runs a call in the next batch. call returns the queries that fill in a result.
func share[T any](ctx context.Context, q *callQueue, call func(*T) []Query) (none T, err error) {
	if ctx.Err() != nil {
		return none, cancelled(ctx)
	}
	result := new(T) // the batch may still write to it after ctx has ended
	b, first := q.join(call(result))
	if first {
		q.send(ctx, b)
	} else {
		select {
		case <-b.done:
		case <-ctx.Done():
			return none, cancelled(ctx)
		}
	}
	if err = b.err; b.again && (!first || ctx.Err() == nil) {
		result = new(T)
		err = q.admitAndRun(ctx, &callBatch{calls: [][]Query{call(result)}})
	}
	if err != nil {
		return none, err
	}
	return *result, nil
}

func (q *callQueue) join(call []Query) (b *callBatch, first bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if first = q.next == nil || len(q.next.calls) == maxLookups; first {
		q.next = &callBatch{done: make(chan struct{})}
	}
	q.next.calls = append(q.next.calls, call)
	return q.next, first
}

func (q *callQueue) send(ctx context.Context, b *callBatch) {
	defer close(b.done)
	runtime.Gosched() // lets runnable callers join; a read of SQLite never yields to them
	if q.await() {
		defer func() { <-q.turn }()
	}
	b.again = true // in case of a panic
	b.err = q.admitAndRun(ctx, b)
	b.again = b.err != nil && len(b.calls) > 1 && (ctx.Err() != nil || !errors.Is(b.err, store.ErrUnavailable))
}

func (q *callQueue) admitAndRun(ctx context.Context, b *callBatch) error {
	done, err := q.admit(ctx)
	q.mu.Lock()
	if q.next == b {
		q.next = nil
	}
	q.mu.Unlock()
	if err != nil {
		return err
	}
	defer done()
	return q.run(ctx, b.calls)
}

// await takes the turn, or returns false after lookupPatience.
func (q *callQueue) await() bool {
	select {
	case q.turn <- struct{}{}:
		return true
	default:
	}
	select {
	case q.turn <- struct{}{}:
		return true
	case <-time.After(lookupPatience):
		return false
	}
}
