package redisbridge

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// locate stores a position of a user.
func (c *cacheCase) locate(user presence.PublicID, lasts time.Duration) {
	c.Put(1, &model.Entry{
		User: user, At: geo.Point{Lat: 1, Lng: 2}, TS: 3, Located: true, First: true,
		Node: c.Node(), Session: 4, Lasts: presence.Millis(lasts.Milliseconds()),
	})
	c.settle()
}

// hasPosition waits until the user's entry can be read, and reports whether it has a position.
func (c *cacheCase) hasPosition(user presence.PublicID) bool {
	c.tb.Helper()
	var e model.Entry
	poll(c.tb, time.Minute, "the entry is read", func() bool {
		e, _ = c.Lookup(c.tb.Context(), user)
		return e.Session != 0
	})
	return e.Located
}

// requireRollback checks that old entries have lost their positions, and that new ones have them.
func (c *cacheCase) requireRollback(old ...presence.PublicID) {
	c.tb.Helper()
	for _, user := range old {
		require.False(c.tb, c.hasPosition(user), user)
	}
	poll(c.tb, time.Minute, "a new position counts", func() bool {
		c.locate("new", 0)
		return c.hasPosition("new")
	})
	for _, user := range old {
		require.False(c.tb, c.hasPosition(user), user)
	}
}

func restartFromSnapshot(t *testing.T, p *process) {
	require.NoError(t, p.raw(t).Save(t.Context()).Err())
	p.Kill()
	p.again(t)
}

func TestRB8_ASnapshotHasNoPositions(t *testing.T) {
	t.Parallel()
	for name, check := range map[string]time.Duration{"noticed by the watch": 30 * time.Millisecond, "read before the next look": time.Hour} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := launch(t)
			c := openCache(t, p.url(), func(o *CacheOptions) { o.Check = check })
			c.locate("phone", 0)
			c.locate("tracker", 2*time.Hour)
			require.True(t, c.hasPosition("phone"))
			require.True(t, c.hasPosition("tracker"))
			restartFromSnapshot(t, p)
			c.requireRollback("phone", "tracker")

			later := openCache(t, p.url(), func(o *CacheOptions) { o.Stage = c.options.Stage })
			require.False(t, later.hasPosition("phone"), "a node that has not seen the restart")

			held, ours, err := c.Claim(t.Context(), model.Entry{User: "phone", Session: 5}, nil)
			require.NoError(t, err)
			require.True(t, ours)
			require.False(t, held.Located, "a claim does not renew the position")
		})
	}
}

func TestRB8_ARollbackIsNoticedWithoutINFO(t *testing.T) {
	t.Parallel()
	p := launch(t, "--user", "kith", "on", ">pw", "~*", "+@all", "-@dangerous")
	c, raw := openCache(t, "redis://kith:pw@"+p.address()), p.raw(t)
	c.locate("old", 0)
	require.NoError(t, raw.Save(t.Context()).Err())
	for range 2 { // so that the node has the reply to a look that the snapshot lacks
		before := raw.HGetAll(t.Context(), c.keys.cacheShard()).Val()["looked"]
		poll(t, 10*time.Second, "it looks again", func() bool { return raw.HGet(t.Context(), c.keys.cacheShard(), "looked").Val() != before })
	}
	p.Kill()
	p.again(t)
	poll(t, time.Minute, "users are told to write again", func() bool { return c.has("discontinuity restarted") })
	c.requireRollback("old")
}

func TestRB8_AFormerStandbyHasNoPositions(t *testing.T) {
	t.Parallel()
	primary, standby := launch(t), launch(t)
	c := openCache(t, primary.url()+"|"+standby.url())
	c.locate("old", 0)
	for term, next := range []*process{standby, primary} { // another node changes over twice
		require.NoError(t, next.raw(t).HSet(t.Context(), c.keys.cacheShard(), "term", term+1).Err())
		poll(t, time.Minute, "it follows", func() bool { return c.has("discontinuity takeover") })
		c.all()
	}
	c.requireRollback("old")
}

// Meanwhile nodes drop their writes, also the deletions.
func TestRB8_AnOutageLeavesNoPositions(t *testing.T) {
	t.Parallel()
	p := launch(t)
	c, raw := openCache(t, p.url(), brisk), p.raw(t)
	poll(t, time.Minute, "it is written", func() bool {
		c.locate("old", 0)
		return raw.Exists(t.Context(), c.keys.user("old")).Val() == 1
	})
	require.NoError(t, raw.ConfigSet(t.Context(), "maxmemory", "1").Err())
	poll(t, time.Minute, "it is out", c.shards[0].out.Load)
	require.NoError(t, raw.ConfigSet(t.Context(), "maxmemory", "0").Err())
	c.requireRollback("old")
}

// The key of the look is on another primary, which keeps running.
func TestRB8_APrimaryOfARedisClusterRestarts(t *testing.T) {
	t.Parallel()
	nodes := launchCluster(t)
	c := openCache(t, nodes[0].url())
	_, watched := slotOwner(t, nodes, c.keys.cacheShard())
	user, owner := presence.PublicID(""), watched
	for n := 1; owner == watched; n++ {
		user = presence.PublicID(strings.Repeat("u", n))
		_, owner = slotOwner(t, nodes, c.keys.user(user))
	}
	c.locate(user, 0)
	require.True(t, c.hasPosition(user))
	restartFromSnapshot(t, nodes[owner])
	c.requireRollback(user)
}
