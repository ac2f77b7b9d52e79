// Package task starts, paces and stops background goroutines.
package task

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// ForcedExit is how long a node may take to close its files when it must end at once.
const ForcedExit = 2 * time.Second

// EndShare: a part that waits for Redis or for clients may use 1/EndShare of the time
// that is left. If one of them hangs, the other parts still have time to end.
const EndShare = 4

// Start runs each job in a goroutine. stop cancels them and waits.
func Start(ctx context.Context, jobs ...func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, job := range jobs {
		running.Go(func() { job(ctx) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// Every returns a job that calls do at each Tick.
func Every(interval time.Duration, do func(context.Context)) func(context.Context) {
	return func(ctx context.Context) {
		for Tick(ctx, interval) {
			do(ctx)
		}
	}
}

// Pause waits for d. It returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration) bool {
	// Goroutines of a synctest bubble that select on expired timers share one context of the race detector, which can crash it.
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Share returns a context that has 1/of of the time that ctx has left. If ctx has no
// deadline, neither has the result.
func Share(ctx context.Context, of int) (context.Context, context.CancelFunc) {
	end, ok := ctx.Deadline()
	if !ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, time.Until(end)/time.Duration(of))
}

// Each calls do for all elements, for at most limit at a time. After an error it starts no further
// call, and returns that error once the running ones have ended.
func Each[T any](all []T, limit int, do func(T) error) error {
	var next atomic.Int64
	var failure atomic.Pointer[error]
	var workers sync.WaitGroup
	for range min(limit, len(all)) {
		workers.Go(func() {
			for i := next.Add(1); i <= int64(len(all)) && failure.Load() == nil; i = next.Add(1) {
				if err := do(all[i-1]); err != nil {
					failure.CompareAndSwap(nil, &err)
				}
			}
		})
	}
	workers.Wait()
	if err := failure.Load(); err != nil {
		return *err
	}
	return nil
}
