// Package localcluster runs a cluster of real processes on one machine: Redis, PostgreSQL,
// three `kith serve` nodes and nginx. `make cluster` runs it interactively; the tests of
// this package inject faults into it.
package localcluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/servers"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sim"
)

// Programs maps the programs that a cluster needs to their Debian packages.
var Programs = map[string]string{"redis-server": "redis-server", "postgres": "postgresql", "nginx": "nginx-light"}

// Options configures a Cluster.
type Options struct {
	Binary   string // absolute path of the kith command
	Listen   string // address of nginx; "" = a spare loopback port
	Settings string // additional YAML sections for all nodes
	Single   bool   // one node on SQLite without Redis, for comparison
	Servers  servers.Options
	// Hosts places each node in a network namespace, on the default ports; nil = loopback.
	Hosts []Host
}

// Host is a network namespace and its address.
type Host struct{ Namespace, IP string }

// Cluster is a running cluster.
type Cluster struct {
	Dir      string // holds the configuration, and a directory with a log for each process
	URL      string // of nginx
	RedisURL string
	APIKey   string
	Nodes    []*Node

	Redis, Postgres *servers.Process

	opt   Options
	auth  *edge.Auth
	nginx *servers.Process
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
	names := []string{"n1"}
	if !opt.Single {
		var storeURL string
		if c.Redis, c.RedisURL, err = servers.Redis(ctx, filepath.Join(c.Dir, "redis"), opt.Servers); err != nil {
			return nil, fmt.Errorf("start Redis: %w", err)
		}
		if c.Postgres, storeURL, err = servers.Postgres(ctx, filepath.Join(c.Dir, "postgres"), opt.Servers); err != nil {
			return nil, fmt.Errorf("start PostgreSQL: %w", err)
		}
		settings += fmt.Sprintf("store: {url: %q}\nredis: {url: %q}\ncluster: {secret: %q}\n", storeURL, c.RedisURL, rand.Text()+rand.Text())
		names = append(names, "n2", "n3")
	}
	if err := os.WriteFile(c.Config(), []byte(settings+opt.Settings), 0o600); err != nil {
		return nil, err
	}
	for i, name := range names {
		n := &Node{Name: name, cluster: c}
		if opt.Hosts != nil {
			n.Host = opt.Hosts[i]
		}
		if err := n.choosePorts(); err != nil {
			return nil, err
		}
		c.Nodes = append(c.Nodes, n)
	}
	if err := c.startNginx(ctx); err != nil {
		return nil, fmt.Errorf("start nginx: %w", err)
	}
	for _, n := range c.Nodes {
		if err := n.Start(ctx); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Close stops all processes and deletes their data.
func (c *Cluster) Close() {
	for _, n := range c.Nodes {
		if n.Process != nil {
			n.Kill()
		}
	}
	var stopping sync.WaitGroup
	for _, p := range []*servers.Process{c.nginx, c.Redis, c.Postgres} {
		if p != nil {
			stopping.Go(p.Stop)
		}
	}
	stopping.Wait()
	_ = os.RemoveAll(c.Dir)
}

// Config returns the path of the configuration file that all nodes share.
func (c *Cluster) Config() string { return filepath.Join(c.Dir, "kith.yaml") }

// SocketURL returns the WebSocket URL behind nginx.
func (c *Cluster) SocketURL() string { return "ws" + strings.TrimPrefix(c.URL, "http") + "/v1/ws" }

// Token returns a user token that is valid for a day.
func (c *Cluster) Token(user string) (string, error) {
	return c.auth.Issue(presence.PublicID(user), 24*time.Hour, time.Now())
}

// Command returns a kith command with the cluster's configuration. It inherits no KITH_
// variable, which could point it at another database.
func (c *Cluster) Command(args ...string) *exec.Cmd {
	cmd := exec.Command(c.opt.Binary, append(args, "--config", c.Config())...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "KITH_") })
	cmd.Env = append(cmd.Env, "KITH_NODE_DATA="+filepath.Join(c.Dir, "data"))
	return cmd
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
