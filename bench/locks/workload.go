//go:build linux

package main

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// kind is a kind of write. Each write has users of its own, because a population that fits here would
// make collisions common. Only "collision" takes the user of another write.
type kind struct {
	name    string
	rate    float64 // per second
	regular bool    // otherwise the intervals are random
	burst   int     // writes that come to one node at once; 0 = 1
	friends int     // of each write's user; their ids follow the user's
	needs   string  // further rows; see populate

	// One of these starts a write. Without either, a job finds it in the database when it is due.
	call  func(*node, context.Context, presence.UserID) error
	queue func(*node, presence.UserID)

	stored string // SQL that finds a row if the write of user u has taken effect
	logged string // the field of store.Change that names the user; "" = none

	first   presence.UserID
	offered []time.Duration // real time
	served  []atomic.Int64  // the same; 0 = not yet
	failed  atomic.Int64
	failure atomic.Pointer[error] // the first
}

func (k *kind) user(i int) presence.UserID { return k.first + presence.UserID(i*(1+k.friends)) }

type workload struct {
	config
	kinds []*kind
	users int
	epoch time.Time // what the nodes' clocks show at the start
	began time.Time
	nodes []*node
	audit *audit
	busy  atomic.Uint64 // the user of the latest call

	arrivals, sosMoves, positions, logouts, silences, expiries, pending *kind // served by queues and jobs
}

// newWorkload draws the times of all writes. The totals are those of an ordinary hour in
// docs/benchmarks.md. The mix of account changes, and the shares named in comments, are assumptions.
func newWorkload(c config) *workload {
	const (
		changes  = 1160.0            // and as many arrivals: one a day for each of 100 million accounts
		sessions = 10_000_000 / 1800 // that begin, and that end
		visits   = sessions / 10
	)
	w := &workload{config: c, epoch: time.Now().Truncate(time.Millisecond)}
	w.arrivals = &kind{name: "arrival", rate: changes, friends: 4, needs: "place", queue: (*node).arrive, stored: `crossing WHERE "user" = u`, logged: "Alerted"}
	// 5 % of arrivals are still pending when their session ends.
	w.pending = &kind{name: "pending arrival", rate: changes / 20, friends: 4, needs: "place pending", stored: w.arrivals.stored, logged: "Alerted"}
	// 5 % of account changes are shares with an end.
	w.expiries = &kind{name: "share expiry", rate: changes / 20, friends: 4, needs: "timed", stored: `friendship WHERE "user" = u AND friend = u + 1 AND until = 0`, logged: "Share"}
	// Of 10,000 users with an SOS, a tenth are online.
	w.sosMoves = &kind{name: "SOS position", rate: 1000 / 30, friends: 4, needs: "sos", queue: (*node).moveSOS, stored: `sos WHERE "user" = u AND fix <> ''`}
	w.positions = &kind{name: "kept position", rate: 400_000 / 30, needs: "room present", queue: (*node).move, stored: `room_position WHERE "user" = u AND fix <> ''`}
	w.silences = &kind{name: "silence check", rate: 10_000_000 / 600, needs: "silence", stored: `alert_choice WHERE "user" = u AND seen > 0`}
	w.logouts = &kind{
		name: "last seen", rate: sessions, regular: true, burst: int(sessions*c.load)/c.nodes + 1, needs: "choices", queue: (*node).logOut, stored: `"user" WHERE id = u AND seen > 0`,
	}
	w.kinds = []*kind{
		{name: "block", rate: changes * 0.1, friends: 4, call: pair(store.Block), stored: `blocked WHERE "user" = u AND NOT EXISTS (SELECT FROM friendship WHERE "user" = u + 1)`, logged: "Pair"},
		// An SOS that lasts an hour makes 3 starts a second. Ten times as many give enough samples.
		{name: "SOS", rate: 30, friends: 4, call: sos(true), stored: `sos WHERE "user" = u`, logged: "Alerted"},
		{name: "SOS end", rate: 3, friends: 4, needs: "sos", call: sos(false), stored: `"user" WHERE id = u AND NOT EXISTS (SELECT FROM sos WHERE "user" = u)`, logged: "Watchlist"},
		w.sosMoves,
		{name: "friend request", rate: changes * 0.1, friends: 1, needs: "apart", call: pair(store.Request), stored: "request WHERE asker = u", logged: "Pair"},
		{name: "acceptance", rate: changes * 0.1, friends: 1, needs: "apart asked", call: pair(store.Accept), stored: `friendship WHERE "user" = u`, logged: "Pair"},
		{name: "removal", rate: changes * 0.1, friends: 4, call: pair(store.Remove), stored: `"user" WHERE id = u AND NOT EXISTS (SELECT FROM friendship WHERE "user" = u + 1)`, logged: "Pair"},
		{name: "share", rate: changes * 0.2, friends: 4, call: (*node).shareArea, stored: `friendship WHERE "user" = u AND mode = 1`, logged: "Share"},
		{name: "hide", rate: changes * 0.1, friends: 4, call: shareWithAll(presence.None), stored: `"user" WHERE id = u AND mode = 2`, logged: "Share"},
		{name: "end of a hide", rate: changes * 0.1, friends: 4, needs: "hidden", call: shareWithAll(presence.Exact), stored: `"user" WHERE id = u AND mode = 0`, logged: "Share"},
		{name: "place", rate: changes * 0.1, friends: 4, call: (*node).putPlace, stored: `geofence WHERE "user" = u`, logged: "Watchlist"},
		{name: "alert choice", rate: changes * 0.1, friends: 4, call: (*node).chooseAlerts, stored: `alert_choice WHERE "user" = u`, logged: "Watchlist"},
		w.arrivals,
		{name: "visit", rate: visits, needs: "room", call: (*node).visit, stored: `stay WHERE "user" = u AND here = 1 AND visit > 0`},
		{name: "end of a visit", rate: visits, needs: "room present", call: (*node).endVisit, stored: `stay WHERE "user" = u AND here = 0`},
		// Half of the visits find nobody in the room.
		{name: "start of a room", rate: visits / 2, needs: "room", call: (*node).serveRoom, stored: "room WHERE id = u AND tenure = 1"},
		w.positions, w.logouts,
		{name: "erasure", rate: 1, regular: true, friends: 400, call: (*node).erase, stored: `(SELECT) one WHERE NOT EXISTS (SELECT FROM "user" WHERE id = u)`, logged: "Erasure"},
		{name: "sign-up", rate: 1, regular: true, call: (*node).signUp, stored: `"user" WHERE public = 'new' || u`},
		w.silences, w.expiries, w.pending,
		// These and the calls that they meet are 1 % of all writes, ten times what ten million users would cause.
		{name: "collision", rate: 200, call: (*node).renameBusyUser},
		{name: "trimming", rate: float64(c.nodes) / 60 / c.load, regular: true, call: (*node).trim}, // each node, once a minute
	}
	_, end := c.window()
	for _, k := range w.kinds {
		k.burst = max(k.burst, 1)
		interval := float64(time.Second) * float64(k.burst) / (k.rate * c.load)
		for at := min(interval*0.75, float64(end)/2); at < float64(end); { // at least one of each kind
			for range k.burst {
				k.offered = append(k.offered, time.Duration(at))
			}
			if k.regular {
				at += interval
			} else {
				at += interval * rand.ExpFloat64()
			}
		}
		k.served, k.first = make([]atomic.Int64, len(k.offered)), presence.UserID(w.users+1)
		w.users = int(k.user(len(k.offered)))
	}
	return w
}

// elapsed returns the real time since the start.
func (w *workload) elapsed() time.Duration {
	return time.Duration(float64(time.Since(w.began)) / w.slow)
}

func (w *workload) clock() time.Time     { return w.epoch.Add(w.elapsed()) }
func (w *workload) now() presence.Millis { return presence.Millis(w.clock().UnixMilli()) }

func (w *workload) sleepUntil(ctx context.Context, at time.Duration) bool {
	return task.Pause(ctx, w.stretch(at-w.elapsed())) && ctx.Err() == nil
}

// start offers each write at its time, whether or not earlier ones have ended.
func (w *workload) start(ctx context.Context, running *sync.WaitGroup) {
	for i, n := range w.nodes {
		for _, job := range n.jobs(i) {
			running.Go(func() { job(ctx) })
		}
	}
	for _, k := range w.kinds {
		if k.call == nil && k.queue == nil {
			continue
		}
		running.Go(func() {
			var next *node
			for i := 0; i < len(k.offered) && w.sleepUntil(ctx, k.offered[i]); i++ {
				if i%k.burst == 0 {
					next = w.anyNode()
				}
				if n, u := next, k.user(i); k.queue != nil {
					k.queue(n, u)
				} else {
					if k.stored != "" {
						w.busy.Store(uint64(u))
					}
					running.Go(func() { w.finish(ctx, k, u, k.call(n, ctx, u)) })
				}
			}
		})
	}
}

func (w *workload) anyNode() *node { return w.nodes[rand.IntN(len(w.nodes))] }

// finish records the result of a write. It ignores the users of other kinds.
func (w *workload) finish(ctx context.Context, k *kind, u presence.UserID, err error) {
	switch {
	case u < k.first || u >= k.user(len(k.offered)):
	case err == nil:
		k.served[int(u-k.first)/(1+k.friends)].CompareAndSwap(0, int64(w.elapsed()))
	default:
		k.fail(ctx, err)
	}
}

// fail counts an error, unless the end of the run has caused it.
func (k *kind) fail(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		k.failed.Add(1)
		k.failure.CompareAndSwap(nil, &err)
	}
}
