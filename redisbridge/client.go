package redisbridge

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// poolSize bounds the connections of liveness: its Cores have a few commands
// under way at a time, and what rooms ask is short.
const poolSize = 8

// client is a connection to one Redis, however that is built: one server, what
// sentinels point to, or a cluster, of which it uses the server that has the
// tag's slot. It is safe for concurrent use.
type client struct {
	connector
	tag      string // a key with the tag
	deadline time.Duration
	hook     redis.Hook // sees all commands; nil = none

	mu      sync.Mutex
	closed  bool
	known   bool                 // whether this is a cluster
	single  *redis.Client        // one server, or a failover client
	cluster *redis.ClusterClient // set once a cluster has been seen
}

func newClient(t target, tag string, deadline time.Duration, hook redis.Hook) *client {
	c := &client{connector: newConnector(t, deadline, poolSize, -1), tag: tag, deadline: deadline, hook: hook}
	c.single = c.newSingle()
	c.addHook(c.single)
	return c
}

func (c *client) addHook(r *redis.Client) {
	if c.hook != nil {
		r.AddHook(c.hook)
	}
}

// clusterClient is nil unless the server is known to be part of a Redis Cluster.
func (c *client) clusterClient() *redis.ClusterClient {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cluster
}

// quiet is what go-redis logs to: nothing. What matters comes back as an error.
type quiet struct{}

func (quiet) Printf(context.Context, string, ...any) {}

// server returns the client of the server that has the tag's slot.
func (c *client) server(ctx context.Context) (*redis.Client, error) {
	c.mu.Lock()
	single, cluster, closed, known := c.single, c.cluster, c.closed, c.known
	c.mu.Unlock()
	switch {
	case closed:
		return nil, redis.ErrClosed
	case !known: // it did not answer when the node started
		if err := c.detect(ctx); err != nil {
			return nil, err
		}
		return c.server(ctx)
	case cluster == nil:
		return single, nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.deadline)
	defer cancel()
	return cluster.MasterForKey(ctx, c.tag)
}

// detect asks whether this is a cluster, until there is an answer: who takes one for
// a single server does not find those that take over. A server that may not or
// cannot say is none.
func (c *client) detect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, c.deadline)
	defer cancel()
	cluster, err := c.inCluster(ctx, c.single)
	if err != nil {
		return err
	}
	if cluster {
		c.toCluster()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.known = true
	return nil
}

// toCluster goes on with a client for clusters.
func (c *client) toCluster() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cluster != nil || c.closed || c.sentinel() {
		return
	}
	c.cluster = c.newCluster(1) // one redirect, for followSlot
	c.cluster.OnNewNode(c.addHook)
}

// refresh makes up for what an error says of the connection: after it, the next
// attempt meets the right server, or a new connection.
func (c *client) refresh(ctx context.Context, err error) {
	if demoted(err) {
		c.lines.drop()
	}
	if redis.HasErrorPrefix(err, "MOVED") {
		c.toCluster()
	}
	cluster := c.clusterClient()
	if cluster == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.deadline)
	defer cancel()
	// ReloadState would only begin to; this reads the slots before it returns.
	_ = cluster.ForEachMaster(ctx, func(context.Context, *redis.Client) error { return nil })
}

// close ends what is under way. It waits for no server.
func (c *client) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	c.closed = true
	c.lines.end()
	_ = c.single.Close() // TLS cannot say goodbye on a line that has ended
	if c.cluster != nil {
		_ = c.cluster.Close()
	}
}

// answered reports whether the server itself said err (or nothing is wrong).
func answered(err error) bool {
	var said redis.Error
	return err == nil || errors.As(err, &said)
}

// demoted reports whether err says that this server is not, or not yet, one to
// speak to: whoever stays connected to a former primary never learns of the new.
func demoted(err error) bool {
	return answered(err) && mentions(err, "READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN")
}
