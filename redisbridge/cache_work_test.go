package redisbridge

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// sieve passes bytes on to a server, but what its rule holds back: the connection that
// it came on passes nothing more, or is reset.
type sieve struct {
	net.Listener
	to     string
	rule   atomic.Pointer[sieveRule]
	held   atomic.Int64 // how often the rule held something back
	ending chan struct{}
	all    sync.WaitGroup
}

type sieveRule struct {
	holds func(up bool, burst []byte) bool // burst is what has come since the other side spoke
	reset bool                             // rather than hang
	delay time.Duration                    // of answers
}

func newSieve(t *testing.T, to string) *sieve {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := &sieve{Listener: l, to: to, ending: make(chan struct{})}
	s.rule.Store(&sieveRule{})
	s.all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			s.all.Go(func() { s.serve(conn) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		close(s.ending)
		s.all.Wait()
	})
	return s
}

func (s *sieve) url() string { return "redis://" + s.Addr().String() }

func (s *sieve) use(r sieveRule) { s.rule.Store(&r) }

func (s *sieve) serve(conn net.Conn) {
	server, err := net.Dial("tcp", s.to)
	if err != nil {
		_ = conn.Close()
		return
	}
	over := make(chan struct{})
	var once sync.Once
	end := func() { once.Do(func() { close(over) }) }
	var mu sync.Mutex
	var bursts [2][]byte
	holds := func(r *sieveRule, way int, b []byte) bool {
		mu.Lock()
		defer mu.Unlock()
		bursts[1-way] = nil
		bursts[way] = append(bursts[way], b...)
		return r.holds != nil && r.holds(way == 0, bursts[way])
	}
	pass := func(way int, from, to net.Conn) {
		defer end()
		buf := make([]byte, 64<<10)
		for {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			r := s.rule.Load()
			if holds(r, way, buf[:n]) {
				s.held.Add(1)
				if r.reset {
					_ = conn.(*net.TCPConn).SetLinger(0)
					return
				}
				for err == nil { // read on, and pass nothing
					_, err = from.Read(buf)
				}
				return
			}
			if way == 1 && r.delay > 0 {
				late := time.NewTimer(r.delay)
				select {
				case <-late.C:
				case <-over:
				}
			}
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
	}
	s.all.Go(func() { pass(0, conn, server) })
	s.all.Go(func() { pass(1, server, conn) })
	select {
	case <-over:
	case <-s.ending:
		end()
	}
	_ = conn.Close()
	_ = server.Close()
}

// crowd is as many users as a batch of a test has.
const crowd = 60

func crowdNames() []presence.PublicID {
	names := make([]presence.PublicID, crowd)
	for i := range names {
		names[i] = presence.PublicID(fmt.Sprint("crowd", i))
	}
	return names
}

// throng puts the crowd and looks for it, as long as the shard is not out.
func (c *cacheCase) throng() {
	c.tb.Helper()
	names := crowdNames()
	poll(c.tb, soon, "the shard is given up", func() bool {
		for i, name := range names {
			e := entryAt(1, 2, 5)
			e.User = name
			c.Put(presence.UserID(i+1), &e)
		}
		_, _ = c.Locate(context.Background(), names)
		return c.shards[0].out.Load()
	})
}

func impatient(o *CacheOptions) {
	o.Deadline, o.Outage, o.Failover, o.Check, o.Lanes = 500*time.Millisecond, 1500*time.Millisecond, 1500*time.Millisecond, 20*time.Millisecond, 1
}

// obstacles let a look pass, and not the work.
var obstacles = map[string]func(up bool, burst []byte) bool{
	"writes":        func(up bool, b []byte) bool { return up && bytes.Contains(b, []byte("\r\nset\r\n")) },
	"reads":         func(up bool, b []byte) bool { return up && bytes.Contains(b, []byte("\r\nmget\r\n")) },
	"long requests": func(up bool, b []byte) bool { return up && len(b) > 2500 },
	"long answers": func(up bool, b []byte) bool {
		return !up && len(b) > 2500 && !bytes.Contains(b, []byte("redis_version"))
	},
}

// A server that answers looks and does no work is out after as long as one that is
// silent, stays out for as long as that is so, and is back once.
func TestCache_a_server_that_only_answers_looks(t *testing.T) {
	t.Parallel()
	for name, holds := range obstacles {
		for _, reset := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " reset ", reset), func(t *testing.T) {
				t.Parallel()
				s := newSieve(t, mini(t).Addr())
				c := openCache(t, s.url(), impatient)
				for i, user := range crowdNames() {
					e := entryAt(1, 2, 5)
					e.User, e.First = user, true
					c.Put(presence.UserID(i+1), &e)
				}
				require.Len(t, c.find(crowdNames()...), crowd)
				s.use(sieveRule{holds: holds, reset: reset})
				c.throng()
				require.False(t, c.Stats()[0].Up)
				require.GreaterOrEqual(t, c.Stats()[0].LastAnswer, c.options.Outage)

				before := s.held.Load()
				poll(t, soon, "it was tried many times", func() bool { return s.held.Load() > before+5 })
				dropped := c.Stats()[0].Dropped
				e := entryAt(37.5, 2, 5)
				c.Put(7, &e)
				require.Equal(t, dropped+1, c.Stats()[0].Dropped, "nothing waits")
				poll(t, soon, "a lookup fails without waiting for its deadline", func() bool {
					began := time.Now()
					c.unknown()
					return time.Since(began) < c.options.Deadline
				})
				require.False(t, c.has("discontinuity outage"))
				require.True(t, c.shards[0].out.Load())

				s.use(sieveRule{})
				c.hears("discontinuity outage")
				c.up(true)
				c.put(7, entryAt(1, 3, 5))
				require.Len(t, c.find("ann"), 1)
				require.EqualValues(t, 1, c.Stats()[0].Discontinuities)
			})
		}
	}
}

func TestCache_standby_takes_over_from_a_server_that_only_answers_looks(t *testing.T) {
	t.Parallel()
	for name, holds := range obstacles {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSieve(t, mini(t).Addr())
			c := openCache(t, s.url()+"|"+mini(t).url(), impatient)
			s.use(sieveRule{holds: holds})
			names := crowdNames()
			poll(t, soon, "the standby takes over", func() bool {
				for i, user := range names {
					e := entryAt(1, 2, 5)
					e.User = user
					c.Put(presence.UserID(i+1), &e)
				}
				_, _ = c.Locate(context.Background(), names)
				return c.Stats()[0].Standby
			})
			c.hears("discontinuity takeover")
			c.put(7, entryAt(1, 3, 5))
			require.Len(t, c.find("ann"), 1)
			require.EqualValues(t, 1, c.Stats()[0].Discontinuities)
		})
	}
}

// Two servers of which neither works do not take over from each other for ever.
func TestCache_neither_of_two_works(t *testing.T) {
	t.Parallel()
	p, q := newSieve(t, mini(t).Addr()), newSieve(t, mini(t).Addr())
	c := openCache(t, p.url()+"|"+q.url(), impatient)
	p.use(sieveRule{holds: obstacles["writes"]})
	q.use(sieveRule{holds: obstacles["writes"]})
	c.throng()
	moves := c.shards[0].counts.discontinuities.Load()
	held := p.held.Load()
	poll(t, soon, "both were tried many times", func() bool { return p.held.Load() > held+10 && c.shards[0].out.Load() })
	require.LessOrEqual(t, moves, uint64(1))
	require.Equal(t, moves, c.shards[0].counts.discontinuities.Load())
	p.use(sieveRule{})
	poll(t, soon, "the one that works again is in use", func() bool { return c.Stats()[0].Up && !c.Stats()[0].Standby })
}

// A server each of whose answers comes shortly before the deadline is in.
func TestCache_slow_is_not_out(t *testing.T) {
	t.Parallel()
	s := newSieve(t, mini(t).Addr())
	c := openCache(t, s.url(), func(o *CacheOptions) {
		o.Deadline, o.Outage, o.Failover, o.Check, o.Lanes = 2*time.Second, 4*time.Second, 4*time.Second, 20*time.Millisecond, 1
	})
	c.put(7, entryAt(1, 2, 5))
	s.use(sieveRule{delay: 1200 * time.Millisecond})
	began, found := time.Now(), 0
	poll(t, 2*soon, "many have looked", func() bool {
		e := entryAt(1, 2, 5)
		c.Put(7, &e)
		if all, err := c.Locate(context.Background(), []presence.PublicID{"ann"}); err == nil {
			found += len(all)
		}
		require.False(t, c.shards[0].out.Load())
		return time.Since(began) > 3*c.options.Outage && found > 0
	})
	require.Zero(t, c.Stats()[0].Discontinuities)
}

// Writes fail while a look is under way: they are not tried again because of what the
// look has found, but of what the next one does.
func TestCache_a_fault_during_a_look(t *testing.T) {
	s := newSieve(t, mini(t).Addr())
	c := openCache(t, s.url(), func(o *CacheOptions) { o.Check, o.Outage, o.Deadline, o.Failover = time.Hour, soon, soon, soon })
	shard := c.shards[0]
	var looks atomic.Int64
	s.use(sieveRule{holds: func(up bool, b []byte) bool {
		if !up || !bytes.Contains(b, []byte("\r\neval\r\n")) {
			return false
		}
		if looks.Add(1) == 1 {
			shard.failed(shard.server(), context.DeadlineExceeded)
			return false
		}
		if c.Stats()[0].Up {
			t.Error("the first look has found that all is well")
		}
		return false
	}})
	shard.failed(shard.server(), context.DeadlineExceeded)
	c.up(true)
	require.EqualValues(t, 2, looks.Load())
}

// A server that is not in use is trusted again too, and not tried for ever.
func TestCache_trials_of_a_standby_end(t *testing.T) {
	s := newSieve(t, mini(t).Addr())
	c := openCache(t, mini(t).url()+"|"+s.url(), impatient)
	standby := c.shards[0].servers[1]
	s.use(sieveRule{holds: obstacles["writes"]})
	standby.did(writing, 5, 0, context.DeadlineExceeded)
	poll(t, soon, "it is tried", func() bool { return s.held.Load() > 2 })
	s.use(sieveRule{})
	poll(t, soon, "it is trusted", func() bool { return !standby.work.doubtful.Load() })
}

func TestCacheWork(t *testing.T) {
	var w cacheWork
	fault := errors.New("x")
	fails := func(kind workKind) bool {
		which, err := w.failing()
		require.Equal(t, which != [workKinds]bool{}, err != nil)
		return which[kind]
	}
	w.did(writing, 512, nil)
	require.False(t, fails(writing))
	require.Zero(t, w.trouble())
	w.did(writing, 512, fmt.Errorf("x: %w", context.Canceled))
	w.did(reading, 5, redis.ErrPoolTimeout)
	require.Zero(t, w.trouble(), "that was not the server")

	w.did(writing, 100, fault)
	w.did(writing, 5, fault)
	w.did(writing, 99, nil)
	w.did(reading, 400, nil)
	require.True(t, fails(writing), "less proves nothing")
	require.False(t, fails(reading))
	require.Positive(t, w.trouble())
	w.did(writing, 100, nil)
	require.False(t, fails(writing))
	require.False(t, w.doubtful.Load())

	w.did(reading, 7, fault)
	sizes, due := w.unproven(time.Hour)
	require.True(t, due)
	require.Equal(t, [workKinds]int{reading: 7}, sizes)
	_, due = w.unproven(time.Hour)
	require.False(t, due, "trials are paced")
	w.did(reading, 9, fault)
	w.proved(reading, 7)
	require.True(t, fails(reading), "it was too small a trial")
	w.proved(reading, 9)
	require.False(t, fails(reading))
	require.Zero(t, w.trouble())
	sizes, _ = w.unproven(0)
	require.Equal(t, [workKinds]int{reading: 9}, sizes, "it is tried until it is trusted")
	w.did(writing, 3, fault)
	w.trust()
	sizes, _ = w.unproven(0)
	require.Equal(t, [workKinds]int{writing: 3}, sizes, "what fails is not trusted")
	_, err := w.failing()
	require.EqualError(t, err, "it responds, but writes fail: no connection")
	require.NotErrorIs(t, err, registry.ErrUnreachable)
}
