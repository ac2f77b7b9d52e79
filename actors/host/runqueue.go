package host

import (
	"runtime"
	"sync"
)

// runQueue holds the woken mailboxes of one kind that no worker keeps. A goroutine runs several in
// a row, which saves a stack for each. While any mailbox waits, a spare goroutine is runnable, so a
// Step that blocks delays none of them.
type runQueue struct {
	h *Host

	mu      sync.Mutex
	waiting fifo[*mailbox]
	spare   bool // a goroutine has been started, and has not taken a mailbox yet
}

// workerRuns is the number of mailboxes after which a goroutine leaves the rest to the spare one.
const workerRuns = 128

func (q *runQueue) push(m *mailbox) {
	q.mu.Lock()
	q.waiting.push(m)
	q.unlockWithSpare()
}

// unlockWithSpare starts a spare goroutine if a mailbox waits and there is none.
func (q *runQueue) unlockWithSpare() {
	waiting := q.waiting.len()
	start := waiting > 0 && !q.spare
	q.spare = q.spare || start
	q.mu.Unlock()
	switch {
	case !start:
	case waiting < workerRuns:
		q.h.dispatcher.Schedule(q.work)
	default:
		// A new goroutine inherits its parent's time slice, so a chain of them would keep the processor.
		q.h.dispatcher.Schedule(func() {
			runtime.Gosched()
			q.work()
		})
	}
}

func (q *runQueue) work() {
	w := q.h.borrowWorker()
	var other *mailbox
	for n := 0; n < workerRuns && other == nil; n++ {
		m := q.take(w, n == 0)
		if m == nil {
			break
		}
		other = w.run(m)
	}
	w.giveBack()
	other.run()
}

// take returns the next mailbox, or nil. A worker with a lane also gets half of the others.
// wasSpare marks a goroutine's first call.
func (q *runQueue) take(w *worker, wasSpare bool) *mailbox {
	q.mu.Lock()
	defer q.unlockWithSpare()
	if q.spare = q.spare && !wasSpare; q.waiting.len() == 0 {
		return nil
	}
	m := q.waiting.pop()
	for n := min(q.waiting.len()/2, workerRuns); w.keeps && n > 0; n-- {
		w.woken = append(w.woken, q.waiting.pop())
	}
	return m
}
