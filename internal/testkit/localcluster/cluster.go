// Package localcluster runs a cluster of real processes on one machine: Redis, PostgreSQL,
// `kith serve` nodes and nginx. `make cluster` runs it interactively; the tests of
// this package inject faults into it.
package localcluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/presence"
)

// Programs maps the programs that a cluster needs to their Debian packages.
var Programs = map[string]string{"redis-server": "redis-server", "postgres": "postgresql", "nginx": "nginx-light"}

// Options configures a Cluster.
type Options struct {
	Binary   string // absolute path of the kith command
	Listen   string // address of the balancer; "" = a spare loopback port
	Settings string // additional YAML sections for all nodes
	Cluster  string // more keys of the section cluster, each after a comma
	Single   bool   // one node on SQLite without Redis, for comparison
	Standby  bool   // PostgreSQL has a synchronous standby, and store.url lists both
	Sentinel bool   // a sentinel monitors Redis, and redis.url names the sentinel
	HAProxy  bool   // it is the balancer, instead of nginx
	Archive  bool   // SeaweedFS holds the archive of history
	Nodes    int    // at the start; 0 = 3
	// Env has additional environment variables for the nodes and commands.
	Env []string
	// RoundRobin makes nginx take the nodes in turn. It then has no readiness check, which
	// would take a turn too, and so does not avoid a frozen node.
	RoundRobin bool
	Servers    servers.Options
	// Hosts places each node in a network namespace, on the default ports; nil = loopback.
	Hosts []Host
}

// Host is a network namespace and its address.
type Host struct{ Namespace, IP string }

// Cluster is a running cluster.
type Cluster struct {
	Dir      string // holds the configuration, and a directory with a log for each process
	URL      string // of the balancer
	RedisURL string // of the primary
	APIKey   string
	Nodes    []*Node

	Redis, Postgres, Standby, SeaweedFS *servers.Process
	S3URL                               string // the endpoint of SeaweedFS

	opt                Options
	auth               *edge.Auth
	balancer, sentinel *servers.Process

	primaryURL, standbyURL, sentinelAddress string
}

// Start starts all processes and returns when every node is ready.
func Start(ctx context.Context, opt Options) (_ *Cluster, err error) {
	c := &Cluster{opt: opt, APIKey: rand.Text()}
	if c.Dir, err = os.MkdirTemp("", "kith-cluster-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			c.Close()
		}
	}()
	secret := rand.Text() + rand.Text()
	if c.auth, err = edge.NewAuth(edge.AuthConfig{HS256Secret: secret}); err != nil {
		return nil, err
	}
	settings := fmt.Sprintf("auth: {hs256_secret: %q, api_keys: [%q], auto_create: true}\n", secret, c.APIKey)
	nodes := 1
	if !opt.Single {
		var storeURL, redisURL string
		if redisURL, err = c.startRedis(ctx); err != nil {
			return nil, fmt.Errorf("start Redis: %w", err)
		}
		if storeURL, err = c.startPostgres(ctx); err != nil {
			return nil, fmt.Errorf("start PostgreSQL: %w", err)
		}
		settings += fmt.Sprintf("store: {url: %q}\nredis: {url: %q}\ncluster: {secret: %q%s}\n", storeURL, redisURL, rand.Text()+rand.Text(), opt.Cluster)
		nodes = cmp.Or(opt.Nodes, 3)
	}
	if opt.Archive {
		if c.SeaweedFS, c.S3URL, err = servers.SeaweedFS(ctx, filepath.Join(c.Dir, "seaweedfs"), servers.Options{}); err != nil {
			return nil, fmt.Errorf("start SeaweedFS: %w", err)
		}
		settings += "history: {archive_url: s3://" + servers.Bucket + "/kith}\n"
	}
	if err := os.WriteFile(c.Config(), []byte(settings+opt.Settings), 0o600); err != nil {
		return nil, err
	}
	for range nodes {
		if _, err := c.newNode(); err != nil {
			return nil, err
		}
	}
	if err := c.startBalancer(ctx); err != nil {
		return nil, fmt.Errorf("start the balancer: %w", err)
	}
	for _, n := range c.Nodes {
		if err := n.Start(ctx); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// startRedis starts Redis, and the sentinel if there is one. It returns redis.url.
func (c *Cluster) startRedis(ctx context.Context) (_ string, err error) {
	c.Redis, c.RedisURL, err = servers.Redis(ctx, filepath.Join(c.Dir, "redis"), c.opt.Servers)
	if err != nil || !c.opt.Sentinel {
		return c.RedisURL, err
	}
	c.sentinel, c.sentinelAddress, err = servers.Sentinel(ctx, filepath.Join(c.Dir, "sentinel"), c.RedisURL, c.opt.Servers)
	return "sentinel://" + c.sentinelAddress + "/" + servers.SentinelGroup, err
}

// Close stops all processes and deletes their data.
func (c *Cluster) Close() {
	for _, n := range c.Nodes {
		if n.Process != nil {
			n.Kill()
		}
	}
	var stopping sync.WaitGroup
	for _, p := range []*servers.Process{c.balancer, c.sentinel, c.Redis, c.Postgres, c.Standby, c.SeaweedFS} {
		if p != nil {
			stopping.Go(p.Stop)
		}
	}
	stopping.Wait()
	_ = os.RemoveAll(c.Dir)
}

// Config returns the path of the configuration file that all nodes share.
func (c *Cluster) Config() string { return filepath.Join(c.Dir, "kith.yaml") }

// SocketURL returns the WebSocket URL behind the balancer.
func (c *Cluster) SocketURL() string { return "ws" + strings.TrimPrefix(c.URL, "http") + "/v1/ws" }

// Token returns a user token that is valid for a day.
func (c *Cluster) Token(user string) (string, error) {
	return c.auth.Issue(presence.PublicID(user), 24*time.Hour, time.Now())
}

// Command returns a kith command with the cluster's configuration.
func (c *Cluster) Command(args ...string) *exec.Cmd {
	return c.kith().Command(context.Background(), args...)
}

func (c *Cluster) kith() servers.Kith {
	k := servers.Kith{Binary: c.opt.Binary, Flags: []string{"--config", c.Config()}, Env: []string{"KITH_NODE_DATA=" + filepath.Join(c.Dir, "data")}}
	k.Env = append(k.Env, c.opt.Env...)
	if c.S3URL != "" {
		k.Env = append(k.Env, servers.S3Variables(c.S3URL)...)
	}
	return k
}

// Import creates friendships, and the users in them, with `kith import`.
func (c *Cluster) Import(pairs [][2]string) error {
	var table strings.Builder
	table.WriteString("a,b\n")
	for _, p := range pairs {
		fmt.Fprintf(&table, "%s,%s\n", p[0], p[1])
	}
	cmd := c.Command("import", "friends", "-")
	cmd.Stdin = strings.NewReader(table.String())
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("kith import: %w\n%s", err, out)
	}
	return nil
}

// Pairs returns the friendships of a population, for Import.
func Pairs(p *sim.Population) (pairs [][2]string) {
	_ = p.Each(func(a, b string) error {
		pairs = append(pairs, [2]string{a, b})
		return nil
	})
	return pairs
}
