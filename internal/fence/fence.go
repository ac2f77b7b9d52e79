// Package fence keeps a process that has stood still from acting on the input that waited
// meanwhile. See docs/design/cluster.md#fencing.
package fence

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// LongPause is a pause after which other nodes may have taken this node's users. Gossip
	// needs a little longer to declare a death.
	LongPause = 5 * time.Second
	// settle is how long the process has to read what the kernel has buffered.
	settle = time.Second
	// maxBackoff is the longest time between two retransmissions of TCP on Linux and Android.
	maxBackoff = 2 * time.Minute
)

// state is replaced, never modified.
type state struct {
	tick    time.Time     // when the process was last seen to run
	pause   time.Duration // the longest from which it has not recovered; 0 = none
	count   int           // of pauses
	lapse   time.Time     // the start of the last long pause
	trusted time.Time     // what is read before may have waited through a pause
	began   time.Time     // when input stopped being trusted

	// A paused machine receives nothing, and its peers double the time between retransmissions
	// (RFC 6298, 5.5). Old input can therefore arrive for as long again as the pause lasted.
	resumed time.Time // connections from before this time…
	resent  time.Time // …are not trusted before this one
}

// Fence notices pauses of its process. A nil Fence never does.
type Fence struct {
	limit time.Duration
	now   func() time.Time
	state atomic.Pointer[state] // nil unless it runs

	mu      sync.Mutex // held while state is replaced
	changed *sync.Cond
}

// New returns a Fence for pauses longer than limit.
func New(limit time.Duration, now func() time.Time) *Fence {
	f := &Fence{limit: limit, now: now}
	f.changed = sync.NewCond(&f.mu)
	return f
}

// Start watches for pauses until stop is called. After each, Wait blocks until catchUp has returned.
func (f *Fence) Start(catchUp func(ctx context.Context, pause time.Duration)) (stop func()) {
	f.state.Store(&state{tick: f.now()})
	paused := make(chan struct{}, 1)
	watch := task.Every(min(f.limit, LongPause)/4, func(context.Context) {
		f.update(func(s *state) {
			now := f.now()
			if gap := between(s.tick, now); gap > f.limit {
				s.began = f.began(s, now)
				s.pause, s.count, s.lapse = max(s.pause, gap), s.count+1, f.lapse(s, now)
			}
			if s.tick = now; s.pause != 0 && len(paused) == 0 {
				paused <- struct{}{}
			}
		})
	})
	end := task.Start(context.Background(), watch, func(ctx context.Context) {
		for {
			select {
			case <-paused:
				f.recover(ctx, catchUp)
			case <-ctx.Done():
				return
			}
		}
	})
	return func() {
		end()
		f.mu.Lock()
		defer f.mu.Unlock()
		f.state.Store(nil)
		f.changed.Broadcast()
	}
}

func (f *Fence) recover(ctx context.Context, catchUp func(context.Context, time.Duration)) {
	before := f.state.Load()
	if before.pause == 0 {
		return
	}
	catchUp(ctx, before.pause)
	f.update(func(s *state) {
		if s.count == before.count { // otherwise it was paused again
			now := f.now()
			if resent := now.Add(min(s.pause, maxBackoff)); resent.After(s.resent) {
				s.resent = resent
			}
			s.pause, s.resumed, s.trusted = 0, now, now.Add(settle)
		}
	})
}

func (f *Fence) update(change func(*state)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	next := *f.state.Load()
	change(&next)
	f.state.Store(&next)
	f.changed.Broadcast()
}

// between also reads the wall clock, because the monotonic one stops while a machine is suspended.
func between(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from.Round(0)))
}

func (f *Fence) load() *state {
	if f == nil {
		return nil
	}
	return f.state.Load()
}

// paused compares the clock itself, since the caller may run before the watching goroutine.
func (f *Fence) paused(s *state) bool {
	return s != nil && (s.pause != 0 || between(s.tick, f.now()) > f.limit)
}

// Wait blocks from the end of a pause until the process has caught up. Call it after reading input.
func (f *Fence) Wait() {
	if !f.paused(f.load()) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.paused(f.load()) {
		f.changed.Wait()
	}
}

// Trusted reports whether input that was read just now, from a connection of this age, cannot
// have waited through a pause.
func (f *Fence) Trusted(age time.Duration) bool {
	if f == nil {
		return true
	}
	now := f.now()
	return f.trusts(now, now.Add(-age))
}

func (f *Fence) trusts(read, opened time.Time) bool {
	s := f.load()
	return s == nil || !f.paused(s) && !s.doubts(read, opened)
}

// doubts reports whether input may stem from a pause from which the process has recovered.
func (s *state) doubts(read, opened time.Time) bool {
	return read.Before(s.trusted) || read.Before(s.resent) && !opened.After(s.resumed)
}

// began returns when input stopped being trusted. Pauses without trust between them count as one.
func (f *Fence) began(s *state, now time.Time) time.Time {
	if s.pause == 0 && !s.tick.Before(s.trusted) && between(s.tick, now) > f.limit {
		return s.tick.Add(f.limit)
	}
	return s.began
}

// Long reports whether a pause may have cost the node its users.
func (f *Fence) Long(pause time.Duration) bool { return pause > max(f.limit, LongPause) }

// Lapse returns when the last long pause began, or the zero time.
func (f *Fence) Lapse() time.Time {
	if s := f.load(); s != nil {
		return f.lapse(s, f.now())
	}
	return time.Time{}
}

func (f *Fence) lapse(s *state, now time.Time) time.Time {
	if f.Long(between(s.tick, now)) {
		return s.tick
	}
	return s.lapse
}
