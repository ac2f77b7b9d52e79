// Command testrun runs `go test` with the programs and servers that the tests need.
//
//	go run ./internal/testkit/testrun [-tier unit|integration] [-ci] [-race] [-bench] [-plain] [-- go test arguments]
//
// The unit tier is `go test -short` on all packages. It installs and starts nothing, and records
// the tests that need more than Go (tiers.go). The integration tier runs exactly those.
// Both end with the time of each package and the slowest tests.
// Without -tier, the arguments name the packages, and tests of both tiers run. If they select
// by -run or -bench and nothing runs, that is a failure (selection.go). -plain adds only this check to go test.
//
// Except for the unit tier and -plain, it installs missing programs (install.go), starts Redis, PostgreSQL and
// SeaweedFS on spare loopback ports unless KITH_TEST_REDIS, KITH_TEST_POSTGRES and KITH_TEST_S3 are set,
// runs the tests under gotestsum, stops the servers, and lists the programs that were missing. With -ci,
// a missing program or an unexpectedly skipped test is a failure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/kith-nearby/kith/internal/testkit/binary"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

const (
	unit        = "unit"
	integration = "integration"
)

func main() {
	var o options
	flag.StringVar(&o.tier, "tier", "", "unit or integration: run that tier of all packages; the arguments of go test name none")
	flag.BoolVar(&o.ci, "ci", os.Getenv("CI") != "", "skipped tests fail")
	flag.BoolVar(&o.race, "race", false, "with the race detector, which needs a C compiler")
	flag.BoolVar(&o.bench, "bench", false, "for benchmarks: PostgreSQL flushes commits to disk, and go's output is not summarised")
	flag.BoolVar(&o.plain, "plain", false, "install and start nothing, and do not summarise go's output")
	root := flag.String("planned", "", "for go test -exec: run a test binary with the plan of the module in this `folder`")
	flag.Parse()
	o.args = flag.Args()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var err error
	if *root != "" {
		err = execPlanned(*root, o.args)
	} else {
		err = run(ctx, os.Stdout, o)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "testrun:", err)
		stop()
		os.Exit(1)
	}
}

type options struct {
	tier            string
	ci, race, bench bool
	plain           bool
	args            []string // of go test
}

func run(ctx context.Context, out io.Writer, o options) error {
	if o.plain {
		return runSelected(ctx, out, "", o, nil, newResults())
	}
	dir, err := os.MkdirTemp("", "kith-test-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if o.race && !haveCompiler(ctx) {
		return errors.New("the race detector needs a C compiler; on Debian, run sudo apt-get install gcc libc6-dev")
	}
	if o.ci { // what go test itself cannot download at once it does not try again
		if err := servers.Retried(ctx, out, "", "sh", "-c", "{ go list -deps -test ./... && go list -deps gotest.tools/gotestsum; } >/dev/null"); err != nil {
			return fmt.Errorf("get the modules: %w", err)
		}
	}
	switch o.tier {
	case unit:
		p, err := runUnit(ctx, out, dir, o)
		if err == nil {
			fmt.Fprintf(out, "\n%d of the skipped tests need real servers, processes, browsers or other SDKs. Run them with make test-integration.\n", p.size())
		}
		return err
	case integration:
		return runIntegration(ctx, out, dir, o)
	case "":
		return withServers(ctx, out, dir, o, func(env []string, r *results) error {
			return runSelected(ctx, out, dir, o, env, r)
		})
	}
	return fmt.Errorf("-tier must be %s or %s", unit, integration)
}

// runSelected runs what the arguments of go test select.
func runSelected(ctx context.Context, out io.Writer, dir string, o options, env []string, r *results) (err error) {
	if o.bench || o.plain {
		watched := io.MultiWriter(out, &r.selection)
		cmd := exec.Command("go", append([]string{"test"}, o.args...)...)
		cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), watched, watched
		err = cmd.Run()
	} else {
		err = goTest(ctx, out, dir, stage{o.withRace()}, env, o.ci, r)
	}
	if err != nil {
		return err
	}
	return r.selection.check(o.args)
}

// runUnit runs the tests that need only Go. If they pass, it saves the plan of the others.
func runUnit(ctx context.Context, out io.Writer, dir string, o options) (p plan, err error) {
	if p.Sources, err = digest("."); err != nil {
		return p, err
	}
	packages, err := allPackages(ctx)
	if err != nil {
		return p, err
	}
	fmt.Fprintln(out, "running the tests that need only Go; building them takes several minutes the first time")
	o.tier, o.args = unit, append(slices.Clone(o.args), "-short")
	r := newResults()
	for _, s := range o.stages(packages) {
		err = errors.Join(err, goTest(ctx, out, dir, s, nil, o.ci, r))
	}
	r.timings.print(out)
	if err == nil && o.ci {
		err = checkSamples(r.ended)
	}
	if p.Tests = r.deferred; err != nil {
		return p, err
	}
	return p, p.write(planFile)
}

// runIntegration runs the tests that the unit tier has left.
func runIntegration(ctx context.Context, out io.Writer, dir string, o options) error {
	sources, err1 := digest(".")
	self, err2 := os.Executable()
	root, err3 := filepath.Abs(".")
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	p, err := readPlan(planFile)
	if err != nil || p.Sources != sources {
		fmt.Fprintln(out, "make test has not passed on these sources; it runs first, because it finds the integration tests")
		if p, err = runUnit(ctx, out, dir, o); err != nil {
			return err
		}
	}
	o.args = append(slices.Clone(o.args), "-count=1", "-exec", fmt.Sprintf(`"%s" -planned "%s" --`, self, root))
	return withServers(ctx, out, dir, o, func(env []string, r *results) error {
		fmt.Fprintf(out, "building kith and %d integration tests, which takes several minutes the first time\n", p.size())
		path, err := binary.Build(dir)
		if err != nil {
			return err
		}
		env = append(env, binary.Variable+"="+path)
		for _, s := range o.stages(slices.Sorted(maps.Keys(p.Tests))) {
			err = errors.Join(err, goTest(ctx, out, dir, s, env, o.ci, r))
		}
		r.timings.print(out)
		if err != nil {
			return err
		}
		return p.checkEnded(r.ended)
	})
}

// withServers installs the programs, and calls test while the shared servers run.
func withServers(ctx context.Context, out io.Writer, dir string, o options, test func(env []string, r *results) error) error {
	r := newResults()
	if !o.bench {
		defer r.missing.print(out)
	}
	versions, err := prepare(ctx, out, o, r.missing)
	if err != nil {
		return err
	}
	env, stop, err := startAll(ctx, out, dir, o)
	defer stop()
	if err != nil {
		return err
	}
	return test(append(env, servers.VersionsVariable+"="+versions), r)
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
