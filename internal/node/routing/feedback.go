package routing

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/work/task"
)

const governEvery = 100 * time.Millisecond

// feedback runs a governor on the arrivals and the loads of the other nodes.
type feedback struct {
	router *Router
	due    time.Time    // of the last client
	left   atomic.Int64 // clients that have yet to be sent away

	mu       sync.Mutex
	governor *governor
}

func (f *feedback) rate() float64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.governor.rate
}

// run adjusts the rate until ctx ends.
func (f *feedback) run(ctx context.Context) {
	var questions sync.WaitGroup // at most one per node
	defer questions.Wait()
	for node := range f.router.arrivals {
		f.router.arrivals[node].Store(0)
	}
	for last := time.Now(); task.Pause(ctx, governEvery); {
		now := time.Now()
		for _, node := range f.step(now, now.Sub(last)) {
			questions.Go(func() { f.ask(ctx, node) })
		}
		last = now
	}
}

// step returns the nodes to ask.
func (f *feedback) step(now time.Time, elapsed time.Duration) []mesh.Node {
	serving := f.router.receivers()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, node := range serving {
		f.governor.receiver(node)
	}
	for node := range f.governor.receivers { // also those that no longer serve, so that their rates decay
		f.governor.arrived(node, f.router.arrivals[node].Swap(0), elapsed)
	}
	left := int(f.left.Load())
	f.governor.step(rateToFinish(left, f.due), now)
	if left == 0 {
		return nil
	}
	return f.governor.toAsk(serving)
}

func (f *feedback) ask(ctx context.Context, node mesh.Node) {
	ctx, cancel := context.WithTimeout(ctx, promptAnswer)
	defer cancel()
	l, err := loadCall.Ask(ctx, f.router.Peers, node, struct{}{})
	f.mu.Lock()
	defer f.mu.Unlock()
	f.governor.judged(node, err != nil || l.Busy, time.Now())
}

// rateToFinish returns the moves per second that end at the deadline.
func rateToFinish(moves int, deadline time.Time) float64 {
	return float64(moves) / max(time.Until(deadline), time.Millisecond).Seconds()
}
