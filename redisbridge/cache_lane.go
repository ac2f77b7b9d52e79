package redisbridge

import (
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// cacheWrite is a Put or a Drop.
type cacheWrite struct {
	user  presence.UserID
	entry *model.Entry
	drop  bool
}

// cacheLane is a queue of writes, and the goroutine that carries them out in
// order. Writes that fail are tried once more when the shard answers again.
type cacheLane struct {
	shard *cacheShard
	batch *cacheBatch
	bound int // most writes accepted and not answered

	kick chan struct{} // pending has become due
	late *time.Timer   // ends the linger of pending

	mu       sync.Mutex
	closed   bool
	pending  []cacheWrite
	due      bool // pending waits no longer
	accepted uint64
	answered uint64
	waiters  []*cacheWaiter // those who wait for answers, at most one a Locate

	// of the goroutine alone
	work []cacheWrite
	next int
}

// cacheWaiter waits until a lane has answered as many writes.
type cacheWaiter struct {
	target uint64
	failed bool // some were dropped
	done   chan struct{}
}

func newCacheLane(s *cacheShard, bound int) *cacheLane {
	l := &cacheLane{shard: s, bound: bound, kick: make(chan struct{}, 1)}
	l.batch = newCacheBatch(s)
	l.late = time.AfterFunc(time.Hour, l.sendNow)
	l.late.Stop()
	return l
}

// add accepts a write, or drops it and counts it.
func (l *cacheLane) add(w cacheWrite) {
	out := l.shard.out.Load()
	l.mu.Lock()
	if l.closed || out || l.accepted-l.answered >= uint64(l.bound) {
		l.mu.Unlock()
		if out {
			l.shard.counts.dropped.Add(1)
		} else {
			l.shard.counts.full.Add(1)
		}
		return
	}
	l.pending = append(l.pending, w)
	l.accepted++
	switch o := &l.shard.cache.options; {
	case w.drop, w.entry.First, w.entry.Urgent, o.Linger == 0, len(l.pending) >= min(o.Batch, l.bound/2):
		l.hurry()
	case len(l.pending) == 1:
		l.late.Reset(o.Linger)
	}
	l.mu.Unlock()
}

// sendNow ends the linger of the pending writes.
func (l *cacheLane) sendNow() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hurry()
}

// hurry is sendNow with l.mu held.
func (l *cacheLane) hurry() {
	if l.due || len(l.pending) == 0 {
		return
	}
	l.due = true
	l.late.Stop()
	select {
	case l.kick <- struct{}{}:
	default:
	}
}

// close lets run end once the queue is empty.
func (l *cacheLane) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.hurry()
}

// depth is how many writes are accepted and not answered.
func (l *cacheLane) depth() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return int(l.accepted - l.answered)
}

func (l *cacheLane) run() {
	for {
		writes := l.take()
		if writes == nil {
			return
		}
		n := len(writes)
		l.answer(n, l.flush(writes))
	}
}

// take waits for writes and returns at most a batch of them; nil = it is closed.
func (l *cacheLane) take() []cacheWrite {
	for {
		l.mu.Lock()
		if l.next == len(l.work) {
			clear(l.work)
			l.work, l.next = l.work[:0], 0
			if l.due {
				l.work, l.pending, l.due = l.pending, l.work, false
			}
		}
		closed := l.closed
		l.mu.Unlock()
		if n := min(l.shard.cache.options.Batch, len(l.work)-l.next); n > 0 {
			l.next += n
			return l.work[l.next-n : l.next]
		}
		if closed {
			return nil
		}
		select {
		case <-l.kick:
		case <-l.shard.cache.closing:
		}
	}
}

// flush carries out writes and reports whether none had to be dropped.
func (l *cacheLane) flush(writes []cacheWrite) bool {
	writes = l.batch.merge(writes)
	for again := range 2 {
		server := l.shard.ready()
		if server == nil {
			break
		}
		var err error
		if writes, err = l.batch.send(server, writes, again > 0); len(writes) == 0 {
			return true
		}
		l.shard.failed(server, err)
	}
	l.shard.counts.dropped.Add(uint64(len(writes) + l.batch.merged))
	return false
}

// answer says that so many writes are done with.
func (l *cacheLane) answer(n int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.answered += uint64(n)
	rest := l.waiters[:0]
	for _, w := range l.waiters {
		w.failed = w.failed || !ok
		if w.target <= l.answered {
			close(w.done)
		} else {
			rest = append(rest, w)
		}
	}
	clear(l.waiters[len(rest):])
	l.waiters = rest
}

// wait sends all writes accepted so far, and returns who is told when they are answered;
// nil = they are.
func (l *cacheLane) wait() *cacheWaiter {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.answered == l.accepted {
		return nil
	}
	l.hurry()
	w := &cacheWaiter{target: l.accepted, done: make(chan struct{})}
	l.waiters = append(l.waiters, w)
	return w
}

// leave takes back a wait.
func (l *cacheLane) leave(w *cacheWaiter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiters = slices.DeleteFunc(l.waiters, func(other *cacheWaiter) bool { return other == w })
}
