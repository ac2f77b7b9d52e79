package redisbridge

import (
	"context"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

// slotsMaxAge is how long a cluster client uses its map of slots. go-redis reloads the map
// on MOVED, but a pipeline to a dead primary gets only a dial error, so the default of a
// minute would be the duration of every failover.
const slotsMaxAge = time.Second

// simulatedPool is the size of each pool on a simulated network.
const simulatedPool = 1 << 12

// connector creates the go-redis clients of one URL, for the registry and the cache alike.
type connector struct {
	lines    *lines
	settings redis.UniversalOptions
}

// newConnector disables the library's retries, since only the caller knows which commands
// are idempotent, and limits every wait to deadline. All servers speak RESP2. pipelines is
// the size of a separate pool for pipelines, or -1 for none.
func newConnector(t target, deadline time.Duration, connections, pipelines int) connector {
	if t.via != nil {
		// go-redis waits for a free connection with timers that the whole process shares. A timer
		// that was made in virtual time crashes any other test, so these pools must never be full.
		connections = simulatedPool
		if pipelines > 0 {
			pipelines = simulatedPool
		}
	}
	l := newLines(t.via)
	return connector{lines: l, settings: redis.UniversalOptions{
		Addrs: t.addresses, Username: t.username, Password: t.password, DB: t.db,
		MasterName: t.master, SentinelUsername: t.sentinelUsername, SentinelPassword: t.sentinelPassword,
		TLSConfig: t.tls, // the dialer does the handshake, but a cluster client chooses each server's port by this
		Dialer:    l.dialer(deadline, t.tls), Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1,
		DialTimeout: deadline, ReadTimeout: deadline, WriteTimeout: deadline, PoolTimeout: deadline,
		ContextTimeoutEnabled: true, PoolSize: connections, PipelinePoolSize: pipelines,
		MaintNotificationsConfig: &maintnotifications.Config{Mode: maintnotifications.ModeDisabled},
	}}
}

func (c *connector) sentinel() bool { return c.settings.MasterName != "" }

// newSingle returns a client of the server in the URL, or of the primary that its sentinels name.
func (c *connector) newSingle() *redis.Client {
	if c.sentinel() {
		return redis.NewFailoverClient(c.settings.Failover())
	}
	return redis.NewClient(c.settings.Simple())
}

// newCluster returns a client of the Redis Cluster that the server in the URL belongs to.
func (c *connector) newCluster(redirects int) *redis.ClusterClient {
	o := c.settings.Cluster()
	o.MaxRedirects, o.ClusterStateReloadInterval = redirects, slotsMaxAge
	return redis.NewClusterClient(o)
}

// inCluster asks a server whether it is part of a Redis Cluster. An ACL may forbid INFO and
// CLUSTER INFO, but no cluster client works without CLUSTER SLOTS. That comes last because
// some standalone servers emulate it. After an error the answer is still unknown.
func (c *connector) inCluster(ctx context.Context, server redis.Cmdable) (bool, error) {
	if c.sentinel() {
		return false, nil
	}
	info, err := server.Info(ctx, "cluster").Result()
	cluster := strings.Contains(info, "cluster_enabled:1")
	if err != nil && answered(err) {
		info, err = server.ClusterInfo(ctx).Result()
		cluster = strings.Contains(info, "cluster_state:")
	}
	if redis.HasErrorPrefix(err, "NOPERM") {
		err = server.ClusterSlots(ctx).Err()
		cluster = err == nil
	}
	if !answered(err) || refusedUs(err) || redis.HasErrorPrefix(err, "BUSY") || redis.HasErrorPrefix(err, "LOADING") {
		return false, err
	}
	return cluster, nil
}

// followSlot repeats the commands that Redis did not execute because their slot is being
// migrated. The cluster client follows ASK. A script whose keys are split between the two
// servers gets TRYAGAIN until the migration ends. Commands go one by one because go-redis
// repeats a whole pipeline if its first command fails.
func followSlot(ctx context.Context, cluster *redis.ClusterClient, commands []redis.Cmder) {
	migrating := func(err error) bool {
		return redis.HasErrorPrefix(err, "ASK") || redis.HasErrorPrefix(err, "TRYAGAIN")
	}
	for _, cmd := range commands {
		for again := migrating(cmd.Err()); again && ctx.Err() == nil; {
			cmd.SetErr(nil)
			err := cluster.Process(ctx, cmd) // backs off between its two attempts
			again = migrating(err) || redis.HasErrorPrefix(err, "MOVED")
		}
	}
}
