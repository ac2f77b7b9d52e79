package redisbridge

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// A replica that sentinels promote is found by itself, and users are written
// again.
func TestCache_sentinel_promotes(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	p := launch(t)
	q := launch(t, "--replicaof", "127.0.0.1 "+fmt.Sprint(p.port), "--repl-diskless-sync-delay", "0")
	raw := q.raw(t)
	poll(t, soon, "the replica is in step", func() bool {
		return infoField(raw.Info(ctx, "replication").Val(), "master_link_status") == "up"
	})
	settings := filepath.Join(t.TempDir(), "sentinel.conf")
	require.NoError(t, os.WriteFile(settings, fmt.Appendf(nil,
		"sentinel monitor kith 127.0.0.1 %d 1\nsentinel down-after-milliseconds kith 500\nsentinel failover-timeout kith 3000\n", p.port), 0o600))
	s := launch(t, settings, "--sentinel")
	sentinel := redis.NewSentinelClient(&redis.Options{Addr: s.address(), Protocol: 2, DisableIdentity: true})
	defer sentinel.Close()
	poll(t, 30*time.Second, "the sentinel knows the replica", func() bool {
		replicas, err := sentinel.Replicas(ctx, "kith").Result()
		return err == nil && len(replicas) == 1
	})

	c := openCache(t, "sentinel://"+s.address()+"/kith/0", func(o *CacheOptions) { o.Deadline, o.Outage, o.Failover = time.Second, 30*time.Second, 30*time.Second })
	c.put(7, entryAt(1, 2, 5))
	require.Len(t, c.find("ann"), 1)
	p.Kill()
	poll(t, 90*time.Second, "users are written again", func() bool { return c.Stats()[0].Discontinuities > 0 })
	c.put(7, entryAt(1, 3, 5))
	require.Len(t, c.find("ann"), 1)
	require.EqualValues(t, 1, raw.Exists(ctx, c.keys.user("ann")).Val())
}
