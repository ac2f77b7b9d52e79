package node

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// testCluster is three nodes in this process, with real gossip and links, behind a
// round-robin balancer.
type testCluster struct {
	t   *testing.T
	cfg config.Config
	opt Options
	url string // of the balancer

	mu    sync.Mutex
	slots [3]*Node // nil = not running
}

// openTestCluster starts the nodes on the store of cfg. It uses miniredis unless cfg names
// a Redis.
func openTestCluster(t *testing.T, cfg config.Config, opt Options) *testCluster {
	t.Helper()
	if cfg.Redis.URL == "" {
		cfg.Redis.URL = "redis://" + miniredis.RunT(t).Addr()
	}
	var err error
	opt.Common, err = OpenCommon(t.Context(), &cfg, opt.Log, opt.Now)
	require.NoError(t, err)
	if opt.Cluster == nil {
		opt.Cluster = &Cluster{Secret: []byte(nodetest.Secret)}
	}
	c := &testCluster{t: t, cfg: cfg, opt: opt}
	c.url = nodetest.Front(t, func() (urls []string) {
		for _, n := range c.nodes() {
			urls = append(urls, n.PublicURL())
		}
		return urls
	})
	t.Cleanup(c.close)
	for i := range c.slots {
		c.open(i)
	}
	return c
}

// nodes returns the running nodes.
func (c *testCluster) nodes() []*Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.slots[:]), func(n *Node) bool { return n == nil })
}

func (c *testCluster) swap(i int, n *Node) (old *Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old, c.slots[i] = c.slots[i], n
	return old
}

// open starts node i and waits until it has joined.
func (c *testCluster) open(i int) {
	c.t.Helper()
	cfg := c.cfg
	cfg.Node.Name = fmt.Sprintf("n%d", i)
	n, err := Open(context.Background(), cfg, c.opt)
	require.NoError(c.t, err)
	c.swap(i, n)
	c.converge()
}

// converge waits until each running node sees exactly the others, and is linked to them.
func (c *testCluster) converge() {
	c.t.Helper()
	nodes := c.nodes()
	for _, n := range nodes {
		require.Eventually(c.t, func() bool {
			members := 1
			for _, m := range n.clustered().others.Members.View().Others {
				if m.Here() {
					members++
				}
			}
			return members == len(nodes) && gaugeOf(n, "kith_links") == len(nodes)-1
		}, patience, 20*time.Millisecond)
	}
}

func gaugeOf(n *Node, name string) int {
	families, _ := n.metrics.Gather()
	for _, f := range families {
		if f.GetName() == name {
			return int(f.GetMetric()[0].GetGauge().GetValue())
		}
	}
	return -1
}

// kill stops node i as a crash would.
func (c *testCluster) kill(i int) {
	if n := c.swap(i, nil); n != nil {
		n.Kill()
	}
}

// drain shuts node i down gracefully.
func (c *testCluster) drain(i int) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	assert.NoError(c.t, c.swap(i, nil).Close(ctx))
}

// close kills all nodes and closes the store. It may be called again.
func (c *testCluster) close() {
	for i := range c.slots {
		c.kill(i)
	}
	if c.opt.Common != nil {
		assert.NoError(c.t, c.opt.Common.Close())
		c.opt.Common = nil
	}
}

// quiesce waits until no actor of the nodes has work, and no message is between them.
func quiesce(t *testing.T, nodes []*Node) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		before, _ := traffic(nodes)
		for _, n := range nodes {
			require.NoError(t, n.host.Quiesce(ctx))
		}
		received, pending := traffic(nodes)
		if received == before && !pending {
			return
		}
		require.NoError(t, ctx.Err(), "messages between the nodes do not arrive")
		<-time.After(time.Millisecond)
	}
}

// traffic returns how many messages the nodes have received from each other, and whether
// more are under way.
func traffic(nodes []*Node) (received int64, pending bool) {
	var sent int64
	for _, n := range nodes {
		for _, other := range nodes {
			if other == n {
				continue
			}
			m := n.clustered().others.Members.View().Of(other.Instance())
			if m == nil {
				return 0, true
			}
			counts := n.clustered().others.Courier.Traffic(m.Node)
			sent, received, pending = sent+counts.Sent, received+counts.Received, pending || counts.Queued > 0
		}
	}
	return received, pending || sent != received
}
