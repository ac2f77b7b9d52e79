package redisbridge

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// heard are the events of a Cache, as text.
type heard struct {
	mu     sync.Mutex
	events []string
}

func (h *heard) say(format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, fmt.Sprintf(format, args...))
}

func (h *heard) Lost(user presence.UserID) { h.say("lost %d", user) }

func (h *heard) Superseded(user presence.UserID, by model.Instance, s model.Session) {
	h.say("superseded %d by %v %d", user, by, s)
}

func (h *heard) Discontinuity(_ string, why DiscontinuityKind) { h.say("discontinuity %v", why) }

// all returns what was heard since the last time.
func (h *heard) all() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	defer func() { h.events = nil }()
	return h.events
}

func (h *heard) has(event string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, e := range h.events {
		if e == event {
			return true
		}
	}
	return false
}

// cacheCase is a Cache under test.
type cacheCase struct {
	*cache
	*heard
	tb  testing.TB
	log *bytes.Buffer // read it after Close
}

// brisk caches notice faults within moments, also those that are none on a machine
// that is busy.
func brisk(o *CacheOptions) {
	o.Deadline, o.Outage, o.Failover = 300*time.Millisecond, 600*time.Millisecond, 600*time.Millisecond
}

// openCache opens a Cache on a stage of its own, under guard.
func openCache(tb testing.TB, url string, change ...func(*CacheOptions)) *cacheCase {
	tb.Helper()
	c := &cacheCase{heard: &heard{}, tb: tb, log: &bytes.Buffer{}}
	o := DefaultCacheOptions()
	o.Shards, o.Stage, o.Node = []string{url}, newStage(), model.Instance{Name: "n1", Epoch: 17}
	o.Deadline, o.Outage, o.Failover, o.Check = 5*time.Second, 10*time.Second, 10*time.Second, 30*time.Millisecond
	o.Linger = time.Millisecond
	o.Logger = slog.New(slog.NewTextHandler(c.log, &slog.HandlerOptions{
		Level: slog.LevelDebug,
		ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr { // its digits may be those of a position
			if a.Key == slog.TimeKey || a.Value.Kind() == slog.KindDuration {
				return slog.Attr{}
			}
			return a
		},
	}))
	for _, f := range change {
		f(&o)
	}
	o.hook = newGuard(tb, o.Stage)
	opened, err := OpenCache(o, c.heard)
	require.NoError(tb, err)
	c.cache = opened.impl.(*cache)
	tb.Cleanup(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		_ = c.Close(ctx)
		require.NotContains(tb, c.log.String(), "37.5")
		require.NotRegexp(tb, `\bann\b`, c.log.String())
	})
	return c
}

// settle waits until all that was put is answered.
func (c *cacheCase) settle() {
	c.tb.Helper()
	poll(c.tb, 10*time.Second, "all writes are answered", func() bool {
		queued := 0
		for _, s := range c.Stats() {
			queued += s.Queued
		}
		return queued == 0
	})
}

func (c *cacheCase) put(user presence.UserID, e model.Entry) {
	c.tb.Helper()
	c.Put(user, &e)
	c.settle()
}

func (c *cacheCase) find(names ...presence.PublicID) (found []Found) {
	c.tb.Helper()
	var err error
	poll(c.tb, soon, "a lookup is answered", func() bool { // a busy machine can miss a deadline that the test has shortened
		found, err = c.Locate(context.Background(), names)
		return err == nil || c.options.Deadline >= DefaultCacheOptions().Deadline
	})
	require.NoError(c.tb, err)
	return found
}

// onShared is a Cache on the shared server, whose keys go with the test.
func onShared(t *testing.T, change ...func(*CacheOptions)) *cacheCase {
	t.Helper()
	c := openCache(t, realRedis(t), append([]func(*CacheOptions){func(o *CacheOptions) {
		o.Deadline, o.Outage, o.Failover = 10*time.Second, 20*time.Second, 20*time.Second // others use it too
	}}, change...)...)
	forgetCache(t, c.cache)
	return c
}

// forgetCache removes a cache's keys at the end of the test.
func forgetCache(tb testing.TB, c *cache) {
	tb.Helper()
	o := c.shards[0].servers[0].settings.Simple()
	prefix := c.keys.prefix
	tb.Cleanup(func() {
		raw := redis.NewClient(&redis.Options{Addr: o.Addr, DB: o.DB, Protocol: 2, DisableIdentity: true})
		defer raw.Close()
		keys := raw.Scan(context.Background(), 0, escapeGlob(prefix)+"*", 1000).Iterator()
		for key := range keys.Vals(context.Background()) {
			_ = raw.Unlink(context.Background(), key).Err()
		}
	})
}

// eachRedis runs a test on miniredis and on a real server.
func eachRedis(t *testing.T, test func(t *testing.T, c *cacheCase, raw redis.UniversalClient)) {
	run := func(name string, open func(t *testing.T) *cacheCase) {
		t.Run(name, func(t *testing.T) {
			c := open(t)
			o := c.shards[0].servers[0].settings.Simple()
			raw := redis.NewClient(&redis.Options{Addr: o.Addr, DB: o.DB, Protocol: 2, DisableIdentity: true})
			t.Cleanup(func() { _ = raw.Close() })
			test(t, c, raw)
		})
	}
	run("mini", func(t *testing.T) *cacheCase { return openCache(t, mini(t).url()) })
	run("real", func(t *testing.T) *cacheCase { return onShared(t) })
}

func TestCache_put_and_locate(t *testing.T) {
	eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
		ann, bo := entryAt(37.5665432, 126.9780987, 5), entryAt(-1, -2, 6)
		ann.First, bo.First, bo.User = true, true, "bo"
		bo.Lasts = 45 * 60_000
		c.Put(1, &ann)
		c.Put(2, &bo)
		found := c.find("cy", "bo", "dee", "ann")
		require.Len(t, found, 2)
		require.Equal(t, 1, found[0].Index)
		require.Equal(t, 3, found[1].Index)
		ann.First, bo.First = false, false
		require.True(t, sameEntry(bo, found[0].Entry))
		require.True(t, sameEntry(ann, found[1].Entry))
		require.Empty(t, c.all())
		require.Empty(t, c.find())
		ttl := raw.TTL(context.Background(), c.keys.user("ann")).Val()
		require.InDelta(t, 600, ttl.Seconds(), 2)
		ttl = raw.TTL(context.Background(), c.keys.user("bo")).Val()
		require.InDelta(t, 2700, ttl.Seconds(), 2)
	})
}

func TestCache_old_values_tell(t *testing.T) {
	earlier, later := entryAt(1, 2, 4), entryAt(1, 2, 9)
	earlier.Node.Name, later.Node.Name = "n0", "n2"
	value := func(e model.Entry) string {
		text, _ := appendEntry(nil, &e)
		return string(text)
	}
	moved := entryAt(8, 9, 5)
	for name, tt := range map[string]struct {
		old    string
		first  bool
		events []string
		stands string // "" = what was put
		bad    uint64
	}{
		"nothing, at first":          {first: true},
		"nothing, later":             {events: []string{"lost 7"}},
		"own":                        {old: value(moved)},
		"an earlier session":         {old: value(earlier)},
		"a later session":            {old: value(later), events: []string{"superseded 7 by n2#17 9"}, stands: value(later)},
		"a later session, at first":  {old: value(later), first: true, events: []string{"superseded 7 by n2#17 9"}, stands: value(later)},
		"what is no entry":           {old: "hello", events: []string{"lost 7"}, bad: 1},
		"what is no entry, at first": {old: "hello", first: true, bad: 1},
	} {
		t.Run(name, func(t *testing.T) {
			eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
				if tt.old != "" {
					require.NoError(t, raw.Set(context.Background(), c.keys.user("ann"), tt.old, 0).Err())
				}
				e := entryAt(1, 2, 5)
				e.First = tt.first
				c.put(7, e)
				want := tt.stands
				if want == "" {
					want = value(e)
				}
				require.Equal(t, want, raw.Get(context.Background(), c.keys.user("ann")).Val())
				require.Positive(t, raw.TTL(context.Background(), c.keys.user("ann")).Val())
				require.Equal(t, tt.events, c.all())
				require.Equal(t, tt.bad, c.Stats()[0].Malformed)
			})
		})
	}
}

func TestCache_a_foreign_type_is_replaced(t *testing.T) {
	eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
		ctx, e := context.Background(), entryAt(1, 2, 5)
		for name, make := range map[string]func(key string) error{
			"list": func(key string) error { return raw.RPush(ctx, key, "x").Err() },
			"hash": func(key string) error { return raw.HSet(ctx, key, "x", "y").Err() },
			"huge": func(key string) error { return raw.Set(ctx, key, string(bytes.Repeat([]byte("x"), 1<<20)), 0).Err() },
		} {
			require.NoError(t, make(c.keys.user("ann")))
			require.Empty(t, c.find("ann"), name)
			e.First = true
			c.put(7, e)
			require.Len(t, c.find("ann"), 1, name)

			require.NoError(t, raw.Del(ctx, c.keys.user("ann")).Err())
			require.NoError(t, make(c.keys.user("ann")))
			c.Drop(7, &e)
			c.settle()
			require.EqualValues(t, 1, raw.Exists(ctx, c.keys.user("ann")).Val(), name)
			held, ours, err := c.Claim(ctx, e, nil)
			require.NoError(t, err, name)
			require.True(t, ours)
			require.Equal(t, model.Session(5), held.Session)
			require.Len(t, c.find("ann"), 1, name)
			require.NoError(t, raw.Del(ctx, c.keys.user("ann")).Err())
		}
		require.NotZero(t, c.Stats()[0].Malformed)
	})
}

func TestCache_drop_deletes_only_its_own(t *testing.T) {
	eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
		mine := entryAt(1, 2, 55)
		for name, change := range map[string]func(e *model.Entry){
			"earlier session": func(e *model.Entry) { e.Session = 5 },
			"other epoch":     func(e *model.Entry) { e.Node.Epoch = 7 },
			"other node":      func(e *model.Entry) { e.Node.Name = "xn1" },
		} {
			c.put(7, mine)
			other := mine
			change(&other)
			c.Drop(7, &other)
			require.Len(t, c.find("ann"), 1, name)
		}
		gone := mine
		gone.Located = false // where the user was does not matter
		c.Put(7, &mine)
		c.Drop(7, &gone)
		require.Empty(t, c.find("ann"))
		c.Drop(7, &gone)
		c.Put(7, &mine)
		require.Len(t, c.find("ann"), 1, "in order")
	})
}

func TestCache_entries_lapse(t *testing.T) {
	m := mini(t)
	c := openCache(t, m.url())
	c.put(7, entryAt(1, 2, 5))
	m.FastForward(599 * time.Second)
	require.Len(t, c.find("ann"), 1)
	m.FastForward(2 * time.Second)
	require.Empty(t, c.find("ann"))
}

func TestCache_claim(t *testing.T) {
	n1, n2 := model.Instance{Name: "n1", Epoch: 17}, model.Instance{Name: "n2", Epoch: 3}
	none := func(model.Instance) bool { return false }
	for name, tt := range map[string]struct {
		node    model.Instance // zero = nothing stands there
		session model.Session
		dead    bool
		ours    bool
		becomes model.Session
	}{
		"nothing":                       {ours: true, becomes: 50},
		"own, earlier":                  {node: n1, session: 40, ours: true, becomes: 50},
		"own, later":                    {node: n1, session: 60, ours: true, becomes: 60},
		"another's":                     {node: n2, session: 40, becomes: 40},
		"another's, later":              {node: n2, session: 60, becomes: 60},
		"a dead one's":                  {node: n2, session: 40, dead: true, ours: true, becomes: 50},
		"a dead one's, later":           {node: n2, session: 60, dead: true, ours: true, becomes: 61},
		"own name, an epoch that ended": {node: model.Instance{Name: "n1", Epoch: 16}, session: 60, ours: true, becomes: 61},
		"own name, an epoch to come":    {node: model.Instance{Name: "n1", Epoch: 18}, session: 40, becomes: 40},
	} {
		t.Run(name, func(t *testing.T) {
			eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
				there := entryAt(1, 2, tt.session)
				there.Node = tt.node
				text, _ := appendEntry(nil, &there)
				if tt.node.Epoch != 0 {
					require.NoError(t, raw.Set(context.Background(), c.keys.user("ann"), text, time.Minute).Err())
				}
				dead := none
				if tt.dead {
					dead = func(i model.Instance) bool { return i == tt.node }
				}
				held, ours, err := c.Claim(context.Background(), model.Entry{User: "ann", Session: 50}, dead)
				require.NoError(t, err)
				require.Equal(t, tt.ours, ours)
				require.Equal(t, tt.becomes, held.Session)
				require.Equal(t, presence.PublicID("ann"), held.User)
				found := c.find("ann")
				require.Len(t, found, 1)
				require.Equal(t, held.Session, found[0].Session)
				require.Equal(t, held.Node, found[0].Node)
				require.Equal(t, ours, found[0].Node == n1)
				require.Equal(t, !ours || tt.node == n1, found[0].Located, "only who had it knows where")
				if ours {
					require.Greater(t, raw.TTL(context.Background(), c.keys.user("ann")).Val(), 9*time.Minute)
				}
			})
		})
	}
}

func TestCache_claims_at_once_have_one_winner(t *testing.T) {
	c := onShared(t)
	d := openCache(t, c.options.Shards[0], func(o *CacheOptions) {
		o.Stage, o.Node, o.Deadline, o.Outage, o.Failover = c.options.Stage, model.Instance{Name: "n2", Epoch: 3}, 2*time.Second, 5*time.Second, 5*time.Second
	})
	gone := model.Instance{Name: "n0", Epoch: 1}
	dead := func(i model.Instance) bool { return i == gone }
	for i := range 200 {
		name := presence.PublicID(fmt.Sprint("user", i))
		if i%2 == 0 {
			e := entryAt(1, 2, 5)
			e.User, e.Node = name, gone
			c.put(1, e)
		}
		var wins [2]bool
		var claiming sync.WaitGroup
		for j, each := range []*cacheCase{c, d} {
			claiming.Go(func() {
				_, ours, err := each.Claim(context.Background(), model.Entry{User: name, Session: 9}, dead)
				if err != nil {
					t.Error(err)
				}
				wins[j] = ours
			})
		}
		claiming.Wait()
		require.NotEqual(t, wins[0], wins[1])
	}
}

// Of two who arrive at once on two nodes, at least one finds the other.
func TestCache_put_then_locate_meets(t *testing.T) {
	const rounds = 500
	c := onShared(t)
	d := openCache(t, c.options.Shards[0], func(o *CacheOptions) {
		o.Stage, o.Node, o.Deadline, o.Outage, o.Failover = c.options.Stage, model.Instance{Name: "n2", Epoch: 3}, 2*time.Second, 5*time.Second, 5*time.Second
	})
	arrive := func(at *cacheCase, user int, me, friend presence.PublicID) bool {
		e := entryAt(1, 2, 5)
		e.User, e.First, e.Node = me, true, at.Node()
		at.Put(presence.UserID(user+1), &e)
		found, err := at.Locate(context.Background(), []presence.PublicID{friend})
		if err != nil {
			t.Error(err)
		}
		return len(found) == 1
	}
	var workers sync.WaitGroup
	const parallel = 10
	for w := range parallel {
		workers.Go(func() {
			for i := range rounds / parallel {
				a, b := presence.PublicID(fmt.Sprintf("a%d-%d", w, i)), presence.PublicID(fmt.Sprintf("b%d-%d", w, i))
				other := make(chan bool)
				go func() { other <- arrive(d, w*rounds+i, b, a) }()
				if mine := arrive(c, w*rounds+i, a, b); !<-other && !mine {
					t.Error("neither found the other")
				}
			}
		})
	}
	workers.Wait()
	require.Empty(t, c.all())
	require.Empty(t, d.all())
}

func TestCache_batches_keep_order_and_lose_nothing(t *testing.T) {
	c := onShared(t, func(o *CacheOptions) { o.Batch = 7 })
	const users, fixes = 50, 40
	for i := range fixes {
		for u := range users {
			e := entryAt(1, float64(i), 5)
			e.User, e.First, e.TS = presence.PublicID(fmt.Sprint(u)), i == 0, presence.Millis(i)
			c.Put(presence.UserID(u+1), &e)
		}
	}
	names := make([]presence.PublicID, users)
	for u := range names {
		names[u] = presence.PublicID(fmt.Sprint(u))
	}
	found := c.find(names...)
	require.Len(t, found, users)
	for _, f := range found {
		require.Equal(t, presence.Millis(fixes-1), f.TS)
	}
	s := c.Stats()[0]
	require.EqualValues(t, users*fixes, s.Written)
	require.Greater(t, s.Batches, uint64(1))
	require.Zero(t, s.Full+s.Dropped+s.Lost+s.Errors)
	require.Empty(t, c.all())
}

func TestCache_many_names_in_several_commands_and_shards(t *testing.T) {
	one, two := mini(t), mini(t)
	c := openCache(t, one.url(), func(o *CacheOptions) { o.Shards = append(o.Shards, two.url()) })
	var names []presence.PublicID
	for i := range 3*maxKeys + 5 {
		e := entryAt(1, 2, 5)
		e.User, e.First, e.TS = presence.PublicID(fmt.Sprint("u", i)), true, presence.Millis(i)
		names = append(names, e.User)
		if i%3 > 0 {
			c.Put(presence.UserID(i+1), &e)
		}
	}
	found := c.find(names...)
	require.Len(t, found, len(names)-len(names)/3-1)
	for i, f := range found {
		require.Equal(t, names[f.Index], f.User)
		require.EqualValues(t, f.Index, f.TS)
		if i > 0 {
			require.Less(t, found[i-1].Index, f.Index)
		}
	}
	require.NotEmpty(t, one.Keys())
	require.InEpsilon(t, len(one.Keys()), len(two.Keys()), 0.3)

	two.Close()
	found, err := c.Locate(context.Background(), names)
	require.ErrorIs(t, err, registry.ErrUnreachable)
	require.NotContains(t, err.Error(), "user:")
	require.Len(t, found, len(one.Keys())-1, "what the other shard says is there")
}

func TestCache_SetNode_claims_as_the_new_instance(t *testing.T) {
	c := openCache(t, mini(t).url())
	_, ours, err := c.Claim(context.Background(), model.Entry{User: "ann", Session: 5}, nil)
	require.NoError(t, err)
	require.True(t, ours)
	c.SetNode(model.Instance{Name: "n1", Epoch: 18})
	held, ours, err := c.Claim(context.Background(), model.Entry{User: "ann", Session: 5}, nil)
	require.NoError(t, err)
	require.True(t, ours)
	require.Equal(t, model.Instance{Name: "n1", Epoch: 18}, held.Node)
	require.Equal(t, model.Session(6), held.Session)
}
