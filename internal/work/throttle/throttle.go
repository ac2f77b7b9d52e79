package throttle

import (
	"sync"
	"time"
)

// Lines remembers every key that it has seen, so keys must come from a bounded set. The
// zero value is ready, and safe for concurrent use.
type Lines[K comparable] struct {
	mu   sync.Mutex
	seen map[K]*line
}

type line struct {
	last    time.Time
	skipped int
}

// Allow reports whether the line for key may be logged now, and how many were suppressed
// since the previous one.
func (l *Lines[K]) Allow(key K, now time.Time) (skipped int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous := l.seen[key]
	if previous == nil {
		if l.seen == nil {
			l.seen = map[K]*line{}
		}
		l.seen[key] = &line{last: now}
		return 0, true
	}
	if now.Sub(previous.last) < time.Second {
		previous.skipped++
		return 0, false
	}
	skipped = previous.skipped
	*previous = line{last: now}
	return skipped, true
}

// TakeSkipped returns the numbers of suppressed lines that Allow has not reported yet, and forgets them.
func (l *Lines[K]) TakeSkipped() map[K]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[K]int{}
	for key, line := range l.seen {
		if line.skipped > 0 {
			all[key], line.skipped = line.skipped, 0
		}
	}
	return all
}
