package alerts

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	maxQueued = 1 << 16
	// batchSize is small because the transaction holds up account changes.
	batchSize  = 16
	retryPause = time.Second
)

// Config is how a Recorder makes alerts.
type Config struct {
	Store store.Alerts
	Rules store.AlertRules // without Now
	Now   func() time.Time
	Log   *slog.Logger
	// Stored is called after alerts may have been queued, to hasten their delivery.
	Stored func(context.Context)
}

// Recorder writes the observations of users' actors to the store, in order. Beyond maxQueued
// it drops them.
type Recorder struct {
	c       Config
	wake    chan struct{}
	counter *prometheus.CounterVec

	mu    sync.Mutex
	queue []*presence.Observation
}

// NewRecorder returns a Recorder that writes while Run runs.
func NewRecorder(c Config, reg prometheus.Registerer) *Recorder {
	r := &Recorder{c: c, wake: make(chan struct{}, 1), counter: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_alert_observations_total", Help: "Arrivals, departures and other changes that may cause an alert, by result: stored or dropped.",
	}, []string{"result"})}
	r.counter.WithLabelValues("stored")
	r.counter.WithLabelValues("dropped")
	reg.MustRegister(r.counter)
	return r
}

// Connect lets the users' actors read their lists and record observations.
func (r *Recorder) Connect(services *host.Services) {
	host.HandleCast(services, r.add)
	host.HandleCall(services, func(ctx context.Context, m actors.ReadWatchlist) (*presence.Watchlist, error) {
		return r.c.Store.Watchlist(ctx, m.User)
	})
}

// Changed takes a change that this node has committed.
func (r *Recorder) Changed(c *store.Change) {
	for _, o := range Consequences(c) {
		r.add(o)
	}
}

// Consequences returns the observations that bring an SOS to the friends who may know of it
// after a change. They cannot come from the sender's actor, since the sender may be offline.
func Consequences(c *store.Change) []*presence.Observation {
	switch {
	case c.Share != nil:
		return []*presence.Observation{{Kind: presence.SOSAlert, User: c.Share.User}}
	case c.Unsuspended != 0: // connections of the meantime were not told
		return []*presence.Observation{{Kind: presence.SOSAlert, User: c.Unsuspended, Repeat: true}}
	case c.Pair != nil && c.Pair.Outcome.Became:
		return befriended(c.Pair.A.ID, c.Pair.B.ID)
	}
	var all []*presence.Observation
	for _, pair := range c.Imported {
		all = append(all, befriended(pair[0].ID, pair[1].ID)...)
	}
	return all
}

func befriended(a, b presence.UserID) []*presence.Observation {
	return []*presence.Observation{{Kind: presence.SOSAlert, User: a, Friend: b}, {Kind: presence.SOSAlert, User: b, Friend: a}}
}

// SOSAudience returns the users who may have to be told of an active SOS, in order.
func (r *Recorder) SOSAudience(ctx context.Context) ([]presence.UserID, error) {
	return r.c.Store.SOSAudience(ctx)
}

func (r *Recorder) rules() store.AlertRules {
	rules := r.c.Rules
	rules.Now = presence.Millis(r.c.Now().UnixMilli())
	return rules
}

// add never blocks.
func (r *Recorder) add(o *presence.Observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.queue) >= maxQueued {
		r.counter.WithLabelValues("dropped").Inc()
		return
	}
	r.queue = append(r.queue, o)
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Run writes observations until ctx ends.
func (r *Recorder) Run(ctx context.Context) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		for tries := 0; ; tries++ {
			err := r.Flush(ctx)
			if err == nil {
				break
			}
			if tries == 0 && ctx.Err() == nil {
				r.c.Log.Warn("cannot store alerts; retrying", "err", err)
			}
			if !task.Pause(ctx, retryPause) {
				return
			}
		}
		r.c.Stored(ctx)
	}
}

// Flush writes what is queued now. Only Run may call it while Run runs.
func (r *Recorder) Flush(ctx context.Context) error {
	return r.write(ctx, r.Unrecorded(0), r.Forget)
}

// Record writes the observations of another node.
func (r *Recorder) Record(ctx context.Context, all []*presence.Observation) error {
	err := r.write(ctx, all, func([]*presence.Observation) {})
	if err == nil {
		r.c.Stored(ctx)
	}
	return err
}

func (r *Recorder) write(ctx context.Context, all []*presence.Observation, written func([]*presence.Observation)) error {
	for some := range slices.Chunk(all, batchSize) {
		if err := r.c.Store.Observe(ctx, some, r.rules()); err != nil {
			return err
		}
		r.counter.WithLabelValues("stored").Add(float64(len(some)))
		written(some)
	}
	return nil
}

// Unrecorded returns the queued observations of a user, or with 0 of everybody. The caller
// must not modify the result.
func (r *Recorder) Unrecorded(user presence.UserID) (some []*presence.Observation) {
	r.mu.Lock()
	all := r.queue
	r.mu.Unlock()
	if user == 0 {
		return all
	}
	for _, o := range all {
		if o.User == user {
			some = append(some, o)
		}
	}
	return some
}

// Forget removes stored observations from the queue.
func (r *Recorder) Forget(stored []*presence.Observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if n := len(stored); n <= len(r.queue) && slices.Equal(r.queue[:n], stored) {
		r.queue = r.queue[n:]
	} else {
		r.queue = slices.DeleteFunc(slices.Clone(r.queue), func(o *presence.Observation) bool { return slices.Contains(stored, o) })
	}
	if len(r.queue) == 0 {
		r.queue = nil
	}
}
