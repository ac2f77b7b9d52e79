package membership

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
)

// DatabaseLease reserves a PostgreSQL database for one single node or one cluster. Nodes
// that share a database without being linked would miss each other's changes, and go on
// showing a user who has hidden. All nodes of a cluster renew it under the same holder.
const (
	DatabaseLease    = "deployment"
	databaseLeaseTTL = 6 * time.Second
)

// ClusterHolder is the holder of DatabaseLease for a cluster.
func ClusterHolder(stage string) string { return "the cluster with redis.stage " + stage }

// SingleHolder is the prefix of the holder for a single node.
func SingleHolder(name string) string { return "the single node " + name + ", run " }

// DatabaseInUse is the error for a lease that another deployment holds.
func DatabaseInUse(holder string) error {
	return fmt.Errorf("the database at store.url is in use by %s; nodes that share a database need the same cluster.secret, redis.url and redis.stage", holder)
}

// AwaitVacancy fails as Acquire would, but only reads the lease's holder. ours is the holder
// that the node would share with others, or "".
func AwaitVacancy(ctx context.Context, ours string, holder func() (string, error)) error {
	for giveUp := time.Now().Add(databaseLeaseTTL); ; task.Pause(ctx, 500*time.Millisecond) {
		last := time.Now().After(giveUp)
		switch current, err := holder(); {
		case err != nil:
			return fmt.Errorf("store.url: %w", err)
		case current == "" || current == ours:
			return nil
		case last:
			return DatabaseInUse(current)
		}
	}
}

// Reservation is a node's claim on DatabaseLease.
type Reservation struct {
	leases store.Leases
	log    *slog.Logger
	holder string
	taken  func(holder string) // another holder has the lease
}

// SingleReservation returns the claim of a single node, which fails if it loses the lease.
func SingleReservation(leases store.Leases, name string, log *slog.Logger, fail func(error)) *Reservation {
	return &Reservation{leases, log, SingleHolder(name) + rand.Text()[:8], func(holder string) { fail(DatabaseInUse(holder)) }}
}

// ClusterReservation returns the claim that all nodes of a stage share.
func ClusterReservation(leases store.Leases, stage string, log *slog.Logger) *Reservation {
	return &Reservation{leases, log, ClusterHolder(stage), func(holder string) {
		log.Error("a node outside this cluster uses its database; stop that node", "holder", holder)
	}}
}

// Acquire acquires DatabaseLease and renews it until stop is called.
func (r *Reservation) Acquire(ctx context.Context) (stop func(), err error) {
	if err := r.awaitDatabase(ctx); err != nil {
		return nil, err
	}
	return task.Start(context.Background(), task.Every(databaseLeaseTTL/4, func(ctx context.Context) {
		if current, err := r.leaseDatabase(ctx); err == nil && current != r.holder && current != "" { // readiness reports a failing database
			r.taken(current)
		}
	})), nil
}

// Release ends the lease. It never fails: a lease that is not ended expires.
func (r *Reservation) Release(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, task.ForcedExit/2)
	defer cancel()
	_ = r.leases.EndLease(ctx, DatabaseLease, r.holder)
	return nil
}

// awaitDatabase waits long enough for the lease of a crashed predecessor to expire.
func (r *Reservation) awaitDatabase(ctx context.Context) error {
	giveUp := time.Now().Add(databaseLeaseTTL)
	for attempt := 0; ; attempt++ {
		last := time.Now().After(giveUp)
		switch current, err := r.leaseDatabase(ctx); {
		case err != nil:
			return fmt.Errorf("store.url: %w", err)
		case current == r.holder:
			return nil
		case last && current != "":
			return DatabaseInUse(current)
		case attempt == 0:
			r.log.Info("waiting for another node's lease on the database to expire", "holder", current, "at_most", databaseLeaseTTL)
		}
		task.Pause(ctx, 200*time.Millisecond)
	}
}

// leaseDatabase tries to acquire or renew the lease, and returns its holder.
func (r *Reservation) leaseDatabase(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, databaseLeaseTTL)
	defer cancel()
	if held, err := r.leases.Lease(ctx, DatabaseLease, r.holder, databaseLeaseTTL); held || err != nil {
		return r.holder, err
	}
	return r.leases.LeaseHolder(ctx, DatabaseLease)
}
