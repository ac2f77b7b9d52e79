// Package jobs runs background jobs under database leases; see docs/design/store.md#background-jobs.
package jobs

import (
	"context"
	"crypto/rand"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

const (
	minLease         = 3 * time.Second
	maxLease         = 10 * time.Second
	attemptsPerLease = 8 // to acquire it, or to repeat a renewal that failed
	renewalsPerLease = 4
)

// unhurried are the jobs that nobody waits for. A node tries to acquire their leases only once per lifetime of a lease.
var unhurried = []string{"retention", "history-pack", "history-archive"}

// Election runs each job on one of the processes that share a database. Every job has a
// lease of its own, so a job that only some nodes are configured for still gets a leader.
type Election struct {
	leases store.Leases
	holder string // unique to this process
	ttl    time.Duration
	log    *slog.Logger
	Killed atomic.Bool // leases are left to expire, as after a crash
}

// NewElection returns the election of this process.
func NewElection(leases store.Leases, cfg *config.Config, log *slog.Logger) *Election {
	return &Election{
		leases: leases, holder: cfg.Node.Name + "/" + rand.Text(), log: log,
		ttl: max(minLease, min(cfg.Presence.OfflineGrace/3, maxLease)),
	}
}

// Lead starts job whenever this process acquires the named lease, and cancels its context
// when the lease is lost. On SQLite, where e is nil, it starts job once. stop waits for the job
// and releases the lease. A frozen process may overlap with its successor, so jobs must be idempotent.
func (e *Election) Lead(name string, job func(context.Context)) (stop func()) {
	if e == nil {
		return task.Start(context.Background(), job)
	}
	return task.Start(context.Background(), func(ctx context.Context) { e.campaign(ctx, name, job) })
}

// campaign competes for a lease until ctx ends.
func (e *Election) campaign(ctx context.Context, name string, job func(context.Context)) {
	every := e.ttl / attemptsPerLease
	if slices.Contains(unhurried, name) {
		every = e.ttl
	}
	for ctx.Err() == nil {
		expires := time.Now().Add(e.ttl)
		within, cancel := context.WithTimeout(ctx, e.ttl/2)
		held, err := e.leases.Lease(within, name, e.holder, e.ttl)
		cancel()
		if err == nil && held {
			e.hold(ctx, name, job, expires)
		}
		task.Tick(ctx, every)
	}
	if !e.Killed.Load() {
		within, cancel := context.WithTimeout(context.WithoutCancel(ctx), task.ForcedExit/8)
		defer cancel()
		_ = e.leases.EndLease(within, name, e.holder) // otherwise it expires
	}
}

// hold runs job and renews its lease until that is lost. Expiry is counted from before each
// request, so the job is canceled no later than the database frees the lease.
func (e *Election) hold(ctx context.Context, name string, job func(context.Context), expires time.Time) {
	e.log.Info("leading a job", "job", name)
	term, resign := context.WithCancel(ctx)
	defer resign()
	expiry := time.AfterFunc(time.Until(expires), resign)
	defer expiry.Stop()
	defer task.Start(term, job)()
	for every := e.ttl / renewalsPerLease; task.Tick(term, every); {
		asked := time.Now()
		switch held, err := e.leases.Lease(term, name, e.holder, e.ttl); {
		case err != nil: // retried until the lease expires
			every = e.ttl / attemptsPerLease
		case held:
			every = e.ttl / renewalsPerLease
			expiry.Reset(e.ttl - time.Since(asked))
		default:
			resign()
		}
	}
	if ctx.Err() == nil {
		e.log.Warn("the lease of a job could not be renewed; the job stops on this node", "job", name)
	}
}
