package compat

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

var install = flag.Bool("install", false, "run the tests; install and start PostgreSQL and SeaweedFS unless shared ones are set")

func TestMain(m *testing.M) {
	flag.Parse()
	if err := run(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run runs the tests. With -install it provides their servers; CI must not skip one.
func run(m *testing.M) error {
	dir, err := os.MkdirTemp("", "kith-compat-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ctx := context.Background()
	for _, server := range []struct {
		name, variable string
		install        func() error
		start          func(context.Context, string, servers.Options) (*servers.Process, string, error)
	}{
		{"PostgreSQL", servers.PostgresVariable, func() error {
			return servers.Require(ctx, os.Stdout, map[string]string{"postgres": "postgresql"})
		}, servers.Postgres},
		{"SeaweedFS", servers.S3Variable, func() error {
			return servers.RequireCached(ctx, os.Stdout, "weed")
		}, servers.SeaweedFS},
	} {
		if !*install || os.Getenv(server.variable) != "" {
			continue
		}
		if err := server.install(); err != nil {
			if os.Getenv("CI") == "true" {
				return err
			}
			fmt.Printf("the tests that need %s are skipped: %v\n", server.name, err)
			continue
		}
		p, url, err := server.start(ctx, filepath.Join(dir, server.name), servers.Options{})
		if err != nil {
			return fmt.Errorf("start %s: %w", server.name, err)
		}
		defer p.Stop()
		if err := os.Setenv(server.variable, url); err != nil {
			return err
		}
	}
	if m.Run() != 0 {
		return errors.New("this tree does not pass the compatibility checks")
	}
	return nil
}
