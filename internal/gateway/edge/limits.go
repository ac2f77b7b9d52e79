package edge

import (
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"
)

// Quota is how much of something a caller may have.
type Quota struct {
	PerS  float64 // on average
	Burst int     // at once
}

// bucket is what was used of a quota: the clock at which all of it can be had again.
type bucket struct{ full atomic.Int64 }

// Take takes n of q, or returns how long to wait until n can be had. More than the
// burst can never be had; the wait is then for a full burst.
func (b *bucket) Take(now time.Duration, q Quota, n int) (wait time.Duration) {
	if wait, ok := b.Book(now, q, n, 0); !ok {
		return max(wait, time.Millisecond)
	}
	return 0
}

// Book takes n of q ahead of time: if ok, the caller may use them after wait, which is at
// most patience.
func (b *bucket) Book(now time.Duration, q Quota, n int, patience time.Duration) (wait time.Duration, ok bool) {
	each := float64(time.Second) / q.PerS
	burst := time.Duration(float64(q.Burst) * each)
	for {
		was := b.full.Load()
		from, cost := max(time.Duration(was), now), time.Duration(float64(n)*each)
		wait = max(from+min(cost, burst)-now-burst, 0)
		if cost > burst || wait > patience {
			return wait, false
		}
		if b.full.CompareAndSwap(was, int64(from+cost)) {
			return wait, true
		}
	}
}

// Allowance is what a caller has used up, over all connections and calls. There is one for
// each user who is connected: keep it small.
type Allowance struct {
	Frames   bucket // of WebSockets
	Signals  bucket // frames with a signal for a room
	Backlog  bucket // fixes in `fixes` frames and over HTTP
	Requests bucket // over HTTP, but for reports
	Reports  bucket // requests that bring fixes; some apps send each fix in one
	Fixes    bucket // those over HTTP
	Renames  bucket // of which all are told who know the caller
	Friends  bucket // what is done about other users, which may tell who exists
	SOS      bucket // see SOSStarts

	holders atomic.Int32 // connections, and calls under way
	Calls   atomic.Int32 // under way
}

// SOSStarts is how often a user may start an SOS, which notifies their friends. Ending one
// needs no limit: it notifies only once for each start.
var SOSStarts = Quota{PerS: 1. / 6, Burst: 10}

// CallsAtOnce is how many calls of one user are served at once: more than a browser
// makes, and few of HTTPConfig.InFlight.
const CallsAtOnce = 8

func (a *Allowance) LetGo() { a.holders.Add(-1) }

// spent reports whether a is held, or differs from a new one.
func (a *Allowance) spent(now time.Duration) bool {
	full := max(a.Frames.full.Load(), a.Signals.full.Load(), a.Backlog.full.Load(), a.Requests.full.Load(), a.Reports.full.Load(), a.Fixes.full.Load(), a.Renames.full.Load(), a.Friends.full.Load(), a.SOS.full.Load())
	return a.holders.Load() > 0 || full > int64(now)
}

// Allowances are those of all callers, by a hash. One that is not held goes some time
// after all of it can be had again, so nobody gets a fresh one by coming back.
type Allowances struct {
	seed   maphash.Seed
	shards [64]allowanceShard
}

type allowanceShard struct {
	mu   sync.Mutex
	m    map[uint64]*Allowance
	most int // of m, until those are looked for that can go
}

func NewAllowances() *Allowances { return &Allowances{seed: maphash.MakeSeed()} }

// Hold returns the allowance of a caller, who keeps it until letGo.
func (a *Allowances) Hold(caller string, now time.Duration) *Allowance {
	key := maphash.String(a.seed, caller)
	s := &a.shards[key%uint64(len(a.shards))]
	s.mu.Lock()
	defer s.mu.Unlock()
	got := s.m[key]
	if got == nil {
		if len(s.m) >= s.most {
			s.sweep(now)
		}
		got = new(Allowance)
		s.m[key] = got
	}
	got.holders.Add(1)
	return got
}

// sweep makes a new map, since a map never gives memory back.
func (s *allowanceShard) sweep(now time.Duration) {
	kept := map[uint64]*Allowance{}
	for key, one := range s.m {
		if one.spent(now) {
			kept[key] = one
		}
	}
	s.m, s.most = kept, max(2*len(kept), 64)
}

// Size is how many callers are remembered.
func (a *Allowances) Size() (n int) {
	for i := range a.shards {
		s := &a.shards[i]
		s.mu.Lock()
		n += len(s.m)
		s.mu.Unlock()
	}
	return n
}

// Flooding: so many seconds in a row with more than so many times the frames
// that are allowed.
const (
	FloodTimes   = 10
	FloodSeconds = 5
	floodMost    = 100 // times; a faster client is read no faster than this
)

// Flood notices a client that sends far too much for long. It belongs to one
// goroutine.
type Flood struct {
	second  time.Duration // when the second that is counted began
	frames  uint32        // in this second
	seconds uint8         // flooded ones in a row
}

// Frame counts one frame. closes: the client has flooded for long enough. wait:
// how long to read nothing before this frame is dealt with.
func (f *Flood) Frame(now time.Duration, perS float64) (wait time.Duration, closes bool) {
	if passed := now - f.second; passed >= time.Second {
		if float64(f.frames) <= perS*FloodTimes || passed >= 2*time.Second {
			f.seconds = 0
		}
		f.second, f.frames = now, 0
	}
	f.frames++
	if float64(f.frames) > perS*floodMost {
		wait = f.second + time.Second - now
	}
	if float64(f.frames-1) <= perS*FloodTimes && float64(f.frames) > perS*FloodTimes {
		f.seconds++
	}
	return wait, f.seconds >= FloodSeconds
}
