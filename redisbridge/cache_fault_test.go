package redisbridge

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

const soon = 15 * time.Second

func (c *cacheCase) hears(event string) {
	c.tb.Helper()
	poll(c.tb, soon, event, func() bool { return c.has(event) })
}

func (c *cacheCase) up(want bool) {
	c.tb.Helper()
	poll(c.tb, soon, fmt.Sprint("up is ", want), func() bool { return c.Stats()[0].Up == want })
}

// out waits until writes are dropped.
func (c *cacheCase) outage() {
	c.tb.Helper()
	poll(c.tb, soon, "the shard is given up", func() bool { return c.shards[0].out.Load() })
}

// unknown checks that an error is never an absence.
func (c *cacheCase) unknown() {
	c.tb.Helper()
	found, err := c.Locate(context.Background(), []presence.PublicID{"ann"})
	require.ErrorIs(c.tb, err, registry.ErrUnreachable)
	require.Empty(c.tb, found)
	_, ours, err := c.Claim(context.Background(), model.Entry{User: "ann", Session: 5}, nil)
	require.ErrorIs(c.tb, err, registry.ErrUnreachable)
	require.False(c.tb, ours)
}

func TestCache_server_killed_and_back_empty(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url(), brisk)
	c.put(7, entryAt(37.5, 2, 5))
	c.all()
	p.Kill()
	c.up(false)
	c.unknown()
	c.outage()
	c.unknown()
	e := entryAt(37.5, 2, 5)
	c.Put(7, &e)
	require.Positive(t, c.Stats()[0].Dropped, "nothing waits for what may never come")
	p.again(t)
	c.hears("discontinuity data-lost")
	require.Empty(t, c.find("ann"))
	c.put(7, entryAt(37.5, 2, 5))
	require.True(t, c.has("lost 7"))
	require.Len(t, c.find("ann"), 1)
	require.EqualValues(t, 1, c.Stats()[0].Discontinuities)
}

// A restart that is over before anybody calls it an outage loses what was there,
// and none of what is put meanwhile.
func TestCache_short_restart(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url(), func(o *CacheOptions) { o.Outage = soon })
	c.put(7, entryAt(1, 2, 5))
	p.Kill()
	c.up(false)
	e := entryAt(1, 3, 5)
	c.Put(7, &e)
	require.Equal(t, 1, c.Stats()[0].Queued)
	p.again(t)
	c.hears("discontinuity data-lost")
	c.settle()
	require.Len(t, c.find("ann"), 1)
	require.Zero(t, c.Stats()[0].Dropped)
}

func TestCache_restart_with_its_data(t *testing.T) {
	p := launch(t, "--appendonly", "yes", "--appendfsync", "always")
	c := openCache(t, p.url(), func(o *CacheOptions) { o.Outage = soon })
	c.put(7, entryAt(1, 2, 5))
	p.Signal(syscall.SIGTERM)
	p.again(t)
	c.hears("discontinuity restarted")
	require.Len(t, c.find("ann"), 1)
}

func TestCache_server_stalled_and_back(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url(), brisk)
	c.put(7, entryAt(1, 2, 5))
	c.all()
	p.Signal(syscall.SIGSTOP)
	e := entryAt(1, 3, 5)
	c.Put(7, &e)
	began := time.Now()
	c.unknown()
	require.Less(t, time.Since(began), prompt)
	c.outage()
	p.Signal(syscall.SIGCONT)
	c.hears("discontinuity outage")
	c.put(7, entryAt(1, 4, 5))
	require.Len(t, c.find("ann"), 1)
}

func TestCache_flushed(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url(), brisk)
	c.put(7, entryAt(1, 2, 5))
	c.all()
	require.NoError(t, p.raw(t).FlushAll(context.Background()).Err())
	c.put(7, entryAt(1, 2, 5))
	require.True(t, c.has("lost 7"))
	c.hears("discontinuity data-lost")
	require.Len(t, c.find("ann"), 1)
}

func TestCache_readonly(t *testing.T) {
	p, other := launch(t), launch(t)
	c := openCache(t, p.url(), brisk)
	c.put(7, entryAt(1, 2, 5))
	c.all()
	raw := p.raw(t)
	require.NoError(t, raw.ReplicaOf(context.Background(), "127.0.0.1", fmt.Sprint(other.port)).Err())
	e := entryAt(1, 3, 5)
	c.Put(7, &e)
	c.up(false)
	c.outage()
	require.NoError(t, raw.ReplicaOf(context.Background(), "NO", "ONE").Err())
	c.up(true)
	poll(t, soon, "users are written again", func() bool { return c.Stats()[0].Discontinuities > 0 })
	c.put(7, entryAt(1, 4, 5))
	require.Len(t, c.find("ann"), 1)
}

func TestCache_a_server_that_never_answers(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0") // accepts, and says nothing
	require.NoError(t, err)
	defer l.Close()
	began := time.Now()
	c := openCache(t, "redis://"+l.Addr().String(), brisk)
	require.Less(t, time.Since(began), prompt)
	e := entryAt(1, 2, 5)
	c.Put(7, &e)
	c.unknown()
	c.outage()
	c.settle()
	require.Positive(t, c.Stats()[0].Dropped)
	require.Empty(t, c.all())
	require.Greater(t, c.Stats()[0].LastAnswer, c.options.Outage)
}

// A node that starts while its cache is away has its users written once it comes.
func TestCache_away_at_the_start(t *testing.T) {
	p := launch(t)
	p.Kill()
	c := openCache(t, p.url(), brisk)
	c.outage()
	p.again(t)
	c.hears("discontinuity outage")
}

// cutter passes bytes on to a server, until it is told to break all connections
// after so many bytes of answers.
type cutter struct {
	net.Listener
	to string

	mu   sync.Mutex
	left int // bytes of answers until the cut; < 0 = none
}

func newCutter(t *testing.T, to string) *cutter {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	k := &cutter{Listener: l, to: to, left: -1}
	var all sync.WaitGroup
	all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			all.Go(func() { k.serve(&all, conn) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		k.cut(0)
		all.Wait()
	})
	return k
}

func (k *cutter) url() string { return "redis://" + k.Addr().String() }

func (k *cutter) cut(after int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.left = after
}

// pass returns how many of n bytes of answers may pass.
func (k *cutter) pass(n int) int {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.left < 0 {
		return n
	}
	n = min(n, k.left)
	if k.left -= n; k.left == 0 {
		k.left = -1 // one connection is cut, and those after it work
		return -n - 1
	}
	return n
}

func (k *cutter) serve(all *sync.WaitGroup, conn net.Conn) {
	defer conn.Close()
	server, err := net.Dial("tcp", k.to)
	if err != nil {
		return
	}
	defer server.Close()
	all.Go(func() {
		buf := make([]byte, 4096)
		for {
			n, err := conn.Read(buf)
			if err != nil {
				_ = server.Close()
				return
			}
			_, _ = server.Write(buf[:n])
		}
	})
	buf := make([]byte, 4096)
	for {
		n, err := server.Read(buf)
		if err != nil {
			return
		}
		may := k.pass(n)
		if may < 0 {
			_, _ = conn.Write(buf[:-may-1])
			return
		}
		_, _ = conn.Write(buf[:may])
	}
}

// Wherever a connection breaks, what was put is there afterwards, and of those
// whose answer was lost nobody stays unaware that the entry had been missing.
func TestCache_connection_cut_in_a_pipeline(t *testing.T) {
	p := launch(t)
	for _, after := range []int{1, 2, 5, 7, 40, 75, 120, 149} {
		t.Run(fmt.Sprint(after), func(t *testing.T) {
			k := newCutter(t, p.address())
			c := openCache(t, k.url(), func(o *CacheOptions) {
				o.Lanes, o.Check, o.Outage, o.Deadline, o.Failover = 1, time.Hour, soon, 2*time.Second, soon
			})
			// Their entries were there, and are gone without anybody knowing. That
			// there was none takes five bytes to say.
			const users = 30
			k.cut(after)
			l := c.shards[0].lanes[0]
			l.mu.Lock()
			for i := range users {
				e := entryAt(1, 2, 5)
				e.User = presence.PublicID(fmt.Sprint("u", i))
				l.pending = append(l.pending, cacheWrite{user: presence.UserID(i + 1), entry: &e})
				l.accepted++
			}
			l.mu.Unlock()
			l.sendNow()
			var names []presence.PublicID
			for i := range users {
				names = append(names, presence.PublicID(fmt.Sprint("u", i)))
			}
			c.settle()
			require.Len(t, c.find(names...), users)
			for i := range users {
				require.True(t, c.has(fmt.Sprintf("lost %d", i+1)), "user %d", i+1)
			}
			require.Len(t, c.all(), users, "each is told once")
			require.Zero(t, c.Stats()[0].Dropped)
		})
	}
}

func TestCache_standby_takes_over_and_nothing_flaps(t *testing.T) {
	p, q := launch(t), launch(t)
	both := p.url() + "|" + q.url()
	c := openCache(t, both, brisk)
	d := openCache(t, both, brisk, func(o *CacheOptions) { o.Stage, o.Failover = c.options.Stage, time.Hour })
	c.put(7, entryAt(1, 2, 5))
	require.Len(t, d.find("ann"), 1)
	c.all()
	p.Kill()
	c.hears("discontinuity takeover")
	d.hears("discontinuity takeover") // it follows, however patient it is
	c.put(7, entryAt(1, 3, 5))
	require.True(t, c.has("lost 7"))
	require.Len(t, d.find("ann"), 1)
	require.True(t, c.Stats()[0].Standby)

	p.again(t)
	e := openCache(t, both, brisk, func(o *CacheOptions) { o.Stage = c.options.Stage })
	require.True(t, e.Stats()[0].Standby, "a node that starts now finds the right one")
	require.Len(t, e.find("ann"), 1)
	c.all()
	looks := func() uint64 { return c.shards[0].counts.discontinuities.Load() }
	before := looks()
	raw := p.raw(t)
	poll(t, soon, "the primary was looked at many times", func() bool {
		n, _ := raw.Info(context.Background(), "commandstats").Result()
		var calls int
		_, _ = fmt.Sscanf(infoField(n, "cmdstat_eval"), "calls=%d", &calls)
		return calls > 20
	})
	require.True(t, c.Stats()[0].Standby)
	require.Equal(t, before, looks())

	q.Signal(syscall.SIGSTOP)
	c.hears("discontinuity takeover")
	poll(t, soon, "all are back at the primary", func() bool { return !c.Stats()[0].Standby && !d.Stats()[0].Standby })
	c.put(7, entryAt(1, 4, 5))
	d.up(true)
	require.Len(t, d.find("ann"), 1)
	q.Signal(syscall.SIGCONT)
}

// A later session's entry stands in the end, whoever writes how often.
func TestCache_superseded_race(t *testing.T) {
	c := onShared(t)
	d := openCache(t, c.options.Shards[0], func(o *CacheOptions) {
		o.Stage, o.Deadline, o.Outage, o.Failover = c.options.Stage, 2*time.Second, 5*time.Second, 5*time.Second
	})
	const users = 200
	var writing sync.WaitGroup
	for session, each := range map[model.Session]*cacheCase{5: c, 9: d} {
		writing.Go(func() {
			for i := range 20 {
				for u := range users {
					e := entryAt(1, float64(i), session)
					e.User, e.First = presence.PublicID(fmt.Sprint(u)), i == 0
					e.Node.Name = fmt.Sprint("n", session)
					each.Put(presence.UserID(u+1), &e)
				}
			}
		})
	}
	writing.Wait()
	c.settle()
	d.settle()
	// What was restored may be a fix older than the last; the next one mends that.
	last := func(u int) model.Entry {
		e := entryAt(1, 99, 9)
		e.User, e.Node.Name = presence.PublicID(fmt.Sprint(u)), "n9"
		return e
	}
	var names []presence.PublicID
	for u := range users {
		e := last(u)
		d.Put(presence.UserID(u+1), &e)
		names = append(names, e.User)
	}
	for i, f := range d.find(names...) {
		require.True(t, sameEntry(last(i), f.Entry))
	}
	require.Empty(t, d.all(), "the later session is told nothing")
	for u := range users {
		e := last(u)
		e.Session, e.Node.Name = 5, "n5"
		c.Put(presence.UserID(u+1), &e)
	}
	c.settle()
	for u := range users {
		require.True(t, c.has(fmt.Sprintf("superseded %d by n9#17 9", u+1)))
	}
	require.Len(t, d.find(names...), users)
	for _, f := range d.find(names...) {
		require.EqualValues(t, 9, f.Session)
	}
	s := c.Stats()[0]
	require.GreaterOrEqual(t, s.Restored, uint64(users))
	require.GreaterOrEqual(t, s.Superseded, s.Restored)
}

func TestCache_queue_full(t *testing.T) {
	p := launch(t)
	const bound = 10
	c := openCache(t, p.url(), func(o *CacheOptions) { o.Queue, o.Lanes, o.Outage, o.Deadline, o.Failover = bound, 1, soon, soon, soon })
	p.Signal(syscall.SIGSTOP)
	for i := range 3 * bound {
		e := entryAt(1, 2, 5)
		e.User = presence.PublicID(fmt.Sprint(i))
		c.Put(presence.UserID(i+1), &e)
	}
	require.Equal(t, bound, c.Stats()[0].Queued)
	require.EqualValues(t, 2*bound, c.Stats()[0].Full)
	p.Signal(syscall.SIGCONT)
	c.settle()
	require.EqualValues(t, bound, c.Stats()[0].Written)
}

func TestCache_locate_ends_with_its_context(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url(), func(o *CacheOptions) { o.Outage, o.Deadline, o.Failover = soon, soon, soon })
	p.Signal(syscall.SIGSTOP)
	e := entryAt(1, 2, 5)
	c.Put(7, &e)
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	began := time.Now()
	_, err := c.Locate(ctx, []presence.PublicID{"ann"})
	require.ErrorIs(t, err, registry.ErrUnreachable)
	require.Less(t, time.Since(began), prompt)
	p.Signal(syscall.SIGCONT)
	c.settle()
	require.Empty(t, c.shards[0].lanes[0].waiters, "who leaves is forgotten")
	require.Empty(t, c.shards[0].lanes[1].waiters)
}

func TestCache_close_writes_what_is_queued(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url())
	for i := range 5000 {
		e := entryAt(1, 2, 5)
		e.User, e.First = presence.PublicID(fmt.Sprint(i)), true
		c.Put(presence.UserID(i+1), &e)
	}
	require.NoError(t, c.Close(context.Background()))
	require.EqualValues(t, 5001, p.raw(t).DBSize(context.Background()).Val(), "and the shard's own key")
	e := entryAt(1, 2, 5)
	c.Put(1, &e)
	require.EqualValues(t, 1, c.Stats()[0].Full)
	require.NoError(t, c.Close(context.Background()))
}

func TestCache_close_while_full_ends_with_its_context(t *testing.T) {
	p := launch(t)
	c := openCache(t, p.url(), func(o *CacheOptions) {
		o.Queue, o.Outage, o.Deadline, o.Failover = 100, time.Minute, time.Minute, time.Minute
	})
	p.Signal(syscall.SIGSTOP)
	for i := range 500 {
		e := entryAt(1, 2, 5)
		e.User = presence.PublicID(fmt.Sprint(i))
		c.Put(presence.UserID(i+1), &e)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	began := time.Now()
	require.ErrorIs(t, c.Close(ctx), context.DeadlineExceeded)
	require.Less(t, time.Since(began), prompt)
	s := c.Stats()[0]
	require.Zero(t, s.Queued)
	require.EqualValues(t, 500, s.Written+s.Full+s.Dropped)
}

func TestCache_on_a_cluster(t *testing.T) {
	c := openCache(t, launchCluster(t)[0].url(), func(o *CacheOptions) { o.Deadline, o.Outage, o.Failover = 2*time.Second, 5*time.Second, 5*time.Second })
	require.True(t, c.shards[0].servers[0].client.Load().cluster)
	var names []presence.PublicID
	for i := range 300 {
		e := entryAt(1, 2, 5)
		e.User, e.First = presence.PublicID(fmt.Sprint(i)), true
		c.Put(presence.UserID(i+1), &e)
		names = append(names, e.User)
	}
	require.Len(t, c.find(names...), 300)
	require.Empty(t, c.all())
	late := entryAt(1, 2, 9)
	late.Node.Name = "n2"
	c.put(7, late)
	c.put(7, entryAt(1, 2, 5))
	require.Contains(t, c.all(), "superseded 7 by n2#17 9")
	require.EqualValues(t, 9, c.find("ann")[0].Session)
	_, ours, err := c.Claim(context.Background(), model.Entry{User: "ann", Session: 10}, func(model.Instance) bool { return true })
	require.NoError(t, err)
	require.True(t, ours)
	e := c.find("ann")[0].Entry
	c.Drop(7, &e)
	require.Empty(t, c.find("ann"))
	require.Zero(t, c.Stats()[0].Errors)
}

func TestCause_repeats_nothing_that_was_sent(t *testing.T) {
	p := launch(t)
	err := p.raw(t).Do(context.Background(), "sett", "kith:s:user:ann", `{"lat":37.5665432}`).Err()
	require.ErrorContains(t, err, "37.5", "Redis repeats arguments")
	require.Equal(t, "ERR unknown command", cause(err))
	for _, err := range []error{
		nil, context.Canceled, context.DeadlineExceeded, syscall.ECONNREFUSED, errors.New("user:ann 37.5"), errLookReply,
		fmt.Errorf("x: %w", net.ErrClosed),
	} {
		require.NotContains(t, cause(err), "ann")
	}
	var out bytes.Buffer
	_, _ = fmt.Fprint(&out, (&cacheShard{name: "one"}).unreachable(err))
	require.Equal(t, "location cache, shard one: ERR unknown command: redis did not answer", out.String())
}
