package cluster

import (
	"runtime"
	"sync"
	"time"
)

const (
	// A reader is replaced at the first check after its turn has lasted slowTurn, so a turn
	// that blocks delays its link by at most the sum of both.
	watchEvery = 3 * time.Millisecond
	// The watchdog starts after busyTurns turns within watchEvery. For fewer, waking it would
	// cost more than scheduling them does.
	busyTurns = 8
)

// watchdog replaces readers that are stuck in a turn. Its goroutine runs only while turns that may
// block are frequent. At other times such turns are scheduled instead.
type watchdog struct {
	sleep func(time.Duration)
	work  *sync.WaitGroup

	mu      sync.Mutex
	running bool
	since   time.Time             // while it does not run: when turns was last reset
	turns   int                   // offered since then, or since the last check
	watched map[*reader]time.Time // when their turns began; at most one for each stream
}

// watch reports whether r may run a turn that can block. If so, release must follow.
func (w *watchdog) watch(r *reader, now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.running && now.Sub(w.since) > watchEvery {
		w.since, w.turns = now, 0
	}
	// With one processor, scheduling a turn wakes no thread, and the sleep would hold that processor.
	if w.turns++; !w.running && w.turns == busyTurns && runtime.GOMAXPROCS(0) > 1 {
		w.running = true
		w.work.Go(w.run)
	}
	if w.running {
		w.watched[r] = now
	}
	return w.running
}

// release ends the turn that began at the given time, and reports whether its goroutine still owns r.
func (w *watchdog) release(r *reader, began time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.watched[r].Equal(began) {
		return false
	}
	delete(w.watched, r)
	return true
}

func (w *watchdog) run() {
	for w.sleep(watchEvery); w.check(); {
		w.sleep(watchEvery)
	}
}

// check reports whether the watchdog is still needed.
func (w *watchdog) check() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for r, began := range w.watched {
		if time.Since(began) >= slowTurn {
			delete(w.watched, r)
			r.backOff()
			go r.read()
		}
	}
	w.running = len(w.watched) > 0 || w.turns >= busyTurns
	w.turns = 0
	return w.running
}
