package scenarios

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alicebob/miniredis/v2"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/probe"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

// town is the harness for whole nodes: one node, or a cluster behind a round-robin balancer.
// Its clients are person (the Go SDK), caller (HTTP) and rawClient (WebSocket frames).
//
// onOneNode and onNodes run a town in virtual time, and suit every test that needs no server. A real
// Redis or PostgreSQL needs real sockets, and therefore real time: see newTown and newCluster.
// In both, timeouts are those of production unless the test shortens one.
type town struct {
	t        *testing.T
	cfg      config.Config  // of nodes that are opened from now on
	opt      node.Options   // likewise
	settings probe.Settings // likewise
	now      shifted

	network *nodetest.Network // nil = TCP, in real time
	cluster *virtualCluster   // nil = one node, or real time
	http    *http.Client
	log     nodetest.Buffer
	said    io.Writer // receives all responses and frames
	auth    *edge.Auth
	redis   *miniredis.Miniredis // of a cluster whose configuration names no Redis

	node *Node  // the latest of slot 0
	url  string // of the only node, or of the balancer

	repeats atomic.Int32 // requests that were repeated; see caller.repeat

	mu    sync.Mutex
	slots []*Node // nil = not running
}

// onOneNode runs a test in a bubble of testing/synctest, with a town that it has to start.
// The test fails if it leaves a goroutine behind. It cannot have subtests.
func onOneNode(t *testing.T, test func(*testing.T, *town)) { onNodes(t, 1, test) }

// onNodes is onOneNode for any number of nodes. Several are a cluster, whose faults are methods of tw.cluster.
func onNodes(t *testing.T, nodes int, test func(*testing.T, *town)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(dawn.AddDate(-1, 0, 0)))
		t.Cleanup(func() { time.Sleep(time.Minute) }) // lets the timers of closed connections fire
		test(t, planTown(t, nodes, new(nodetest.Network)))
	})
}

// onOneAndThreeNodes runs a test as onOneNode does, and again on a cluster in virtual time.
func onOneAndThreeNodes(t *testing.T, test func(*testing.T, *town)) {
	t.Parallel()
	t.Run("one node", func(t *testing.T) { onOneNode(t, test) })
	t.Run("three nodes", func(t *testing.T) { onNodes(t, 3, test) })
}

// onOneAndThreeRealNodes runs the cluster in real time, for tests that need PostgreSQL or real sockets.
func onOneAndThreeRealNodes(t *testing.T, test func(*testing.T, *town)) {
	t.Parallel()
	t.Run("one node", func(t *testing.T) { onOneNode(t, test) })
	t.Run("three nodes", func(t *testing.T) {
		t.Parallel()
		test(t, planTown(t, 3, nil))
	})
}

// onOneNodeOrMore is for tests whose paths between nodes other tests cover. Only make soak and
// make attack run them on a cluster too.
func onOneNodeOrMore(t *testing.T, test func(*testing.T, *town)) {
	if os.Getenv("KITH_SOAK") != "" || attacking() {
		onOneAndThreeRealNodes(t, test)
	} else {
		onOneNode(t, test)
	}
}

// newTown starts one node in real time.
func newTown(t *testing.T, changes ...func(*config.Config)) *town {
	return planTown(t, 1, nil).start(changes...)
}

// newCluster starts three nodes in real time.
func newCluster(t *testing.T, changes ...func(*config.Config)) *town {
	return planTown(t, 3, nil).start(changes...)
}

// planTown returns a town whose nodes do not run yet.
func planTown(t *testing.T, nodes int, network *nodetest.Network) *town {
	if network == nil {
		servers.Integration(t)
	}
	tw := &town{t: t, cfg: nodetest.Config(t), network: network, said: io.Discard, slots: make([]*Node, nodes)}
	sqlitetest.In(t, tw.cfg.Node.Data)
	transport := &http.Transport{DialContext: tw.dial, DisableKeepAlives: true}
	tw.http = &http.Client{Transport: transport}
	tw.opt = node.Options{Now: tw.now.now, Log: slog.New(slog.NewJSONHandler(&tw.log, &slog.HandlerOptions{Level: slog.LevelDebug}))}
	tw.settings.FeedGrace = patience
	if network != nil {
		tw.cfg.Node.Listen = "127.0.0.1:8080" // the same after a restart
		tw.opt.Machine, tw.settings.Transport = network.Machine(), transport
		tw.settings.StatsEvery = time.Minute
	}
	var err error
	tw.auth, err = node.NewAuth(&tw.cfg)
	require.NoError(t, err)
	return tw
}

// another returns a second town of the same kind, which the test has to start.
func (tw *town) another() *town {
	if tw.network == nil {
		return planTown(tw.t, len(tw.slots), nil)
	}
	return planTown(tw.t, len(tw.slots), new(nodetest.Network))
}

func (tw *town) clustered() bool { return len(tw.slots) > 1 }

// start is configure followed by open.
func (tw *town) start(changes ...func(*config.Config)) *town {
	tw.t.Helper()
	tw.configure(changes...).open()
	return tw
}

// configure completes the configuration, and starts what the nodes share. On PostgreSQL, each
// node of a cluster opens the database itself.
func (tw *town) configure(changes ...func(*config.Config)) *town {
	t := tw.t
	for _, change := range changes {
		change(&tw.cfg)
	}
	if tw.clustered() && tw.network != nil {
		tw.planCluster()
	} else if tw.clustered() {
		if tw.cfg.Redis.URL == "" {
			tw.redis = miniredis.RunT(t)
			tw.cfg.Redis.URL = "redis://" + tw.redis.Addr()
		}
		if c := &tw.cfg.Cluster; tw.cfg.Store.Postgres() {
			c.Secret, c.Gossip, c.Link = "cluster-"+nodetest.Secret, "127.0.0.1:0", "127.0.0.1:0"
		} else {
			common, err := backing.Open(t.Context(), &tw.cfg, tw.opt.Log, tw.opt.Now, nil, nil)
			require.NoError(t, err)
			t.Cleanup(func() { assert.NoError(t, common.Close()) })
			tw.opt.Command.Parts, tw.opt.Command.Cluster = common, &membership.Override{Secret: []byte(nodetest.Secret)}
		}
		tw.url = nodetest.Front(t, func() (urls []string) {
			for _, n := range tw.nodes() {
				urls = append(urls, n.PublicURL())
			}
			return urls
		})
	}
	t.Cleanup(func() {
		before := len(tw.log.String())
		tw.close()
		log := tw.log.String()
		assert.NotRegexp(t, `[^\d:]52\.5\d*[^\dµnms]`, log, "the log has a position")
		assert.NotContains(t, log, nodetest.Secret)
		if t.Failed() {
			log = gossipDebug.ReplaceAllString(log[:before], "")
			t.Log("the log before shutdown ends with:", log[max(0, len(log)-8000):])
		}
	})
	return tw
}

// gossipDebug matches the routine lines of gossip, which would fill the log of a failed test.
var gossipDebug = regexp.MustCompile(`.*"DEBUG","msg":"gossip: (Stream|Initiating|Failed UDP|failed to join).*\n`)

func onPostgres(t *testing.T) func(*config.Config) {
	address := pgtest.URL(t)
	return func(c *config.Config) { c.Store.URL = address }
}

// open starts the nodes of these slots, or of all, and waits until they have joined.
func (tw *town) open(slots ...int) {
	tw.t.Helper()
	if tw.cluster != nil {
		tw.openVirtual(slots)
		return
	}
	for i := range tw.slots {
		if len(slots) > 0 && !slices.Contains(slots, i) {
			continue
		}
		cfg := tw.cfg
		if tw.clustered() {
			cfg.Node.Name = fmt.Sprint("n", i)
		}
		n, err := tw.openNode(context.Background(), cfg, tw.opt)
		require.NoError(tw.t, err)
		if tw.swap(i, n); i == 0 {
			tw.node = n
		}
	}
	if tw.clustered() {
		tw.converge()
	} else {
		tw.url = tw.node.PublicURL()
	}
}

// converge waits until each running node sees exactly the others, and is linked to them.
func (tw *town) converge() {
	tw.t.Helper()
	nodes := tw.nodes()
	for _, n := range nodes {
		eventually(tw.t, func() bool {
			members := 1
			for _, m := range n.Others.Members.View().Others {
				if m.Here() {
					members++
				}
			}
			return members == len(nodes) && metricOf(n, "kith_links") == len(nodes)-1
		})
	}
}

// nodes returns the running nodes.
func (tw *town) nodes() []*Node {
	tw.mu.Lock()
	defer tw.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(tw.slots), func(n *Node) bool { return n == nil })
}

func (tw *town) swap(i int, n *Node) (old *Node) {
	tw.mu.Lock()
	defer tw.mu.Unlock()
	old, tw.slots[i] = tw.slots[i], n
	return old
}

// kill stops node i as a crash would.
func (tw *town) kill(i int) {
	if n := tw.swap(i, nil); tw.cluster != nil {
		tw.cluster.Kill(i)
	} else if n != nil {
		n.Kill()
	}
}

// drain shuts node i down gracefully.
func (tw *town) drain(i int) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if n := tw.swap(i, nil); tw.cluster != nil {
		assert.NoError(tw.t, tw.cluster.Drain(i)())
	} else if n != nil {
		assert.NoError(tw.t, n.Close(ctx))
	}
}

// close drains the only node, or kills all nodes of a cluster.
func (tw *town) close() {
	if !tw.clustered() {
		tw.drain(0)
	}
	for i := range tw.slots {
		tw.kill(i)
	}
}

func (tw *town) restart() {
	tw.t.Helper()
	tw.close()
	tw.open()
}

func (tw *town) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if tw.cluster != nil {
		return tw.cluster.Dial(ctx, network, address)
	}
	if tw.network != nil {
		return tw.network.Dial(ctx, network, address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

// serve runs an HTTP server that the nodes and clients can reach, and returns its URL.
func (tw *town) serve(h http.Handler) string {
	listen := func(address string) (net.Listener, error) { return net.Listen("tcp", address) }
	if tw.network != nil {
		listen = tw.network.Listen
	}
	l, err := listen("127.0.0.1:0")
	require.NoError(tw.t, err)
	server := &http.Server{Handler: h}
	go func() { _ = server.Serve(l) }()
	tw.t.Cleanup(func() { _ = server.Close() })
	return "http://" + l.Addr().String()
}

// befriend creates these users, and makes every two of them friends.
func (tw *town) befriend(users ...string) {
	operator := tw.holder(nodetest.Key, anyNode)
	for i, a := range users {
		operator.ok(http.MethodPut, "/v1/users/"+a, nil)
		for _, b := range users[:i] {
			operator.ok(http.MethodPut, "/v1/users/"+a+"/friends/"+b+"?restore=true", nil)
		}
	}
	tw.syncChanges()
}

// syncChanges waits until all nodes have applied the changes that are committed.
func (tw *town) syncChanges() {
	for _, n := range tw.nodes() {
		require.NoError(tw.t, n.ChangeLog.Sync(tw.t.Context()))
	}
}

// id returns a user's internal id.
func (tw *town) id(user string) presence.UserID {
	u, err := tw.nodes()[0].Store.User(tw.t.Context(), presence.PublicID(user))
	require.NoError(tw.t, err)
	return u.ID
}

// metricOf sums the series of a gauge or counter whose label values begin with labels.
func metricOf(n *Node, name string, labels ...string) (sum int) {
	families, _ := n.Metrics.Gather()
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == name && slices.EqualFunc(labels, m.GetLabel()[:len(labels)], func(want string, l *dto.LabelPair) bool { return l.GetValue() == want }) {
				sum += int(m.GetGauge().GetValue() + m.GetCounter().GetValue())
			}
		}
	}
	return sum
}

// metric sums metricOf over the running nodes.
func (tw *town) metric(name string, labels ...string) (sum int) {
	for _, n := range tw.nodes() {
		sum += metricOf(n, name, labels...)
	}
	return sum
}
