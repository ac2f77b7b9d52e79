package bench

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// townDatabase is a PostgreSQL server that a benchmark has to itself, so that all of its CPU
// time is the benchmark's. Each cluster gets a copy of the same friendships.
type townDatabase struct {
	*servers.Process
	server string // its URL
}

func newTownDatabase(b *testing.B, kith string, t *town, o servers.Options) *townDatabase {
	d := &townDatabase{}
	var err error
	d.Process, d.server, err = servers.Postgres(b.Context(), filepath.Join(servers.Dir(b), "postgres"), o)
	require.NoError(b, err)
	b.Cleanup(d.Stop)
	pgtest.Exec(b, d.server, "CREATE DATABASE town")
	load := kithCommand(kith, "import", "friends", "-", "--set", "store.url="+d.url("town"), "--set", "node.data="+b.TempDir())
	load.Stdin = bytes.NewReader(t.csv())
	out, err := load.CombinedOutput()
	require.NoError(b, err, "%s", out)
	pgtest.Exec(b, d.url("town"), "VACUUM ANALYZE")
	return d
}

func (d *townDatabase) url(database string) string {
	return strings.Replace(d.server, "/postgres?", "/"+database+"?", 1)
}

// benchCluster is the processes of Kith nodes.
type benchCluster struct {
	nodes         []*process
	public, admin []string
	drop          func() // removes its database
}

// startCluster starts nodes on a new copy of the database and a new stage. A single node has
// no cluster settings.
func (d *townDatabase) startCluster(b *testing.B, kith, redis string, size int) *benchCluster {
	name, dir := "k"+strings.ToLower(rand.Text()), b.TempDir()
	pgtest.Exec(b, d.server, "CREATE DATABASE "+name+" TEMPLATE town")
	config, settings := filepath.Join(dir, "kith.yaml"), fmt.Appendf(nil, `
node: {data: %q}
store: {url: %q}
redis: {url: %q, stage: %q}
auth: {hs256_secret: %q}
gateway: {fixes_per_s: 1000, connects_per_s: 10000}
log: {level: warn}
`, dir, d.url(name), redis, name, benchSecret)
	if size > 1 {
		settings = fmt.Appendf(settings, `cluster: {secret: %q, gossip: "127.0.0.1:0", link: "127.0.0.1:0"}`, rand.Text()+rand.Text())
	}
	require.NoError(b, os.WriteFile(config, settings, 0o600))
	c := &benchCluster{drop: func() { pgtest.Exec(b, d.server, "DROP DATABASE "+name+" WITH (FORCE)") }}
	for i := range size {
		public, admin := freeAddress(b), freeAddress(b)
		p := &process{addr: public, Cmd: kithCommand(kith, "serve", "--config", config,
			"--set", fmt.Sprint("node.name=n", i), "--set", "node.listen="+public, "--set", "node.admin="+admin)}
		p.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // as servers.Launch does, and for its reason
		p.start(b)
		c.nodes, c.public, c.admin = append(c.nodes, p), append(c.public, public), append(c.admin, admin)
	}
	b.Cleanup(c.kill)
	require.Eventually(b, func() bool { return size == 1 || int(c.metric(b, "kith_links")) == size*(size-1) }, time.Minute, 100*time.Millisecond)
	pgtest.Exec(b, d.url(name), "VACUUM ANALYZE") // or autovacuum would do it during the measurement
	return c
}

// kill avoids a drain, which would hand the users from node to node.
func (c *benchCluster) kill() {
	for _, p := range c.nodes {
		_ = p.Process.Kill()
		p.stop()
	}
}

func (c *benchCluster) stop() {
	c.kill()
	c.drop()
}

func (c *benchCluster) pids() (all []int) {
	for _, p := range c.nodes {
		all = append(all, p.Process.Pid)
	}
	return all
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
