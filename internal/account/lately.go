package account

import (
	"sync"
	"time"

	"github.com/kith-nearby/kith/presence"
)

const (
	latelyFor = time.Minute
	maxLately = 1 << 14 // pairs in each of the two generations, 40 bytes each
)

// lately remembers pairs of users for a minute. When there are too many pairs, it forgets
// the older ones sooner. Its zero value is ready.
type lately struct {
	mu         sync.Mutex
	young, old map[doneTo]time.Time // old is dropped whole when young is full
}

type doneTo struct{ from, to presence.UserID }

// forget removes a pair, so that the next first returns true.
func (l *lately) forget(from, to presence.UserID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.young, doneTo{from, to})
	delete(l.old, doneTo{from, to})
}

// first reports whether the pair is new within the last minute, and remembers it.
func (l *lately) first(from, to presence.UserID, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	pair := doneTo{from, to}
	for _, known := range [...]map[doneTo]time.Time{l.young, l.old} {
		if at, ok := known[pair]; ok && now.Sub(at) < latelyFor {
			return false
		}
	}
	if l.young == nil || len(l.young) >= maxLately {
		l.young, l.old = make(map[doneTo]time.Time), l.young
	}
	l.young[pair] = now
	return true
}
