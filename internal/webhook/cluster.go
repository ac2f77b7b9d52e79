package webhook

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// Cluster is what Webhooks needs when several processes share the store. Every process
// records its own users' transitions. It also audits their stored views. One process
// sends for each endpoint, and one ends the views of nodes that have stopped.
type Cluster struct {
	Subscriptions store.Subscriptions
	// Lead runs job whenever this process holds the named lease.
	Lead func(name string, job func(context.Context)) (stop func())
	// Audit passes the checks to the users' actors on all nodes. complete is false if a
	// node that may be running did not answer.
	Audit func(ctx context.Context, checks []Check) (found Missing, complete bool)
	// Homes describes this process and the others. If nil, every process audits all views
	// through Audit.
	Homes Homes
	// Grace is how long friends see the users of a crashed node.
	Grace time.Duration
}

// Homes is what the audit needs to know about this process and the membership.
type Homes interface {
	// Self is the home that this process records. It may change.
	Self() store.Home
	Roster() Roster
	// Users lists the users with an actor in this process. The caller may change the list.
	Users(ctx context.Context) ([]presence.UserID, error)
	// Audit is Cluster.Audit for the actors in this process.
	Audit(ctx context.Context, checks []Check) (Missing, error)
}

// Roster is the membership. A home in neither list has crashed.
type Roster struct {
	Running  []store.Home
	Left     []store.Home // have shut down in order
	Complete bool         // no running node is missing, as one beyond a partition would be
}

// noHomes stands in for a nil Cluster.Homes.
type noHomes struct{}

func (noHomes) Self() store.Home                                 { return 0 }
func (noHomes) Roster() Roster                                   { return Roster{} }
func (noHomes) Users(context.Context) ([]presence.UserID, error) { return nil, nil }
func (noHomes) Audit(context.Context, []Check) (Missing, error)  { return nil, nil }

// joinCluster prepares w for sharing the store.
func (w *Webhooks) joinCluster() {
	if w.homes, w.group = w.c.Cluster.Homes, clusterGroup; w.homes == nil {
		w.homes = noHomes{}
	}
}

// Sought says that another node was looking for users and found them here. This process
// takes over their stored views.
func (w *Webhooks) Sought(found Missing) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for user := range found {
		if w.Any() && len(w.sought) < maxAgenda {
			w.sought = append(w.sought, user)
		}
	}
}

func (w *Webhooks) takeSought() (users []presence.UserID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	users, w.sought = w.sought, nil
	return users
}

const (
	// pollEvery is how often a sender looks for events that other nodes have recorded.
	pollEvery = 250 * time.Millisecond

	// clusterGroup replaces group, which is small because SQLite has a single writer.
	clusterGroup = 2000

	renewEvery = time.Minute
	// unlistedFor is how long a queue outlives the last node that lists its endpoint.
	unlistedFor = 10 * time.Minute
)

// subscribe registers the endpoints in the store.
func (w *Webhooks) subscribe(ctx context.Context, rows []store.Webhook) error {
	if w.c.Cluster == nil {
		return w.store.Subscribe(ctx, rows, w.now())
	}
	return w.c.Cluster.Subscriptions.RenewWebhooks(ctx, rows, w.now())
}

// renew keeps this node's endpoints registered, and drops those that no node lists. After
// startup or a database outage, the other nodes first get time to list theirs.
func (w *Webhooks) renew(ctx context.Context, rows []store.Webhook, endAudit func()) {
	healthy := time.Now()
	j := job.Job{Name: "webhook-renewal", Failure: "webhooks: cannot register the endpoints; will retry", Every: renewEvery, First: renewEvery}
	j.Run(ctx, w.c.Log, func(ctx context.Context) (time.Duration, error) {
		err := w.subscribe(ctx, rows)
		if err != nil {
			healthy = time.Now()
		} else if time.Since(healthy) >= unlistedFor {
			err = w.c.Cluster.Subscriptions.ExpireWebhooks(ctx, millis(w.c.Now().Add(-unlistedFor)))
		}
		if w.forOthers && !w.c.Cluster.Subscriptions.Subscribed() {
			w.unwanted.Store(true)
			endAudit()
		}
		return renewEvery, err
	})
}

// lead runs a job on one process until ctx ends.
func (w *Webhooks) lead(ctx context.Context, name string, job func(context.Context)) {
	if w.c.Cluster == nil {
		job(ctx)
		return
	}
	defer w.c.Cluster.Lead(name, job)()
	<-ctx.Done()
}
