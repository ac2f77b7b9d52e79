package alerts

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxQueued = 1 << 16 // per queue
	// Most new friendships cause no write, and a batch of them then takes two reads.
	friendshipBatch = 1000
	// On SQLite, a transaction holds up account changes. On PostgreSQL, it waits for its turn.
	sqliteBatch, postgresBatch = 16, 64
)

// Config is how a Recorder makes alerts.
type Config struct {
	Store store.Alerts
	Rules store.AlertRules // without Now and KeepArrivals
	Now   func() time.Time
	Log   *slog.Logger
	// Postgres says that Store is not SQLite.
	Postgres bool
	// KeepArrivals is how long arrivals and departures can be listed; 0 = they are not stored.
	KeepArrivals time.Duration
	// Grace is how long a hide looks like a closed app.
	Grace time.Duration
	// Stored is called after alerts may have been queued, to hasten their delivery.
	Stored func(context.Context)
	// StoredSOS is called before Stored, if an SOS has begun, moved or ended. It must not block.
	StoredSOS func()
}

func (c *Config) batch() int {
	if c.Postgres {
		return postgresBatch
	}
	return sqliteBatch
}

// Queue holds observations until they are stored, in order. Beyond maxQueued it drops them.
type Queue = backlog.Writer[*model.Observation]

// Recorder writes the observations of users' actors to the store. Its queues are independent, so that
// no other work delays or displaces an SOS, and no import an arrival.
type Recorder struct {
	sos, alerts, friendships *Queue

	c       Config
	counter *prometheus.CounterVec

	withdrawals atomic.Int64 // that wait for the end of a grace period
}

// NewRecorder returns a Recorder that writes while the jobs of its Queues run.
func NewRecorder(c Config, reg prometheus.Registerer) *Recorder {
	r := &Recorder{c: c, counter: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_alert_observations_total", Help: "Arrivals, departures and other changes that may cause an alert, by result: stored or dropped.",
	}, []string{"result"})}
	queue := func(name string, batch int) *Queue {
		return backlog.New(backlog.Config[*model.Observation]{Name: name, Limit: maxQueued, Batch: batch, Write: r.write, Stored: c.Stored})
	}
	r.sos, r.alerts, r.friendships = queue("sos", c.batch()), queue("alerts", c.batch()), queue("friendships", friendshipBatch)
	r.counter.WithLabelValues("stored")
	r.counter.WithLabelValues("dropped")
	reg.MustRegister(r.counter)
	return r
}

// Queues returns the queues, the most urgent first.
func (r *Recorder) Queues() []*Queue { return []*Queue{r.sos, r.alerts, r.friendships} }

// Flush writes what is waiting now. It stops at the first error.
func (r *Recorder) Flush(ctx context.Context) error {
	for _, q := range r.Queues() {
		if err := q.Flush(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *Recorder) queueOf(o *model.Observation) *Queue {
	switch {
	case o.Kind != model.SOSAlert:
		return r.alerts
	case o.Friend != 0:
		return r.friendships
	}
	return r.sos
}

// Connect lets the users' actors read their lists and record observations.
func (r *Recorder) Connect(services *host.Services) {
	host.HandleCast(services, r.add)
	host.HandleCall(services, func(ctx context.Context, m protocol.ReadWatchlist) (*model.Watchlist, error) {
		return r.c.Store.Watchlist(ctx, m.User)
	})
}

// Changed takes a change that this node has committed.
func (r *Recorder) Changed(c *store.Change) {
	for _, o := range Consequences(c) {
		r.add(o)
	}
	if c.Share != nil {
		r.withdrawAfterGrace(c.Share)
	}
}

// Consequences returns the observations that bring an SOS to the friends who may know of it
// after a change. They cannot come from the sender's actor, since the sender may be offline.
func Consequences(c *store.Change) []*model.Observation {
	switch {
	case c.Share != nil:
		return []*model.Observation{{Kind: model.SOSAlert, User: c.Share.User}}
	case c.Unsuspended != 0: // connections of the meantime were not told
		return []*model.Observation{{Kind: model.SOSAlert, User: c.Unsuspended, Repeat: true}}
	case c.Pair != nil && c.Pair.Outcome.Became:
		// A single friendship also passes the queue of SOS positions, so it keeps its order among them.
		a, b := c.Pair.A.ID, c.Pair.B.ID
		return append([]*model.Observation{{Kind: model.SOSAlert, User: a}, {Kind: model.SOSAlert, User: b}}, befriended(a, b)...)
	}
	var all []*model.Observation
	for _, pair := range c.Imported {
		all = append(all, befriended(pair[0].ID, pair[1].ID)...)
	}
	return all
}

func befriended(a, b presence.UserID) []*model.Observation {
	return []*model.Observation{{Kind: model.SOSAlert, User: a, Friend: b}, {Kind: model.SOSAlert, User: b, Friend: a}}
}

// SOSAudience returns the users who may have to be told of an active SOS, in order.
func (r *Recorder) SOSAudience(ctx context.Context) ([]presence.UserID, error) {
	return r.c.Store.SOSAudience(ctx)
}

func (r *Recorder) rules() store.AlertRules {
	rules := r.c.Rules
	rules.Now, rules.KeepArrivals = presence.Millis(r.c.Now().UnixMilli()), r.c.KeepArrivals > 0
	return rules
}

// add never blocks.
func (r *Recorder) add(o *model.Observation) {
	if !r.queueOf(o).Add(o) {
		r.counter.WithLabelValues("dropped").Inc()
	}
}

// Record writes the observations of another node.
func (r *Recorder) Record(ctx context.Context, all []*model.Observation) error {
	for some := range slices.Chunk(all, r.c.batch()) {
		if err := r.write(ctx, some); err != nil {
			return err
		}
	}
	r.c.Stored(ctx)
	return nil
}

func (r *Recorder) write(ctx context.Context, some []*model.Observation) error {
	if err := r.c.Store.Observe(ctx, some, r.rules()); err != nil {
		return err
	}
	r.counter.WithLabelValues("stored").Add(float64(len(some)))
	if slices.ContainsFunc(some, isSOSPosition) {
		r.c.StoredSOS()
	}
	return nil
}

// isSOSPosition is false for the Consequences of a change, most of which concern users without an SOS.
func isSOSPosition(o *model.Observation) bool {
	located := o.Fix != nil || o.Cell != nil
	return o.Kind == model.SOSAlert && located
}

// Unrecorded returns the queued observations of a user, or with 0 of everybody, the most urgent first.
func (r *Recorder) Unrecorded(user presence.UserID) (some []*model.Observation) {
	for _, q := range r.Queues() {
		for _, o := range q.Waiting() {
			if user == 0 || o.User == user {
				some = append(some, o)
			}
		}
	}
	return some
}

// Forget removes stored observations from their queues.
func (r *Recorder) Forget(stored []*model.Observation) {
	for _, q := range r.Queues() {
		q.Forget(slices.DeleteFunc(slices.Clone(stored), func(o *model.Observation) bool { return r.queueOf(o) != q }))
	}
}
