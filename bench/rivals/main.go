// Command rivals measures Kith's user actors beside the usual designs on Erlang/OTP, Redis
// pub/sub and protoactor: make bench-rivals. Each runs in a process of its own, so that it
// inherits no heap from another.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/bench/internal/actorbench"
	"github.com/kith-nearby/kith/bench/internal/population"
	"github.com/kith-nearby/kith/internal/testkit/servers"
)

type contender struct {
	name, design string
	run          func(context.Context, *population.Population, actorbench.Options) (actorbench.Result, error)
	maxUsers     int // 0 = no limit
}

// contenders begins with Kith, which the ratios refer to.
var contenders = []contender{
	{"kith", "Kith", actorbench.Kith, 0},
	{"floor", "Floor: arrays, no encoding", runFloor, 0},
	{"redis-node", "Redis, subscribed per node", runRedisPerNode, 0},
	{"redis-handler", "Redis, subscribed per handler", runRedisPerHandler, 8000}, // Redis accepts 10 000 clients by default
	{"protoactor", "protoactor, an actor per user", runProtoactor, 0},
	{"erlang", "Erlang/OTP, a process per user", runErlang, 0},
}

func runFloor(_ context.Context, p *population.Population, o actorbench.Options) (actorbench.Result, error) {
	return actorbench.Floor(p, max(o.For/3, time.Second)), nil
}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "rivals:", err)
		os.Exit(1)
	}
}

func run() error {
	o := actorbench.Options{Progress: os.Stderr}
	users := flag.Int("users", 200_000, "users online, for example -users 1000000")
	near := flag.Int("near", 4, "friends in range, of 40")
	only := flag.String("only", "", "run one contender and print its result as JSON, for example -only erlang")
	flag.DurationVar(&o.For, "for", 15*time.Second, "least duration of each measurement")
	flag.Parse()
	p, err := population.New(*users, *near)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := servers.Require(ctx, os.Stderr, map[string]string{"erlc": "erlang-base", "redis-server": "redis-server"}); err != nil {
		return err
	}
	if *only == "" {
		return compare(ctx, p, o.For)
	}
	var names []string
	for _, c := range contenders {
		if names = append(names, c.name); c.name == *only {
			result, err := c.run(ctx, p, o)
			if err != nil {
				return err
			}
			return json.NewEncoder(os.Stdout).Encode(result)
		}
	}
	return fmt.Errorf("-only must be one of %s", strings.Join(names, ", "))
}

// compare prints a Markdown table. If a rival fails, the others still get their rows.
func compare(ctx context.Context, p *population.Population, d time.Duration) (failures error) {
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 1, ' ', 0)
	fmt.Fprintf(table, "| %d of %d friends in range\t| Users\t| Fixes/s\t| CPU µs/fix\t| Resident KB/user\t| Kith's rate ÷ this\t|\n", p.Near, population.Degree)
	fmt.Fprintln(table, "| ---\t"+strings.Repeat("| ---:\t", 5)+"|")
	var kith float64
	for i, c := range contenders {
		users := min(p.Users, cmp.Or(c.maxUsers, p.Users))
		fmt.Fprintf(os.Stderr, "[%d/%d] %s\n", i+1, len(contenders), c.design)
		r, err := runChild(ctx, "-only", c.name, "-users", strconv.Itoa(users), "-near", strconv.Itoa(p.Near), "-for", d.String())
		if err != nil {
			if failures = errors.Join(failures, fmt.Errorf("%s: %w", c.name, err)); i == 0 || ctx.Err() != nil {
				return failures
			}
			continue
		}
		kith = cmp.Or(kith, r.FixesPerS())
		fmt.Fprintf(table, "| %s\t| %d\t| %.0f\t| %.1f\t| %.1f\t| %.2f\t|\n",
			c.design, users, r.FixesPerS(), r.CPU.Seconds()*1e6/float64(r.Fixes), r.Resident/1e3/float64(users), kith/r.FixesPerS())
	}
	return errors.Join(failures, table.Flush())
}

func runChild(ctx context.Context, args ...string) (r actorbench.Result, err error) {
	self, err := os.Executable()
	if err != nil {
		return r, err
	}
	child := exec.CommandContext(ctx, self, args...)
	child.Stderr = os.Stderr
	child.Cancel = func() error { return child.Process.Signal(os.Interrupt) } // it has a server to stop
	out, err := child.Output()
	if err == nil {
		err = json.Unmarshal(out, &r)
	}
	return r, err
}
