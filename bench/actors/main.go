// Command actors compares Kith's runtime with Erlang/OTP, protoactor and plain goroutines on
// the usual actor benchmarks: make bench-actors. It needs Linux.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/kith-nearby/kith/bench/internal/trial"
)

const (
	ringSize = 1000
	senders  = 1000
	branches = 10 // of each inner node of skynet
	// restartsEach is the number of restarts per supervisor. Erlang's scans its recent restarts
	// at each one, so a single supervisor would be unfair to it.
	restartsEach = 20
)

// delayOf spreads timers over a tenth of a second, late enough for all to be pending at once.
func delayOf(timer int) time.Duration { return time.Duration(500+timer%100) * time.Millisecond }

// workload is one row of the table. Every run returns a sum that proves its work.
type workload struct {
	name, title string
	n           int // operations; for skynet, leaves
	sum         func(n int) int
}

func (w workload) betweenProcesses() bool { return strings.HasPrefix(w.name, "remote") }

func (w workload) usesTLS() bool { return w.name == "remote-tls" }

func triangle(n int) int { return n * (n + 1) / 2 }

var workloads = []workload{
	{"request", "Request and reply, per request", 300_000, triangle},
	{"deadline", "Request and reply with a deadline", 300_000, triangle},
	{"between", "Request between actors, with a timeout", 300_000, triangle},
	{"timers", "100,000 timers of one actor, per timer", 100_000, triangle},
	{"timers-keyed", "The same, with keys for Erlang", 100_000, triangle},
	{"restart", "Crash and supervised restart", 100_000, func(n int) int { return n }},
	{"pingpong-within", "Ping-pong within a shard, per message", 1_000_000, triangle},
	{"pingpong-across", "Ping-pong across shards, per message", 1_000_000, triangle},
	{"ring", "Ring of 1,000, per hop", 1_000_000, triangle},
	{"skynet", "Skynet, per leaf", 100_000, triangle},
	{"fanin", "Fan-in from 1,000, per message", 1_000_000, func(n int) int { return senders * triangle(n/senders) }},
	{"remote", "Ping-pong between processes, per message", 4_000, triangle},
	{"remote-tls", "The same, with TLS for Erlang", 4_000, triangle},
	{"memory", "Bytes per idle actor", 100_000, triangle},
}

var contenders = []string{"sharded", "dedicated", "erlang", "protoactor", "goroutines"}

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "actors:", err)
		os.Exit(1)
	}
}

func run() error {
	if args, isChild := trial.ChildArgs(); isChild {
		return child(args)
	}
	rounds := flag.Int("rounds", 5, "runs of each benchmark; the median is reported")
	only := flag.String("only", "", "benchmarks to run, as a regular expression, for example -only 'ring|skynet'")
	flag.Parse()
	selected, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	all := slices.DeleteFunc(slices.Clone(workloads), func(w workload) bool { return !selected.MatchString(w.name) })
	if len(all) == 0 || *rounds < 1 {
		return fmt.Errorf("nothing to run: -rounds must be at least 1, and -only must match a benchmark, such as %s", workloads[0].name)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := trial.RequireErlang(ctx, os.Stderr); err != nil {
		return err
	}
	if slices.ContainsFunc(all, workload.usesTLS) {
		if err := requireErlangTLS(ctx); err != nil {
			return err
		}
	}
	return compare(ctx, all, *rounds, os.Stdout, os.Stderr)
}

// compare writes a Markdown table. Within a round the contenders take turns.
func compare(ctx context.Context, all []workload, rounds int, out, progress io.Writer) error {
	dir, err := os.MkdirTemp("", "kith-actors-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(trial.CompileErlang(ctx, dir, erlangSource), writeTLSFiles(dir)); err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 1, ' ', 0)
	fmt.Fprintln(table, "| CPU in ns\t| Kith sharded\t| Kith dedicated\t| Erlang/OTP\t| protoactor\t| Goroutines\t| Erlang ÷ Kith\t| protoactor ÷ Kith\t|")
	fmt.Fprintln(table, "| ---\t"+strings.Repeat("| ---:\t", len(contenders)+2)+"|")
	for i, w := range all {
		costs := map[string][]float64{}
		for round := range rounds {
			fmt.Fprintf(progress, "[%d/%d] %s, round %d of %d\n", i+1, len(all), w.name, round+1, rounds)
			for _, c := range contenders {
				cost, err := measure(ctx, dir, c, w)
				if err != nil {
					return fmt.Errorf("%s on %s: %w", w.name, c, err)
				}
				costs[c] = append(costs[c], cost)
			}
		}
		fmt.Fprintf(table, "| %s\t", w.title)
		for _, c := range contenders {
			fmt.Fprintf(table, "| %.0f\t", trial.Median(costs[c]))
		}
		kith := min(trial.Median(costs["sharded"]), trial.Median(costs["dedicated"]))
		fmt.Fprintf(table, "| %.2f\t| %.2f\t|\n", trial.Median(costs["erlang"])/kith, trial.Median(costs["protoactor"])/kith)
	}
	return table.Flush()
}
