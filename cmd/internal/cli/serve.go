package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/sys/cgroup"
	"github.com/kith-nearby/kith/internal/sys/hugepage"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

type serveCommand struct{ settings }

// Help shows examples.
func (serveCommand) Help() string {
	return `Flags override KITH_ variables, which override the configuration file. SIGTERM or SIGINT
drains the node; a second signal stops it immediately.

Nodes with the same store.url (PostgreSQL), redis.url and cluster.secret form a cluster.

Examples:

  kith serve --config kith.yaml
  kith serve --config kith.yaml --log.level debug --set presence.offline_grace=10s`
}

// Run serves until a signal or a drain.
func (cmd *serveCommand) Run(c *console) error {
	cfg, _, err := cmd.forNode(c)
	if err != nil {
		return err
	}
	if !terminal(c.err) {
		signal.Ignore(syscall.SIGHUP) // there is nothing to reload; a terminal that closes ends what runs in it
	}
	opt := c.nodeOptions(cfg.Log)
	log := opt.Log
	limitMemory(log)
	serving, stop := context.WithCancel(context.Background())
	defer stop()
	go hugepage.Watch(serving)
	open := func(ctx context.Context) (*node.Node, error) { return node.Open(ctx, cfg, opt) }
	return runUntil(log, cfg.Node.DrainWithin, open, func(n *node.Node) error {
		log.Info("serving", "version", c.versionName(), "instance", n.Instance().String(), "public", n.PublicURL(), "admin", n.AdminURL())
		if cfg.Redis.URL == "" {
			log.Info(singleNode(&cfg))
		}
		return nil
	}, c.program.started)
}

// singleNode describes a node without Redis.
func singleNode(cfg *config.Config) string {
	if cfg.Store.Postgres() {
		return "single node; data in PostgreSQL"
	}
	return "single node; data in " + database.File(cfg)
}

// limitMemory makes the garbage collector heed the memory limit of the cgroup.
// GOMEMLIMIT, if set, wins.
func limitMemory(log *slog.Logger) {
	before := debug.SetMemoryLimit(-1)
	if _, err := memlimit.Set(memlimit.WithProvider(cgroupLimit)); err != nil {
		log.Debug("no memory limit from a cgroup", "err", err)
	}
	if limit := debug.SetMemoryLimit(-1); limit != before {
		log.Info("memory limit from the cgroup", "bytes", limit)
	}
}

// cgroupLimit also heeds memory.high, which memlimit.FromCgroup ignores.
func cgroupLimit() (uint64, error) {
	limit, err := memlimit.FromCgroup()
	lowest, _ := cgroup.Find("/").Memory()
	if isLower := lowest > 0 && (err != nil || uint64(lowest) < limit); isLower {
		return uint64(lowest), nil
	}
	return limit, err
}

// running is a node, or several that run as one.
type running interface {
	DrainAsked() <-chan struct{}
	ForceAsked() <-chan struct{}
	Failed() <-chan error
	Close(ctx context.Context) error
}

// runUntil opens a node or several, lets started use it, and closes it when a signal, a
// drain, a fault of a listener or an error of work says so. work runs until the drain begins,
// and may be nil.
func runUntil[S running](log *slog.Logger, within time.Duration, open func(context.Context) (S, error), started func(S) error, work func(context.Context, S) error) error {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	defer signal.Stop(signals)
	n, err := openUntil(signals, open)
	if err != nil {
		return err
	}
	failed := started(n)
	if failed == nil {
		w := startWorker(n, work)
		defer w.wait()
		select {
		case s := <-signals:
			log.Info("draining", "signal", s.String(), "within", within)
		case <-n.DrainAsked():
			log.Info("draining", "within", within)
		case failed = <-n.Failed():
			log.Error("draining", "err", failed, "within", within)
		case failed = <-w.failed:
			log.Error("draining", "err", failed, "within", within)
		}
		w.cancel()
	}
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	closed := make(chan error, 1)
	go func() { closed <- n.Close(ctx) }()
	select {
	case err = <-closed:
		return errors.Join(failed, err)
	case s := <-signals:
		err = fmt.Errorf("stopped immediately by a second signal (%v)", s)
	case <-n.ForceAsked():
		err = errors.New("stopped immediately by a request on the admin port")
	case <-ctx.Done():
		err = fmt.Errorf("the drain took longer than node.drain_within (%v)", within)
	}
	cancel()
	select {
	case <-closed:
	case <-time.After(task.ForcedExit):
	}
	return errors.Join(failed, err)
}

// worker runs a program's own function beside its node.
type worker struct {
	cancel context.CancelFunc
	failed chan error // has room for one
	done   chan struct{}
}

func startWorker[S running](n S, work func(context.Context, S) error) *worker {
	ctx, cancel := context.WithCancel(context.Background())
	w := &worker{cancel: cancel, failed: make(chan error, 1), done: make(chan struct{})}
	go func() {
		defer close(w.done)
		if work == nil {
			return
		}
		if err := work(ctx, n); err != nil {
			w.failed <- err
		}
	}()
	return w
}

// wait gives up on a function that ignores its context.
func (w *worker) wait() {
	select {
	case <-w.done:
	case <-time.After(task.ForcedExit):
	}
}

// openUntil opens them, and gives up if a signal comes first: to read a large
// database takes a while. A signal that comes too late is left in signals.
func openUntil[S running](signals chan os.Signal, open func(context.Context) (S, error)) (S, error) {
	ctx, cancel := context.WithCancel(context.Background())
	over, watched := make(chan struct{}), make(chan struct{})
	var early os.Signal
	go func() {
		defer close(watched)
		select {
		case early = <-signals:
			cancel()
		case <-over:
		}
	}()
	n, err := open(ctx)
	close(over)
	<-watched
	cancel()
	switch {
	case early == nil:
	case err == nil:
		signals <- early // has room for two
	default:
		err = fmt.Errorf("stopped by a signal (%v) while starting: %w", early, err)
	}
	return n, err
}
