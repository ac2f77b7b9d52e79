// Command run is `make cluster`: it starts a local cluster with simulated people and keeps
// it running until interrupted.
package main

import (
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/testkit/localcluster"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// restartAfter is how long a node stays down: longer than gossip needs to notice.
const restartAfter = 45 * time.Second

func main() {
	binary := flag.String("kith", "bin/kith", "path of the kith command")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := run(ctx, *binary); err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "cluster:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, binary string) error {
	if err := servers.Require(ctx, os.Stdout, localcluster.Programs); err != nil {
		return err
	}
	path, err := filepath.Abs(binary)
	if err != nil {
		return err
	}
	opt := localcluster.Options{Binary: path, Standby: true, Archive: servers.Find("weed") != "", Settings: "strangers: {tick: 15s}\n"}
	if l, err := net.Listen("tcp", "127.0.0.1:8080"); err == nil {
		opt.Listen = l.Addr().String()
		_ = l.Close()
	}
	fmt.Println("Starting Redis, PostgreSQL with a standby, nginx and three nodes…")
	c, err := localcluster.Start(ctx, opt)
	if err != nil {
		return err
	}
	defer c.Close()
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	links, err := populate(ctx, c, &running)
	if err != nil {
		return err
	}
	fmt.Printf("\nThe cluster answers at %s, with %d simulated people around Vaduz.\n\n%s\n", c.URL, people, links)
	for _, n := range c.Nodes {
		fmt.Printf("  %-8s operator's page http://%s/   crash it: kill -9 %d\n", n.Name, n.Admin, n.PID())
	}
	fmt.Printf("  %-8s fail over to the standby: kill -9 %d\n", "postgres", c.Postgres.PID())
	fmt.Printf("\n  status   %s status --set node.admin=%s\n  API key  %s\n  config   %s\n  logs     %s/*/log\n",
		binary, c.Nodes[0].Admin, c.APIKey, c.Config(), c.Dir)
	if opt.Archive {
		fmt.Printf("  archive  SeaweedFS; for kith history compact: export %s\n", strings.Join(servers.S3Variables(c.S3URL), " "))
	} else {
		fmt.Println("  archive  none, because SeaweedFS is not installed; make test-integration installs it")
	}
	fmt.Printf("\nA node restarts %v after it exits. Ctrl-C stops everything and deletes the data.\n", restartAfter)
	return supervise(ctx, c)
}

// supervise restarts nodes that have exited and promotes the standby when the primary
// has, until ctx is canceled.
func supervise(ctx context.Context, c *localcluster.Cluster) error {
	down := map[string]time.Time{}
	for {
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return nil
		}
		if c.Standby != nil && c.Postgres.Exited() {
			if err := c.Failover(ctx); err != nil {
				return err
			}
			fmt.Println("the PostgreSQL primary is down; the standby was promoted")
		}
		for _, n := range c.Nodes {
			switch since, known := down[n.Name]; {
			case !n.Exited():
			case !known:
				down[n.Name] = time.Now()
				fmt.Printf("%s is down\n", n.Name)
			case time.Since(since) >= restartAfter:
				if err := n.Start(ctx); err != nil {
					return err
				}
				delete(down, n.Name)
				fmt.Printf("%s is back; crash it: kill -9 %d\n", n.Name, n.PID())
			}
		}
	}
}
