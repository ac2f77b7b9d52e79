package routing

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/node/internal/peer"
)

// loadCall asks a node how many clients it has.
const loadCall peer.Call[struct{}, load] = "load"

type load struct {
	Clients  int
	Ready    bool
	Draining bool
	Busy     bool // logins are queued
}

const (
	idleRound = 4 * time.Second // between comparisons while no client is moved
	shedRound = 2 * time.Second
	// stableFor is how long the membership must not have changed. A rolling restart moves users anyway.
	stableFor = 20 * time.Second

	// Moves must show an effect within judgeAfter rounds. They have none if the load balancer
	// is sticky or weighted, or does not know a node; then a pause follows, which doubles.
	judgeAfter = 5
	firstPause = 15 * time.Second
	maxPause   = time.Hour
)

func (r *Router) load(context.Context, struct{}) (load, error) {
	return load{Clients: r.Sockets.Clients(), Ready: r.Ready(), Draining: r.draining.Load(), Busy: r.Busy()}, nil
}

// rebalance asks clients to reconnect while this node has more than its share, until ctx ends.
// The load balancer decides where they go.
func (r *Router) rebalance(ctx context.Context) {
	var b balancer
	for wait, view := idleRound, r.Members.View(); task.Pause(ctx, wait); {
		if now := r.Members.View(); now != view {
			b, view, wait = balancer{}, now, stableFor
			continue
		}
		wait = idleRound
		loads := r.loads(ctx)
		if loads == nil {
			continue
		}
		n, rest := b.plan(loads, int(shedRound.Seconds())*r.cfg.MovesPerS)
		if rest > 0 {
			r.cfg.Log.Warn("reconnecting clients does not balance the nodes; check the load balancer, or set cluster.rebalance to false", "pause", rest)
			for until := time.Now().Add(rest); time.Now().Before(until) && r.Members.View() == view && task.Pause(ctx, idleRound); {
			}
			wait = 0
		}
		if n == 0 {
			continue
		}
		end, p := time.Now().Add(shedRound), pacer{interval: shedRound / time.Duration(n)}
		asked := r.Sockets.Shed(n, func() bool { return !r.yielding() && p.wait(ctx, end.Add(time.Hour), 1, nil) })
		r.metrics.rebalanced.Add(float64(asked))
		wait = time.Until(end)
	}
}

// loads returns the clients of all ready nodes, this one first. It returns nil while a node is
// draining or does not answer: its users are about to move anyway.
func (r *Router) loads(ctx context.Context) []int {
	own, _ := r.load(ctx, struct{}{})
	if !own.Ready || own.Draining {
		return nil
	}
	replies, silent := loadCall.AskAll(ctx, r.Peers, struct{}{})
	if len(silent) > 0 {
		return nil
	}
	all := []load{own}
	for _, l := range replies {
		all = append(all, l)
	}
	return clientsOf(all)
}

// clientsOf returns nil while a node drains, or has a wave of logins. A client that was sent away
// then might not be admitted again within its grace period.
func clientsOf(nodes []load) (clients []int) {
	for _, l := range nodes {
		if l.Draining || l.Busy {
			return nil
		}
		if l.Ready {
			clients = append(clients, l.Clients)
		}
	}
	return clients
}

// balancer decides how many clients a node sheds. It has no clock.
type balancer struct {
	active bool
	rounds int     // in which clients were shed, since the last judgement
	shed   int     // in those rounds
	gap    float64 // before them
	pause  time.Duration
}

// plan returns how many clients, up to most, the first node sheds in this round, or how long it
// pauses because shedding has had no effect.
func (b *balancer) plan(loads []int, most int) (shed int, rest time.Duration) {
	mean := 0.0
	for _, n := range loads {
		mean += float64(n) / float64(len(loads))
	}
	gap := max(mean-float64(slices.Min(loads)), float64(slices.Max(loads))-mean)
	// A random balancer leaves a standard deviation of about √mean.
	tolerance := max(0.15*mean, 4*math.Sqrt(mean), 25)
	if b.active {
		tolerance /= 2
	}
	if gap <= tolerance {
		*b = balancer{}
		return 0, 0
	}
	b.active = true
	if b.rounds == judgeAfter {
		futile := b.gap-gap < float64(b.shed)/float64(10*len(loads))
		b.rounds, b.shed = 0, 0
		if futile {
			b.pause = min(max(2*b.pause, firstPause), maxPause)
			return 0, b.pause
		}
		b.pause = 0
	}
	if shed = min(most, int(math.Ceil((float64(loads[0])-mean)/2))); shed <= 0 {
		return 0, 0
	}
	if b.rounds == 0 {
		b.gap = gap
	}
	b.rounds, b.shed = b.rounds+1, b.shed+shed
	return shed, 0
}
