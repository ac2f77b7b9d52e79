package nodetest

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/machine"
	"github.com/kith-nearby/kith/internal/standin/memredis"
	"github.com/kith-nearby/kith/node/config"
)

// The ports of each machine, and the addresses that all share.
const (
	publicPort, adminPort, gossipPort, linkPort = 8080, 9090, 7946, 7947

	balancerAddress = "127.0.0.1:8080"
	redisAddress    = "127.0.0.2:6379"
)

// meetWithin is how long Await waits.
const meetWithin = 5 * time.Minute

// Node is what a Cluster needs of a *node.Node.
type Node interface {
	Close(context.Context) error
	Kill()
}

// Cluster runs real nodes, with gossip and links, in a bubble of testing/synctest. A Redis in
// memory and one SQLite file stand for the servers. Nodes are numbered from 0, and named n0, n1
// and so on. Only the test's goroutine may start and stop them.
//
// It does not simulate pauses of a process, or PostgreSQL's locks and leases. Gossip and the order
// of goroutines are not seeded, so two runs of a test may differ.
type Cluster[N Node] struct {
	// Config is the configuration of the nodes that start from now on. Each gets its own name
	// and addresses, and redis.url.
	Config config.Config

	t        *testing.T
	network  *Network
	redis    *memredis.Server
	database *machine.Database
	open     Opener[N]
	drains   map[int]func() error // that may still be running

	mu        sync.Mutex
	running   map[int]N
	turn      int // of the balancer
	disturbed bool
}

// Opener opens one node. It passes m in node.Options.Machine.
type Opener[N Node] func(ctx context.Context, cfg config.Config, m *Machine) (N, error)

// NewCluster returns a cluster without nodes. The end of the test kills those that run.
func NewCluster[N Node](t *testing.T, network *Network, cfg config.Config, open Opener[N]) *Cluster[N] {
	l, err := network.Listen(redisAddress)
	require.NoError(t, err)
	redis, err := memredis.Serve(l)
	require.NoError(t, err)
	c := &Cluster[N]{
		Config: cfg, t: t, network: network, redis: redis, database: machine.NewDatabase(), open: open,
		drains: map[int]func() error{}, running: map[int]N{},
	}
	t.Cleanup(func() {
		c.Heal()
		for _, i := range c.Running() {
			c.Kill(i)
		}
		for _, wait := range c.drains {
			_ = wait()
		}
		redis.Close()
		time.Sleep(time.Minute) // a bubble must not end while the timers of closed connections run
	})
	return c
}

// ipOf returns the address of a node's machine.
func ipOf(i int) netip.Addr { return netip.AddrFrom4([4]byte{127, 1, byte(i >> 8), byte(i)}) }

func addressOf(i int, port uint16) string { return netip.AddrPortFrom(ipOf(i), port).String() }

// Start opens these nodes in turn. A number that has run before is a restart, which waits for the
// end of its drain. A new number is a join.
func (c *Cluster[N]) Start(nodes ...int) {
	c.t.Helper()
	for _, i := range nodes {
		require.NotContains(c.t, c.Running(), i, "the node is running; kill or drain it first")
		if wait := c.drains[i]; wait != nil {
			_ = wait() // the caller of Drain decides whether an error matters
			delete(c.drains, i)
		}
		cfg := c.Config
		cfg.Node.Name, cfg.Redis.URL = fmt.Sprint("n", i), c.redis.URL()
		cfg.Node.Listen, cfg.Node.Admin = addressOf(i, publicPort), addressOf(i, adminPort)
		n, err := c.open(context.Background(), cfg, &Machine{
			Network: host{c.network, ipOf(i)}, Database: c.database,
			Secret: []byte(Secret), Gossip: addressOf(i, gossipPort), Link: addressOf(i, linkPort),
		})
		require.NoError(c.t, err, "open node %d", i)
		c.mu.Lock()
		c.running[i] = n
		c.mu.Unlock()
	}
}

// Await returns once each running node sees exactly the others, and is linked to them.
func (c *Cluster[N]) Await() {
	c.t.Helper()
	running, began := c.Running(), time.Now()
	members, links := fmt.Sprintf("\nkith_members %d\n", len(running)), fmt.Sprintf("\nkith_links %d\n", len(running)-1)
	for _, i := range running {
		for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
			time.Sleep(pause)
			if metrics := c.metrics(i); strings.Contains(metrics, members) && strings.Contains(metrics, links) {
				break
			}
			require.Less(c.t, time.Since(began), meetWithin, "node %d does not meet the others; Heal ends the faults", i)
		}
	}
}

func (c *Cluster[N]) metrics(i int) string {
	resp, err := c.Client().Get("http://" + addressOf(i, adminPort) + "/metrics")
	require.NoError(c.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(c.t, err)
	return string(text)
}

// Running returns the numbers of the nodes that the balancer uses, in order.
func (c *Cluster[N]) Running() (nodes []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.running {
		nodes = append(nodes, i)
	}
	slices.Sort(nodes)
	return nodes
}

// Node returns a running node, or nil.
func (c *Cluster[N]) Node(i int) N {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running[i]
}

// remove takes a node out of the balancer.
func (c *Cluster[N]) remove(i int) (n N, ran bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n, ran = c.running[i]
	delete(c.running, i)
	c.disturbed = true
	return n, ran
}

// Kill ends a node, if it runs, as a crash of its process does. Its peers' connections are closed.
// For the loss of a machine, call Partition first.
func (c *Cluster[N]) Kill(i int) {
	if n, ran := c.remove(i); ran {
		n.Kill()
	}
}

// Drain begins to shut a node down within node.drain_within, if it runs. wait returns the result.
func (c *Cluster[N]) Drain(i int) (wait func() error) {
	n, ran := c.remove(i)
	if !ran {
		return func() error { return nil }
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.Config.Node.DrainWithin)
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer cancel()
		err = n.Close(ctx)
	}()
	c.drains[i] = func() error {
		<-done
		return err
	}
	return c.drains[i]
}

// URL is that of a round-robin balancer, which only Dial and Client reach.
func (c *Cluster[N]) URL() string { return "http://" + balancerAddress }

// Client returns a client for URL and for the nodes' own URLs. The Go SDK takes it in Options.HTTP.
func (c *Cluster[N]) Client() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: c.Dial, DisableKeepAlives: true}}
}

// Dial connects a client. Faults between the nodes do not affect it.
func (c *Cluster[N]) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if running := c.Running(); address == balancerAddress && len(running) > 0 {
		c.mu.Lock()
		c.turn++
		address = addressOf(running[c.turn%len(running)], publicPort)
		c.mu.Unlock()
	}
	return c.network.Dial(ctx, network, address)
}
