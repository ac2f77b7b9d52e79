//go:build linux

// Command locks offers the writes of ten million users in an ordinary hour to PostgreSQL, through
// many stores. It runs in slow motion: round trips, commits and the work for a row take -slow times
// as long, and rates are divided by that factor, so a small machine shows what the locks allow.
// Figures are scaled back to real time. Other CPU time is not stretched, so it counts too little
// while a core is idle, and too much when none is.
//
// With -beside, it compares single blocks on an idle database instead.
// It uses only what the last release has, so that it can be built with either store.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"sync"
	"syscall"
	"time"

	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/work/task"
)

// What is assumed of the database, in real time.
const (
	roundTrip = 250 * time.Microsecond
	commit    = time.Millisecond       // the wait for the standby
	rowWork   = 250 * time.Microsecond // for a row that is written alone, and is rarely in memory
	bulkWork  = 20 * time.Microsecond  // for a row of a large batch
)

type config struct {
	load, slow float64
	nodes      int
	period     time.Duration // measured, by the wall clock; a third as much precedes it
	alertBatch int
}

// stretch turns real time into that of the wall clock.
func (c config) stretch(d time.Duration) time.Duration { return time.Duration(float64(d) * c.slow) }

// window returns the real times at which the measurement begins and ends.
func (c config) window() (from, to time.Duration) {
	length := time.Duration(float64(c.period) / c.slow)
	return length / 3, length/3 + length
}

func main() {
	var c config
	flag.Float64Var(&c.load, "load", 1, "1 = ten million users online")
	flag.Float64Var(&c.slow, "slow", 40, "the factor of slow motion; raise it if no core is partly idle")
	flag.IntVar(&c.nodes, "nodes", 40, "number of stores")
	flag.DurationVar(&c.period, "for", 120*time.Second, "how long to measure, after a warm-up of a third of that")
	flag.IntVar(&c.alertBatch, "batch", alertBatch, "observations per transaction")
	beside := flag.String("beside", "", "another build of this command, to compare blocks with")
	child := flag.Bool("child", false, "answer the command that has -beside")
	flag.Parse()
	debug.SetGCPercent(400)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE)
	var err error
	switch {
	case c.load <= 0 || c.slow < 1 || c.nodes < 1 || c.period <= 0 || c.alertBatch < 1:
		err = errors.New("-load and -for must be positive, and -slow, -nodes and -batch at least 1")
	case *child:
		err = answerBlocks(ctx)
	case *beside != "":
		err = compareBlocks(ctx, *beside)
	default:
		err = run(ctx, c, os.Stdout)
	}
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "locks:", err)
		os.Exit(1)
	}
}

// run prints the report. It fails if the audit does, but not because the database is too slow.
func run(ctx context.Context, c config, out io.Writer) error {
	began := time.Now()
	s, err := startServer(ctx, 25*c.nodes+20)
	if err != nil {
		return err
	}
	defer s.close()
	direct, err := postgres.Open(ctx, s.url, postgres.Options{Timeout: time.Minute})
	if err != nil {
		return err
	}
	defer direct.Close()
	w := newWorkload(c)
	if err := w.populate(ctx, s.admin); err != nil {
		return fmt.Errorf("fill the tables: %w", err)
	}
	if w.audit, err = newAudit(ctx, direct); err != nil {
		return err
	}
	remote, err := s.addDelays(ctx)
	if err != nil {
		return err
	}
	for range c.nodes {
		db, err := postgres.Open(ctx, remote+"&connect_timeout=60", postgres.Options{Timeout: c.stretch(10 * time.Second)})
		if err != nil {
			return err
		}
		defer db.Close()
		w.nodes = append(w.nodes, newNode(w, db))
	}

	fmt.Fprintf(out, "Set up in %.0f s.\n", time.Since(began).Seconds())
	s.setDelays(c.slow)
	w.began = time.Now()
	stopAudit := task.Start(ctx, task.Every(max(c.stretch(commit)/2, 5*time.Millisecond), w.audit.look))
	offering, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	w.start(offering, &running)
	from, to := c.window()
	w.sleepUntil(ctx, from)
	before := readCPU()
	w.sleepUntil(ctx, to)
	idle := readCPU().idleSince(before)
	stop()
	s.setDelays(0)
	running.Wait()
	stopAudit()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w.report(out, idle)
	return w.audit.conclude(ctx, s.admin, w.kinds, out)
}
