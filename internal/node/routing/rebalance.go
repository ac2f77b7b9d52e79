package routing

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// rebalanceRate is the moves per second of a node without cluster.moves_per_s.
	rebalanceRate = 200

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

// rebalance moves users away while this node has more than its share, until ctx ends. Phones go to
// the nodes with the fewest. Clients are asked to reconnect, and the load balancer decides where they go.
func (r *Router) rebalance(ctx context.Context) {
	rate := cmp.Or(r.cfg.MovesPerS, rebalanceRate)
	most, pace := int(shedRound.Seconds())*rate, &pacer{perSecond: func() float64 { return float64(rate) }}
	var sockets balancer
	var phones phoneBalancer
	var pausedUntil time.Time // for sockets only
	for wait, view := idleRound, r.Members.View(); task.Pause(ctx, wait); {
		if now := r.Members.View(); now != view {
			sockets, phones, pausedUntil = balancer{}, phoneBalancer{}, time.Time{}
			view, wait = now, stableFor
			continue
		}
		wait = idleRound
		loads := r.loads(ctx)
		clients := clientsOf(ownFirst(loads))
		if clients == nil {
			continue
		}
		end, shed := time.Now().Add(shedRound), 0
		if !time.Now().Before(pausedUntil) {
			var rest time.Duration
			if shed, rest = sockets.plan(clients, most); rest > 0 {
				r.cfg.Log.Warn("reconnecting clients does not balance the nodes; check the load balancer, or set cluster.rebalance to false", "pause", rest)
				pausedUntil = time.Now().Add(rest)
			}
		}
		maps.DeleteFunc(loads, func(_ mesh.Node, l load) bool { return !l.Ready })
		shares := phones.plan(loads, most)
		if shed > 0 || len(shares) > 0 {
			r.shedPhones(ctx, shares, pace)
			r.shedClients(ctx, shed, min(rateToFinish(shed, end), float64(rate)))
			wait = time.Until(end)
		}
	}
}

// shedClients asks n clients to reconnect, at a rate per second.
func (r *Router) shedClients(ctx context.Context, n int, rate float64) {
	if n == 0 {
		return
	}
	pace := pacer{perSecond: func() float64 { return rate }}
	asked := r.Sockets.Shed(n, func() bool { return !r.yielding() && pace.wait(ctx, 1) })
	r.metrics.rebalanced.Add(float64(asked))
}

// loads returns the loads of all nodes; this one is 0. It returns nil while this node is not ready,
// or another does not answer: users are about to move anyway.
func (r *Router) loads(ctx context.Context) map[mesh.Node]load {
	if !r.Ready() {
		return nil
	}
	byName, err := r.survey(ctx)
	if err != nil {
		return nil
	}
	own, _ := r.load(ctx, struct{}{}) // a survey may be older than this node's last moves
	if !own.Ready {
		return nil
	}
	loads := map[mesh.Node]load{0: own}
	for _, m := range r.Members.View().Others {
		if !m.Here() {
			continue
		}
		l, surveyed := byName[m.Name]
		if !surveyed {
			return nil
		}
		loads[m.Node] = l
	}
	return loads
}

func ownFirst(loads map[mesh.Node]load) (all []load) {
	for _, node := range slices.Sorted(maps.Keys(loads)) {
		all = append(all, loads[node])
	}
	return all
}

// clientsOf returns nil during a drain or a rollout, or while a node has a wave of logins. A client
// that was sent away then might not be admitted again within its grace period.
func clientsOf(nodes []load) (clients []int) {
	for _, l := range nodes {
		if l.Draining || l.Resting || l.Busy {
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
