package jobs

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
)

// Forever is the period of data that never expires.
const Forever = time.Duration(math.MaxInt64)

const (
	// keepsPrefix and a process's name in the Election make the name of its record.
	keepsPrefix = "keeps "
	// keepsFor is how long a record outlives its process, so that a restart is no change of settings.
	keepsFor   = 10 * time.Minute
	keepsEvery = time.Minute
)

// universalJobs are those for which every node campaigns.
var universalJobs = []string{"rooms", "crossings"}

// Periods says how long data is kept.
type Periods struct {
	LastKnown, Arrivals, History time.Duration
}

// PeriodsOf returns the periods of a configuration.
func PeriodsOf(cfg *config.Config) Periods {
	p := Periods{Arrivals: cfg.Presence.KeepArrivals, History: cfg.Store.Retention}
	if cfg.Presence.Far {
		p.LastKnown = cfg.Presence.LastKnown
	}
	if p.History == 0 {
		p.History = Forever
	}
	return p
}

// storedPeriods is Periods in a record, in nanoseconds.
type storedPeriods struct {
	LastKnown int64 `json:"last_known"`
	Arrivals  int64 `json:"arrivals"`
	History   int64 `json:"history"`
}

// Keeping tells the jobs that delete data how long any node of a cluster keeps it. Each process
// records its periods as the holder of a lease, so they also count while it restarts or is cut off
// from the other nodes. Records that have expired are deleted.
type Keeping struct {
	own      Periods
	election *Election // nil = this node is alone
	stop     func()
}

// StartKeeping records the periods of this process until Stop. It must precede the campaigns of e,
// which is nil outside a cluster.
func StartKeeping(ctx context.Context, e *Election, own Periods, log *slog.Logger) (*Keeping, error) {
	k := &Keeping{own: own, election: e, stop: func() {}}
	if e == nil {
		return k, nil
	}
	if err := k.record(ctx); err != nil {
		return nil, fmt.Errorf("store.url: record how long this node keeps data: %w", err)
	}
	healthy := time.Now()
	j := job.Job{Name: "keeping", Failure: "cannot record how long this node keeps data; will retry", Every: keepsEvery, First: keepsEvery}
	k.stop = task.Start(context.Background(), func(ctx context.Context) {
		j.Run(ctx, log, job.Periodic(func(ctx context.Context) error {
			// After an outage of the database or of all nodes, the records of running nodes have expired too.
			if err := k.record(ctx); err != nil {
				healthy = time.Now()
				return err
			}
			if time.Since(healthy) < keepsFor {
				return nil
			}
			return k.deleteExpired(ctx)
		}))
	})
	return k, nil
}

// Stop leaves the record to expire.
func (k *Keeping) Stop() { k.stop() }

func (k *Keeping) record(ctx context.Context) error {
	text, _ := json.Marshal(storedPeriods{int64(k.own.LastKnown), int64(k.own.Arrivals), int64(k.own.History)}) // cannot fail on integers
	_, err := k.election.leases.Lease(ctx, keepsPrefix+k.election.holder, string(text), keepsFor)
	return err
}

func (k *Keeping) deleteExpired(ctx context.Context) error {
	leases, err := k.election.leases.ListLeases(ctx)
	if err != nil {
		return err
	}
	for _, l := range leases {
		if !l.Expired || !isRecord(l) {
			continue
		}
		if err := k.election.leases.EndLease(ctx, l.Name, l.Holder); err != nil {
			return err
		}
	}
	return nil
}

func isRecord(l store.Lease) bool { return strings.HasPrefix(l.Name, keepsPrefix) }

// Longest returns the longest periods of all nodes, or zeros outside a cluster. They are Forever if
// those of a node are unknown.
func (k *Keeping) Longest(ctx context.Context) (Periods, error) {
	if k.election == nil {
		return Periods{}, nil
	}
	unknown := Periods{Forever, Forever, Forever}
	leases, err := k.election.leases.ListLeases(ctx)
	if err != nil || ledWithoutRecord(leases) {
		return unknown, err
	}
	longest := k.own
	for _, l := range leases {
		if !isRecord(l) {
			continue
		}
		var other storedPeriods
		if err := json.Unmarshal([]byte(l.Holder), &other); err != nil {
			return unknown, fmt.Errorf("read how long another node keeps data: %w", err)
		}
		longest.LastKnown = max(longest.LastKnown, time.Duration(other.LastKnown))
		longest.Arrivals = max(longest.Arrivals, time.Duration(other.Arrivals))
		longest.History = max(longest.History, time.Duration(other.History))
	}
	return longest, nil
}

// ledWithoutRecord reports whether a job is led by a node of release 0.12, which records no periods.
func ledWithoutRecord(leases []store.Lease) bool {
	for _, l := range leases {
		if l.Expired || !slices.Contains(universalJobs, l.Name) {
			continue
		}
		if !slices.ContainsFunc(leases, func(record store.Lease) bool { return record.Name == keepsPrefix+l.Holder }) {
			return true
		}
	}
	return false
}
