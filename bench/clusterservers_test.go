package bench

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	random "math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// townDatabase is the data directory of a stopped PostgreSQL server with a town's friendships.
// Each cluster gets a server on a copy, so that all of that server's CPU time is the cluster's.
type townDatabase struct{ servers.Options }

func newTownDatabase(b *testing.B, kith string, t *town, o servers.Options) *townDatabase {
	dir := filepath.Join(servers.Dir(b), "postgres")
	server, url, err := servers.Postgres(b.Context(), dir, servers.Options{})
	require.NoError(b, err)
	defer server.Stop()
	load := kithCommand(kith, "import", "friends", "-", "--set", "store.url="+url, "--set", "node.data="+b.TempDir())
	// In random order, as friendships that have grown over years, a user's rows lie on different pages.
	lines := slices.Collect(bytes.Lines(t.csv()))
	pairs := lines[1:]
	random.New(random.NewPCG(1, 2)).Shuffle(len(pairs), func(i, j int) { pairs[i], pairs[j] = pairs[j], pairs[i] })
	load.Stdin = bytes.NewReader(bytes.Join(lines, nil))
	out, err := load.CombinedOutput()
	require.NoError(b, err, "%s", out)
	pgtest.Exec(b, url, "VACUUM ANALYZE")
	pgtest.Exec(b, url, "CHECKPOINT")
	o.Template = filepath.Join(dir, "data")
	return &townDatabase{o}
}

// benchCluster is the processes of Kith nodes and of their database.
type benchCluster struct {
	nodes         []*process
	public, admin []string
	postgres      *servers.Process
	config        string // the path of the nodes' file
}

// startCluster starts nodes on a new copy of the database and a new stage. A single node has
// no cluster settings.
func (d *townDatabase) startCluster(b *testing.B, kith, redis string, size int, flags ...string) *benchCluster {
	dir := b.TempDir()
	postgres, url, err := servers.Postgres(b.Context(), filepath.Join(servers.Dir(b), "postgres"), d.Options)
	require.NoError(b, err)
	b.Cleanup(postgres.Stop)
	config, settings := filepath.Join(dir, "kith.yaml"), fmt.Appendf(nil, `
node: {data: %q}
store: {url: %q}
redis: {url: %q, stage: %q}
auth: {hs256_secret: %q}
gateway: {fixes_per_s: 1000, connects_per_s: 10000}
log: {level: warn}
`, dir, url, redis, strings.ToLower(rand.Text()), benchSecret)
	if size > 1 {
		settings = fmt.Appendf(settings, `cluster: {secret: %q, gossip: "127.0.0.1:0", link: "127.0.0.1:0"}`, rand.Text()+rand.Text())
	}
	require.NoError(b, os.WriteFile(config, settings, 0o600))
	c := &benchCluster{postgres: postgres, config: config}
	for range size {
		c.addNode(b, kith, flags...)
	}
	b.Cleanup(c.stop)
	require.Eventually(b, func() bool { return size == 1 || int(c.metric(b, "kith_links")) == size*(size-1) }, time.Minute, 100*time.Millisecond)
	conn, err := pgx.Connect(b.Context(), url)
	require.NoError(b, err)
	defer conn.Close(b.Context())
	db := measuredDatabase{b: b, conn: conn}
	db.settle()               // the import may have left friend lists pending
	db.exec("VACUUM ANALYZE") // or autovacuum would do it during the measurement
	return c
}

func (c *benchCluster) addNode(b *testing.B, kith string, flags ...string) {
	public, admin := freeAddress(b), freeAddress(b)
	p := serveKith(b, servers.Kith{Binary: kith, Public: public, Detached: true, Flags: append([]string{
		"--config", c.config, "--set", fmt.Sprint("node.name=n", len(c.nodes)), "--set", "node.listen=" + public, "--set", "node.admin=" + admin,
	}, flags...)})
	c.nodes, c.public, c.admin = append(c.nodes, p), append(c.public, public), append(c.admin, admin)
}

func (c *benchCluster) stop() {
	for _, p := range c.nodes {
		p.Kill() // a drain would hand the users from node to node
	}
	c.postgres.Stop()
}

func (c *benchCluster) pids() (all []int) {
	for _, p := range c.nodes {
		all = append(all, p.PID())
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
