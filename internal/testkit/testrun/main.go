// Command testrun runs `go test` with the programs and servers that the tests need.
//
//	go run ./internal/testkit/testrun [-ci] [-race] [-all] [-bench] [-- go test arguments]
//
// It installs missing programs (install.go), starts Redis, PostgreSQL and SeaweedFS on spare
// loopback ports unless KITH_TEST_REDIS, KITH_TEST_POSTGRES and KITH_TEST_S3 are set, runs the tests
// under gotestsum, stops the servers, and lists the programs that were missing. With -ci, a missing
// program or an unexpectedly skipped test is a failure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

func main() {
	ci := flag.Bool("ci", os.Getenv("CI") != "", "skipped tests fail")
	race := flag.Bool("race", false, "with the race detector, where there is a C compiler")
	all := flag.Bool("all", false, "test all packages, each as packages.go says; the arguments of go test name none")
	bench := flag.Bool("bench", false, "for benchmarks: PostgreSQL flushes commits to disk, and go's output is not summarised")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	m := missing{}
	err := run(ctx, os.Stdout, options{ci: *ci, race: *race, all: *all, bench: *bench, args: flag.Args()}, m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
	}
	if !*bench {
		m.print(os.Stdout)
	}
	if err != nil {
		stop()
		os.Exit(1)
	}
}

type options struct {
	ci, race, all, bench bool
	args                 []string // of go test
}

func run(ctx context.Context, out io.Writer, o options, m missing) error {
	versions, err := prepare(ctx, out, o, m)
	if err != nil {
		return err
	}
	o.race = o.race && m[compiler] == nil
	dir, err := os.MkdirTemp("", "kith-test-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	env, stop, err := startAll(ctx, out, dir, o)
	defer stop()
	if err != nil {
		return err
	}
	env = append(env, servers.VersionsVariable+"="+versions)
	if o.bench {
		cmd := exec.Command("go", append([]string{"test"}, o.args...)...)
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), out, out
		return cmd.Run()
	}
	if o.ci { // what go test itself cannot download at once it does not try again
		if err := servers.Retried(ctx, out, "", "sh", "-c", "{ go list -deps -test ./... && go list -deps gotest.tools/gotestsum; } >/dev/null"); err != nil {
			return fmt.Errorf("get the modules: %w", err)
		}
	}
	if o.all {
		fmt.Fprintln(out, "building kith and the tests, which takes several minutes the first time")
		path, err := binary.Build(dir)
		if err != nil {
			return err
		}
		env = append(env, binary.Variable+"="+path)
	}
	runs, err := o.runs(ctx)
	if err != nil {
		return err
	}
	for _, args := range runs {
		err = errors.Join(err, goTest(ctx, out, dir, args, env, o.ci, m))
	}
	return err
}

// startAll starts the shared servers and returns the variables with their URLs. stop is never nil.
func startAll(ctx context.Context, out io.Writer, dir string, o options) (env []string, stop func(), err error) {
	var running []*servers.Process
	stop = func() {
		for _, p := range running {
			p.Stop()
		}
	}
	for _, s := range []struct {
		variable, program string
		start             func(context.Context, string, servers.Options) (*servers.Process, string, error)
	}{
		{servers.RedisVariable, "redis-server", servers.Redis},
		{servers.PostgresVariable, "postgres", servers.Postgres},
		{servers.S3Variable, "weed", servers.SeaweedFS},
	} {
		if os.Getenv(s.variable) != "" || servers.Find(s.program) == "" {
			continue
		}
		p, url, err := s.start(ctx, filepath.Join(dir, s.program), servers.Options{Durable: o.bench})
		if err != nil {
			return nil, stop, fmt.Errorf("start %s: %w", s.program, err)
		}
		running = append(running, p)
		env = append(env, s.variable+"="+url)
		fmt.Fprintf(out, "started %s for the tests\n", s.program)
	}
	return env, stop, nil
}
