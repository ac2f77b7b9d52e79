package bench

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/gateway"
	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/presence"
)

// BenchmarkCluster runs the same load on one node, on three nodes with every socket at
// its home, and on three with every socket proxied. All are processes on PostgreSQL and
// Redis. With -short it has fewer users and fixes, which only shows that it works.
func BenchmarkCluster(b *testing.B) {
	if os.Getenv("KITH_TEST_REDIS") == "" {
		b.Skip("KITH_TEST_REDIS is not set; make bench starts a server")
	}
	kith, err := binary.Build(b.TempDir())
	require.NoError(b, err)
	one, three, proxied := measureCluster(b, kith, 1, 0), measureCluster(b, kith, 3, 0), measureCluster(b, kith, 3, 1)

	b.ReportMetric(0, "ns/op")
	compare := func(metric string, f figure) {
		b.ReportMetric(f.Value, metric)
		f.Ratio = f.Value / f.Than
		results.add(f)
	}
	const single, direct = "one node", "sockets at their homes"
	compare("push-p99-ms", figure{
		Name: "three nodes: fix to push at 2 000 fixes/s, p99", Unit: "ms", Value: three.Push.P99, Peer: single, Than: one.Push.P99,
		Goal: "≤ 6 ms more", Met: three.Push.P99 <= one.Push.P99+6,
	})
	compare("push-p50-ms", figure{Name: "three nodes: fix to push, p50", Unit: "ms", Value: three.Push.P50, Peer: single, Than: one.Push.P50})
	compare("logins/s", figure{Name: "three nodes: logins that claim a home, 32 at a time", Unit: "logins/s", Value: three.logins, Peer: single, Than: one.logins})
	compare("proxied-p99-ms", figure{Name: "proxied sockets: fix to push, p99", Unit: "ms", Value: proxied.Push.P99, Peer: direct, Than: three.Push.P99})
	compare("proxied-cpu-us/fix", figure{Name: "proxied sockets: CPU of all nodes per fix", Unit: "µs", Value: proxied.cpu, Peer: direct, Than: three.cpu})
	compare("proxied-B/conn", figure{Name: "proxied sockets: heap and stack of all nodes per user", Unit: "B", Value: proxied.memory, Peer: direct, Than: three.memory})
}

func clusterUsers() int {
	if testing.Short() {
		return 2 * perVillage
	}
	return e2eUsers
}

type clusterFigures struct {
	measured
	logins float64 // per second
	memory float64 // bytes per user
}

// measureCluster gives user i the home i mod nodes, and connects the user shift nodes further.
func measureCluster(b *testing.B, kith string, nodes, shift int) (f clusterFigures) {
	c := startCluster(b, kith, nodes)
	defer c.stop()
	empty := c.memory(b)
	var tablets []*socket
	tablets, f.logins = c.login(b)
	l := load{startChild(b, "load", loadOrder{Addrs: slices.Concat(c.public[shift:], c.public[:shift]), Users: clusterUsers()}, nil)}
	defer l.stop()
	for _, s := range tablets {
		_ = s.nc.Close()
	}
	require.Eventually(b, func() bool { return c.metric(b, "kith_loads_queued") == 0 }, time.Minute, time.Second)
	require.EqualValues(b, shift*clusterUsers(), c.metric(b, "kith_proxied_connections"))
	phase := loadPhase{Seconds: 10, Rate: 2000}
	if testing.Short() {
		phase.Rate /= 10
	}
	l.ask(loadPhase{Seconds: 2, Rate: phase.Rate}, nil) // warm-up
	before := c.metric(b, "process_cpu_seconds_total")
	f.measured = l.measure(b, c.nodes[0].Process.Pid, phase)
	f.cpu = (c.metric(b, "process_cpu_seconds_total") - before) * 1e6 / (f.FixesPerS * (phase.Seconds + 1))
	f.memory = (c.memory(b) - empty) / float64(clusterUsers())
	return f
}

type benchCluster struct {
	nodes         []*process
	public, admin []string
}

// startCluster starts nodes on a new database and stage. A single one has no cluster settings.
func startCluster(b *testing.B, kith string, nodes int) *benchCluster {
	dir := b.TempDir()
	config, pairs := filepath.Join(dir, "kith.yaml"), filepath.Join(dir, "friends.csv")
	settings := fmt.Sprintf(`
node: {data: %q}
store: {url: %q}
redis: {url: %q, stage: %q}
auth: {hs256_secret: %q}
gateway: {fixes_per_s: 1000, connects_per_s: 10000}
log: {level: warn}
`, dir, pgtest.URL(b), os.Getenv("KITH_TEST_REDIS"), strings.ToLower(rand.Text()), benchSecret)
	if nodes > 1 {
		settings += fmt.Sprintf(`cluster: {secret: %q, gossip: "127.0.0.1:0", link: "127.0.0.1:0"}`, rand.Text()+rand.Text())
	}
	require.NoError(b, os.WriteFile(config, []byte(settings), 0o600))
	require.NoError(b, os.WriteFile(pairs, newTown(clusterUsers(), degree, 4, perVillage).csv(), 0o600))
	out, err := kithCommand(kith, "import", "friends", pairs, "--config", config).CombinedOutput()
	require.NoError(b, err, "%s", out)
	c := &benchCluster{}
	b.Cleanup(c.stop)
	for i := range nodes {
		public, admin := freeAddress(b), freeAddress(b)
		p := &process{addr: public, Cmd: kithCommand(kith, "serve", "--config", config,
			"--set", fmt.Sprint("node.name=n", i), "--set", "node.listen="+public, "--set", "node.admin="+admin)}
		p.Stderr = &p.log
		require.NoError(b, p.Start())
		c.nodes, c.public, c.admin = append(c.nodes, p), append(c.public, public), append(c.admin, admin)
		b.Cleanup(func() {
			if c.stop(); b.Failed() {
				b.Logf("node %d of %d said:\n%s", i, nodes, &p.log)
			}
		})
		p.waitReady(b)
	}
	require.Eventually(b, func() bool { return nodes == 1 || int(c.metric(b, "kith_links")) == nodes*(nodes-1) }, time.Minute, 100*time.Millisecond)
	return c
}

func (c *benchCluster) stop() {
	for _, p := range c.nodes {
		_ = p.Process.Kill() // a drain would hand the users from node to node
		p.stop()
	}
}

// login connects a second device of every user, which keeps the user's home in place. It also
// returns the logins per second.
func (c *benchCluster) login(b *testing.B) ([]*socket, float64) {
	auth, err := gateway.NewAuth(gateway.AuthConfig{HS256Secret: benchSecret})
	require.NoError(b, err)
	began := time.Now()
	all, err := openAll(clusterUsers(), func(i int) (*socket, error) {
		s, err := dial(b.Context(), c.public[i%len(c.public)], i)
		if err != nil {
			return nil, err
		}
		user := publicID(presence.UserID(i + 1))
		token, err := auth.Issue(user, time.Hour, time.Now())
		if err != nil {
			return s, err
		}
		return s, s.helloAs(user, "tablet", token)
	})
	require.NoError(b, err)
	return all, float64(clusterUsers()) / time.Since(began).Seconds()
}

// get returns a page of each node's admin port.
func (c *benchCluster) get(b *testing.B, path string) (pages []string) {
	for _, admin := range c.admin {
		req, err := http.NewRequestWithContext(b.Context(), http.MethodGet, "http://"+admin+path, nil)
		require.NoError(b, err)
		resp, err := http.DefaultClient.Do(req)
		require.NoError(b, err)
		page, err := io.ReadAll(resp.Body)
		require.NoError(b, err)
		require.NoError(b, resp.Body.Close())
		pages = append(pages, string(page))
	}
	return pages
}

// metric sums a metric without labels over all nodes.
func (c *benchCluster) metric(b *testing.B, name string) (sum float64) {
	for _, page := range c.get(b, "/metrics") {
		_, rest, _ := strings.Cut(page, "\n"+name+" ")
		var value float64
		_, err := fmt.Sscan(rest, &value)
		require.NoError(b, err, name)
		sum += value
	}
	return sum
}

// memory is the live heap and the stacks of all nodes, in bytes.
func (c *benchCluster) memory(b *testing.B) float64 {
	for range 2 { // the second collection empties the pools
		c.get(b, "/debug/pprof/heap?gc=1")
	}
	return c.metric(b, "go_memstats_heap_alloc_bytes") + c.metric(b, "go_memstats_stack_inuse_bytes")
}
