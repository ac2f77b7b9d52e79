package membership

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// A node that cannot talk to the others would take their users, because it reaches Redis and the
// database. It therefore stays in the state "starting" until it has met a serving node, or until
// every other running node is younger and starting too. It never returns to that state.

const (
	// meetWithin is how long a starting node waits for gossip to show all others. After that they meet later.
	meetWithin = 3 * time.Second
	// enterWithin is how long the start waits for the node's entry. It covers the time in which the
	// heartbeats of crashed nodes are seen to have stopped. After that, the node reports "starting".
	enterWithin = 10 * time.Second
	// A starting node tries to meet at most this many nodes at a time, with pauses between these limits.
	meetAtOnce               = 3
	firstRetry, longestRetry = 20 * time.Millisecond, time.Second
	// waitingTTL is the lifetime of a waitingLease. It outlasts a round in which all calls time out.
	waitingTTL = 15 * time.Second
)

// waitingLease tells nodes that cannot call this one that it is starting.
func waitingLease(name string) string { return "starting " + name }

// entry is a node's progress from starting to serving.
type entry struct {
	done    chan struct{}          // closed when the node may serve
	awaited atomic.Pointer[string] // the name of a node that it has long failed to meet; nil = none
}

// Starting reports whether this node may not take users yet.
func (o *Others) Starting() bool {
	select {
	case <-o.entry.done:
		return false
	default:
		return true
	}
}

// WhyStarting says what keeps this node from serving and what to do, or returns "".
func (o *Others) WhyStarting() string {
	name := o.entry.awaited.Load()
	if name == nil {
		return ""
	}
	return "has no connection in both directions with node " + *name + "; open the ports of cluster.gossip and cluster.link on all nodes, and check cluster.advertise"
}

// Meet starts the work that needs the node's registration, which stop ends. It waits for some
// time until the node may serve, so that the first users find their friends.
func (o *Others) Meet(ctx context.Context) (stop func()) {
	stop = task.Start(context.Background(), o.enter, o.findCasualties)
	if o.place.Paused() { // Redis is down
		return stop
	}
	entering, cancel := context.WithTimeout(ctx, enterWithin)
	defer cancel()
	meeting, cancel := context.WithTimeout(ctx, meetWithin)
	defer cancel()
	select {
	case <-o.Members.Met():
	case <-meeting.Done():
	}
	select {
	case <-o.entry.done:
	case <-entering.Done():
	}
	return stop
}

// enter runs until the node may serve.
func (o *Others) enter(ctx context.Context) {
	peers := runningPeers{self: o.self.Name, heartbeat: o.config.Liveness.Heartbeat, peers: map[string]runningPeer{}}
	began := time.Now()
	for retry := firstRetry; ctx.Err() == nil; retry = min(2*retry, longestRetry) {
		self := o.View().Self.Instance
		switch list, err := o.place.List(ctx); {
		case err != nil:
			peers.noteOutage()
			began = time.Now()
		case self.Epoch == 0: // not registered yet
		default:
			running := peers.note(time.Now(), &list)
			if o.meetsServing(ctx, running) {
				o.serve(ctx)
				return
			}
			awaited := o.firstAwaited(ctx, self, running)
			if awaited == "" {
				o.serve(ctx)
				return
			}
			if time.Since(began) >= meetWithin {
				o.wait(ctx, awaited)
			}
		}
		task.Pause(ctx, retry)
	}
}

// meetsServing tries a few of the running nodes that gossip shows.
func (o *Others) meetsServing(ctx context.Context, running []registry.Row) bool {
	view := o.View()
	members := slices.DeleteFunc(slices.Clone(running), func(row registry.Row) bool {
		m := view.Of(row.Instance)
		return m == nil || !m.Here()
	})
	rand.Shuffle(len(members), func(i, k int) { members[i], members[k] = members[k], members[i] })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var met atomic.Bool
	var calls sync.WaitGroup
	for _, row := range members[:min(len(members), meetAtOnce)] {
		calls.Go(func() {
			other, err := identify(ctx, &o.cfg, row.Addresses.Link, o.ports.Now, identityRequest{CallBack: view.Self.Life})
			bothDirections := err == nil && other.instance() == row.Instance && !other.CallBackFailed
			if bothDirections && !other.Starting {
				met.Store(true)
				cancel()
			}
		})
	}
	calls.Wait()
	return met.Load()
}

// firstAwaited names a running node that is older than this one or may be serving, or returns "".
func (o *Others) firstAwaited(ctx context.Context, self model.Instance, running []registry.Row) string {
	if i := slices.IndexFunc(running, func(row registry.Row) bool { return liveness.Older(row.Instance, self) }); i >= 0 {
		return running[i].Name
	}
	var awaited atomic.Pointer[string]
	_ = spread.Do(len(running), liveness.Probers, func(i int) error {
		if awaited.Load() == nil && !o.isStarting(ctx, &running[i]) {
			awaited.Store(&running[i].Name)
		}
		return nil
	})
	if name := awaited.Load(); name != nil {
		return *name
	}
	return ""
}

// isStarting reports whether another node is known not to serve yet.
func (o *Others) isStarting(ctx context.Context, row *registry.Row) bool {
	if other, err := Identify(ctx, &o.cfg, row.Addresses.Link, o.ports.Now); err == nil {
		return other.instance() == row.Instance && other.Starting
	}
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	holder, _ := o.ports.Store.LeaseHolder(ctx, waitingLease(row.Name))
	return holder == string(row.Boot)
}

// wait tells the operator and the other nodes that this node is held up. To those that gossip
// reaches, it is draining, so that they send it no users, rooms or cells.
func (o *Others) wait(ctx context.Context, awaited string) {
	if before := o.entry.awaited.Swap(&awaited); before == nil {
		o.ports.Log.Warn("this node is not ready, because it " + o.WhyStarting())
		o.announce(func() { o.waiting = true })
	}
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	_, _ = o.ports.Store.Lease(ctx, waitingLease(o.self.Name), string(o.View().Self.Boot), waitingTTL) // the next round repeats it
}

func (o *Others) serve(ctx context.Context) {
	if waited := o.entry.awaited.Swap(nil) != nil; waited {
		ctx, cancel := context.WithTimeout(ctx, contactTimeout)
		defer cancel()
		_ = o.ports.Store.EndLease(ctx, waitingLease(o.self.Name), string(o.View().Self.Boot)) // or it expires
		o.announce(func() { o.waiting = false })
		o.ports.Log.Info("this node no longer waits for other nodes")
	}
	close(o.entry.done)
}

var errStarting = fmt.Errorf("%w: this node has not joined its cluster yet", ports.ErrUnavailable)

// Sessions is the database as the router uses it. A claim begins with a new session number, so
// refusing those keeps a starting node from becoming the home of any user.
type Sessions struct {
	routing.Store
	Others *Others
}

// NextSession fails while the node is starting.
func (s Sessions) NextSession(ctx context.Context, user presence.UserID, least model.Session) (model.Session, error) {
	if s.Others.Starting() {
		return 0, errStarting
	}
	return s.Store.NextSession(ctx, user, least)
}
