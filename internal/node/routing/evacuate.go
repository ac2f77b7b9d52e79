package routing

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	// maxFutileRounds is how often an evacuation is repeated although nobody has left.
	maxFutileRounds = 3
	// batchWithin is how long a node may take to adopt a batch, before its users are offered to others.
	batchWithin = 3 * time.Second
)

// evacuate hands over all users but guests, who have no friends to miss them. A configured rate
// is exceeded only to finish by due.
func (r *Router) evacuate(ctx context.Context, due time.Time) (err error) {
	var pace *pacer
	if r.cfg.MovesPerS > 0 {
		pace = &pacer{perSecond: func() float64 { return max(float64(r.cfg.MovesPerS), rateToFinish(r.Host.Users(), due)) }}
	}
	var failures map[mesh.Node]error
	for futile := 0; futile < maxFutileRounds && r.Fallback(0) != 0; {
		users, failed := r.Host.Sample(ctx, 1<<28) // all
		if users = slices.DeleteFunc(users, presence.UserID.Guest); len(users) == 0 {
			return failed
		}
		before := r.released.Load()
		shares := fillEmptiest(len(users), phoneCounts(r.candidates(ctx, failures)))
		failures = r.giveAway(ctx, users, shares, pace)
		err = errors.Join(slices.Collect(maps.Values(failures))...)
		// A node that lets its queued logins go first takes users later.
		outwaited := errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
		if r.released.Load() == before && !outwaited {
			futile++
			task.Pause(ctx, drainPoll)
		}
	}
	return err
}

// candidates returns the ready nodes that answer promptly and have not just failed. If there is
// none, it returns all receivers, without their loads.
func (r *Router) candidates(ctx context.Context, failures map[mesh.Node]error) map[mesh.Node]load {
	loads := r.promptLoads(ctx)
	maps.DeleteFunc(loads, func(node mesh.Node, l load) bool { return !l.Ready || l.Draining || failures[node] != nil })
	if len(loads) == 0 {
		for _, node := range r.receivers() {
			loads[node] = load{}
		}
	}
	return loads
}

// phoneCounts returns each node's phones.
func phoneCounts(loads map[mesh.Node]load) map[mesh.Node]int {
	counts := make(map[mesh.Node]int, len(loads))
	for node, l := range loads {
		counts[node] = l.phones()
	}
	return counts
}

// fillEmptiest divides n users among the nodes so that the lowest count becomes as high as possible.
func fillEmptiest(n int, counts map[mesh.Node]int) map[mesh.Node]int {
	nodes := slices.SortedFunc(maps.Keys(counts), func(a, b mesh.Node) int { return counts[a] - counts[b] })
	filled, total := 0, n
	for _, node := range nodes {
		if aboveLevel := filled > 0 && counts[node]*filled >= total; aboveLevel {
			break
		}
		filled, total = filled+1, total+counts[node]
	}
	shares := map[mesh.Node]int{}
	for i, node := range nodes[:filled] {
		level := floorDiv(total, filled-i)
		shares[node], total = level-counts[node], total-level
	}
	return shares
}

func floorDiv(a, b int) int { return int(math.Floor(float64(a) / float64(b))) }

// giveAway has each node adopt its share of this node's users, one batch after the other, and
// returns the errors of those that gave up. pace may be nil.
func (r *Router) giveAway(ctx context.Context, users []presence.UserID, shares map[mesh.Node]int, pace *pacer) map[mesh.Node]error {
	failures := map[mesh.Node]error{}
	var mu sync.Mutex
	var nodes sync.WaitGroup
	for node, n := range shares {
		share := users[:min(n, len(users))]
		users = users[len(share):]
		nodes.Go(func() {
			if err := r.giveTo(ctx, node, share, pace); err != nil {
				mu.Lock()
				defer mu.Unlock()
				failures[node] = err
			}
		})
	}
	nodes.Wait()
	return failures
}

func (r *Router) giveTo(ctx context.Context, node mesh.Node, users []presence.UserID, pace *pacer) error {
	for batch := range slices.Chunk(users, adoptBatch) {
		if pace != nil && !pace.wait(ctx, len(batch)) {
			return ctx.Err()
		}
		within, cancel := context.WithTimeout(ctx, batchWithin)
		err := r.rehomeAt(within, node, r.Cache.Node(), batch)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}
