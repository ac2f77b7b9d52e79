package routing

import (
	"context"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
)

// drainingCall tells a node that the caller is about to send its clients away.
const drainingCall peer.Call[drainNotice, struct{}] = "draining"

type drainNotice struct {
	From       model.Instance
	MaxClients int // of each receiver
	Within     time.Duration
}

const (
	// A round-robin balancer also fills the nodes that drain next, so the last one would get 2.7
	// times the mean. A lower cap costs each client more attempts; this one costs two or three.
	capOverMean = 1.3
	// capOverEven leaves room in a small cluster, where an even spread already exceeds capOverMean.
	capOverEven = 1.1
	// leastCap keeps the nodes of an almost empty cluster from sending clients away.
	leastCap = 16

	// rolloutGap is the longest time between two drains of one rollout.
	rolloutGap = 2 * time.Minute
)

// announceDrain caps the clients of the other nodes for the time of this node's drain (H7).
func (r *Router) announceDrain(ctx context.Context, end time.Time) {
	own, _ := r.load(ctx, struct{}{})
	others := r.promptLoads(ctx)
	notice := drainNotice{From: r.Cache.Node(), MaxClients: capFor(own, others), Within: time.Until(end)}

	ctx, cancel := context.WithTimeout(ctx, promptAnswer)
	defer cancel()
	var calls sync.WaitGroup
	for node := range others {
		calls.Go(func() { _, _ = drainingCall.Ask(ctx, r.Peers, node, notice) }) // a node that misses it admits everybody
	}
	calls.Wait()
}

// capFor returns the most clients that a node should have after a drain. The receivers together
// always have room for all clients.
func capFor(draining load, others map[mesh.Node]load) int {
	clients, nodes, receivers := float64(draining.Clients), 1.0, 0.0
	for _, l := range others {
		clients += float64(l.Clients)
		if l.Draining {
			nodes++
		} else if l.Ready {
			nodes++
			receivers++
		}
	}
	if receivers == 0 {
		return math.MaxInt32
	}
	return int(max(capOverMean*clients/nodes, math.Ceil(capOverEven*clients/receivers), leastCap))
}

func (r *Router) onDraining(_ context.Context, notice drainNotice) (struct{}, error) {
	if r.cfg.Rebalance {
		most := r.rollout.note(notice, r.Members.View(), time.Now())
		r.Cap.Set(most, func() bool { return r.rollout.draining(r.Members.View(), time.Now()) })
	}
	return struct{}{}, nil
}

// rollout is what a node knows of the recent drains of others.
type rollout struct {
	mu      sync.Mutex
	running map[model.Instance]announcedDrain // at most one per member
	drains  int                               // in a row, with less than rolloutGap between them
	nodes   int                               // the most members during those
	seenAt  time.Time                         // when one was last seen running
}

type announcedDrain struct {
	maxClients int
	end        time.Time
}

// note records a drain, and returns the highest cap of those that are running.
func (o *rollout) note(n drainNotice, view *cluster.View, now time.Time) (maxClients int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.refresh(view, now); now.Sub(o.seenAt) > rolloutGap {
		o.running, o.drains, o.nodes = map[model.Instance]announcedDrain{}, 0, 0
	}
	o.running[n.From] = announcedDrain{n.MaxClients, now.Add(n.Within)}
	o.drains, o.nodes, o.seenAt = o.drains+1, max(o.nodes, countMembers(view)), now
	for _, d := range o.running {
		maxClients = max(maxClients, d.maxClients)
	}
	return maxClients
}

// draining reports whether an announced drain is running.
func (o *rollout) draining(view *cluster.View, now time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.refresh(view, now)
	return len(o.running) > 0
}

// resting reports whether another drain is likely, which would undo what rebalancing does.
// One restart is no rollout, and nodes that were added to the cluster need not wait for its end.
func (o *rollout) resting(view *cluster.View, now time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.refresh(view, now)
	underWay := o.drains > 1 && now.Sub(o.seenAt) <= rolloutGap
	return underWay && countMembers(view) <= o.nodes
}

// refresh forgets the drains that have ended.
func (o *rollout) refresh(view *cluster.View, now time.Time) {
	maps.DeleteFunc(o.running, func(from model.Instance, d announcedDrain) bool {
		m := view.Process(from)
		return m == nil || !m.Here() || now.After(d.end)
	})
	if len(o.running) > 0 {
		o.seenAt = now
	}
}

func countMembers(view *cluster.View) int {
	n := 1
	for i := range view.Others {
		if view.Others[i].Here() {
			n++
		}
	}
	return n
}
