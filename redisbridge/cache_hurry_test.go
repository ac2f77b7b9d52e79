package redisbridge

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// TestCache_one_shard_hangs: as long as it is not out yet, those who look for friends
// find the ones of the other shard in the time that they have, and the other is
// charged with nothing.
func TestCache_one_shard_hangs(t *testing.T) {
	t.Parallel()
	one, two := mini(t), newSieve(t, mini(t).Addr())
	c := openCache(t, one.url(), func(o *CacheOptions) {
		o.Shards = append(o.Shards, two.url())
		o.Deadline, o.Outage, o.Failover = 4*time.Second, time.Hour, time.Hour
	})
	for i, user := range crowdNames() {
		e := entryAt(1, 2, 5)
		e.User, e.First = user, true
		c.Put(presence.UserID(i+1), &e)
	}
	require.Len(t, c.find(crowdNames()...), crowd)
	there := len(one.Keys()) - 1
	require.Positive(t, there)
	require.Less(t, there, crowd)

	two.use(sieveRule{holds: func(up bool, _ []byte) bool { return up }})
	for i, user := range crowdNames() { // some of them hang
		e := entryAt(1, 2, 5)
		e.User = user
		c.Put(presence.UserID(i+1), &e)
	}
	for range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), c.options.Deadline)
		found, err := c.Locate(ctx, crowdNames())
		cancel()
		require.ErrorIs(t, err, registry.ErrUnreachable)
		require.Len(t, found, there)
	}
	require.Zero(t, c.Stats()[0].Errors)
	require.Zero(t, c.shards[0].server().work.trouble())
	require.Positive(t, c.Stats()[1].Errors)
}

// TestCache_who_has_no_time_left says nothing about a server; who had a deadline does.
func TestCache_who_has_no_time_left(t *testing.T) {
	s := newSieve(t, mini(t).Addr())
	c := openCache(t, s.url(), func(o *CacheOptions) {
		o.Deadline, o.Outage, o.Failover, o.Check = time.Second, time.Hour, time.Hour, time.Hour
	})
	c.put(7, entryAt(1, 2, 5))
	s.use(sieveRule{holds: func(up bool, b []byte) bool { return up && !bytes.Contains(b, []byte("cache:")) }})
	before := c.Stats()[0].Errors
	for name, ask := range map[string]func(ctx context.Context) error{
		"locate": func(ctx context.Context) error {
			_, err := c.Locate(ctx, []presence.PublicID{"ann"})
			return err
		},
		"claim": func(ctx context.Context) error {
			_, _, err := c.Claim(ctx, model.Entry{User: "ann", Session: 5}, nil)
			return err
		},
	} {
		short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		require.ErrorIs(t, ask(short), registry.ErrUnreachable, name)
		cancel()
		over, cancel := context.WithCancel(t.Context())
		cancel()
		require.ErrorIs(t, ask(over), registry.ErrUnreachable, name)
		require.Equal(t, before, c.Stats()[0].Errors, fmt.Sprint(name, " in a hurry"))
		require.Zero(t, c.shards[0].server().work.trouble())
	}
	_, err := c.Locate(t.Context(), []presence.PublicID{"ann"})
	require.ErrorIs(t, err, registry.ErrUnreachable)
	require.Equal(t, before+1, c.Stats()[0].Errors)
	require.Positive(t, c.shards[0].server().work.trouble())
}
