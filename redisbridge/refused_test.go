package redisbridge

import (
	"context"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// TestRB3_a_connection_that_is_refused_is_no_answer rotates the password under a
// bridge. go-redis leaves the commands of a pipeline without an error then.
func TestRB3_a_connection_that_is_refused_is_no_answer(t *testing.T) {
	server := miniredis.RunT(t)
	server.RequireAuth("old")
	b := open(t, "redis://:old@"+server.Addr()+"/0")
	reads := []registry.Command{
		registry.List{},
		registry.Votes{Of: []model.Instance{someone.Instance}},
		registry.Sweep{},
		registry.LookRooms{Rooms: []presence.RoomID{"r"}},
		registry.ScanPeers{Room: "r"},
		registry.ScanIndex{Instance: someone.Instance},
		registry.Buried{Instances: []model.Instance{someone.Instance}},
		registry.ReadRoom{Room: "r"},
		registry.Beat{Life: someone},
		registry.Acquire{Life: someone, Token: "t"},
	}
	for _, c := range reads {
		_, err := b.Do(context.Background(), c)
		require.NoError(t, err, "%T", c)
	}
	server.RequireAuth("new")
	for _, c := range reads {
		b.client.lines.drop()
		reply, err := b.Do(context.Background(), c)
		require.ErrorIs(t, err, registry.ErrUnreachable, "%T answered %+v", c, reply)
		require.Nil(t, reply)
	}
	b.client.lines.drop()
	_, err := b.Facts(context.Background())
	require.ErrorIs(t, err, ErrRefused)
}

func TestCache_a_connection_that_is_refused_writes_and_finds_nothing(t *testing.T) {
	server := miniredis.RunT(t)
	server.RequireAuth("right")
	c := openCache(t, "redis://:wrong@"+server.Addr()+"/0", func(o *CacheOptions) {
		o.Deadline, o.Outage = 50*time.Millisecond, 100*time.Millisecond
	})
	e := model.Entry{User: "ann", Session: 1}
	c.put(7, e)
	_, err := c.Locate(context.Background(), []presence.PublicID{"ann"})
	require.ErrorIs(t, err, registry.ErrUnreachable)
	s := c.Stats()[0]
	require.Zero(t, s.Written)
	require.Zero(t, s.Lost)
	require.False(t, s.Up)
	require.NotZero(t, s.Dropped)
}

func TestCache_a_session_from_a_year_ahead_is_none(t *testing.T) {
	eachRedis(t, func(t *testing.T, c *cacheCase, raw redis.UniversalClient) {
		key := c.keys.user("ann")
		far := `{"node":"n9#17","s":9007199254740991}`
		require.NoError(t, raw.Set(context.Background(), key, far, time.Minute).Err())
		now := model.Session(time.Now().UnixMicro())
		c.put(7, model.Entry{User: "ann", Node: c.Node(), Session: now, First: true})
		s := c.Stats()[0]
		require.Zero(t, s.Superseded, "or the user would be kept out until the clocks have caught up")
		require.EqualValues(t, 1, s.Malformed)
		found := c.find("ann")
		require.Len(t, found, 1)
		require.Equal(t, now, found[0].Session)

		require.NoError(t, raw.Set(context.Background(), key, far, time.Minute).Err())
		_, ours, err := c.Claim(context.Background(), model.Entry{User: "ann", Session: now}, func(model.Instance) bool { return false })
		require.NoError(t, err)
		require.True(t, ours)
	})
}
