package redisbridge

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// together queues writes so that they go out in one batch, as after a stall.
func (c *cacheCase) together(writes ...cacheWrite) {
	l := c.lane(writes[0].entry.User)
	l.mu.Lock()
	l.pending = append(l.pending, writes...)
	l.accepted += uint64(len(writes))
	l.mu.Unlock()
	l.sendNow()
	c.settle()
}

// laterEntry puts there what another node wrote for a later session of ann.
func laterEntry(t *testing.T, c *cacheCase, raw redis.UniversalClient) string {
	t.Helper()
	later := entryAt(3, 4, 9)
	later.Node.Name = "n2"
	text, _ := appendEntry(nil, &later)
	require.NoError(t, raw.Set(context.Background(), c.keys.user("ann"), string(text), 0).Err())
	return string(text)
}

// What a session that has ended says late hides no later one, however much of it
// comes at once.
func TestCache_many_writes_of_a_superseded_session(t *testing.T) {
	a, b := entryAt(1, 2, 5), entryAt(1, 2.5, 5)
	for name, test := range map[string]struct {
		writes []cacheWrite
		hears  []string
	}{
		"puts":       {[]cacheWrite{{user: 7, entry: &a}, {user: 7, entry: &b}}, []string{"superseded 7 by n2#17 9"}},
		"put, drop":  {[]cacheWrite{{user: 7, entry: &a}, {user: 7, entry: &a, drop: true}}, nil},
		"drop, put":  {[]cacheWrite{{user: 7, entry: &a, drop: true}, {user: 7, entry: &b}}, []string{"superseded 7 by n2#17 9"}},
		"drop, drop": {[]cacheWrite{{user: 7, entry: &a, drop: true}, {user: 7, entry: &a, drop: true}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
				want := laterEntry(t, c, raw)
				c.together(test.writes...)
				require.Equal(t, test.hears, c.all())
				require.Equal(t, want, raw.Get(context.Background(), c.keys.user("ann")).Val())
				require.EqualValues(t, len(test.writes), c.Stats()[0].Written, "what another makes good is done too")
			})
		})
	}
}

// Of those whose answer was lost nobody stays unaware that the entry had been
// missing, also who wrote twice in a batch.
func TestCache_connection_cut_after_two_writes_each(t *testing.T) {
	k := newCutter(t, launch(t).address())
	c := openCache(t, k.url(), func(o *CacheOptions) {
		o.Lanes, o.Check, o.Outage, o.Deadline, o.Failover = 1, time.Hour, soon, 2*time.Second, soon
	})
	const users = 30
	k.cut(1)
	var writes []cacheWrite
	for round := range 2 {
		for i := range users {
			e := entryAt(1, 2+float64(round), 5)
			e.User = presence.PublicID(fmt.Sprint("u", i))
			writes = append(writes, cacheWrite{user: presence.UserID(i + 1), entry: &e})
		}
	}
	c.together(writes...)
	for i := range users {
		require.True(t, c.has(fmt.Sprintf("lost %d", i+1)), "user %d", i+1)
	}
}

// afterPuts does something once, between a batch and what follows from it.
type afterPuts struct {
	once sync.Once
	do   func()
}

func (*afterPuts) DialHook(next redis.DialHook) redis.DialHook          { return next }
func (*afterPuts) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (h *afterPuts) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		err := next(ctx, cmds)
		if cmds[0].Name() == "set" {
			h.once.Do(h.do)
		}
		return err
	}
}

// Who signs off while an earlier session's entry stands in the place of theirs is
// not brought back by the repair.
func TestCache_sign_off_before_the_repair(t *testing.T) {
	url := mini(t).url()
	early := openCache(t, url)
	late := openCache(t, url, func(o *CacheOptions) {
		o.Stage, o.Node = early.options.Stage, model.Instance{Name: "n2", Epoch: 17}
	})
	e := entryAt(3, 4, 9)
	e.Node, e.First = late.Node(), true
	late.put(7, e)
	early.shards[0].servers[0].client.Load().redis.AddHook(&afterPuts{do: func() {
		late.Drop(7, &e)
		late.settle()
	}})
	early.put(7, entryAt(1, 2, 5))
	require.Equal(t, []string{"superseded 7 by n2#17 9"}, early.all())
	require.Empty(t, early.find("ann"))
}

// A List that is not whole can be told by its length.
func TestList_of_more_than_there_may_be(t *testing.T) {
	onBoth(t, func(t *testing.T, b *bridge) {
		raw, err := rawOf(b)
		require.NoError(t, err)
		defer raw.Close()
		for i := range registry.MaxInstances + 100 {
			member := redis.Z{Score: 1, Member: fmt.Sprintf("n%d#1", i)}
			require.NoError(t, raw.ZAdd(context.Background(), b.keys.instances(), member).Err())
		}
		require.Greater(t, len(must[registry.Listing](t, b, registry.List{}).Rows), registry.MaxInstances)
	})
}
