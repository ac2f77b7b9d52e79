package host

import (
	"runtime"
	"sync"
)

// runQueue dispatches the mailboxes of one kind in order. A worker runs several in a row, which
// saves a goroutine and its stack for each. While any mailbox waits, a spare worker is runnable,
// so a Step that blocks delays no other actor. A mailbox is queued at most once.
type runQueue struct {
	*dispatcher // starts the workers

	mu      sync.Mutex
	waiting fifo[func()]
	spare   bool // a worker has been started, and has not taken a mailbox yet
}

// workerRuns is the number of mailboxes after which a worker leaves the rest to the spare one.
const workerRuns = 128

// Schedule implements actor.Dispatcher.
func (q *runQueue) Schedule(run func()) {
	q.mu.Lock()
	q.waiting.push(run)
	q.unlockWithSpare()
}

// unlockWithSpare starts a spare worker if a mailbox waits and there is none.
func (q *runQueue) unlockWithSpare() {
	waiting := q.waiting.len()
	start := waiting > 0 && !q.spare
	q.spare = q.spare || start
	q.mu.Unlock()
	switch {
	case !start:
	case waiting < workerRuns:
		q.dispatcher.Schedule(q.work)
	default:
		// A new goroutine inherits its parent's time slice, so a chain of workers would keep the processor.
		q.dispatcher.Schedule(func() {
			runtime.Gosched()
			q.work()
		})
	}
}

func (q *runQueue) work() {
	for n := range workerRuns {
		run := q.take(n == 0)
		if run == nil {
			return
		}
		run()
	}
}

// take returns the next mailbox's function, or nil. wasSpare marks a worker's first call.
func (q *runQueue) take(wasSpare bool) func() {
	q.mu.Lock()
	defer q.unlockWithSpare()
	if q.spare = q.spare && !wasSpare; q.waiting.len() == 0 {
		return nil
	}
	return q.waiting.pop()
}
