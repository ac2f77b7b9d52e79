package routing

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// ErrMoving refuses a request while nodes disagree about a user's home.
var ErrMoving = fmt.Errorf("%w: the user is moving to another node", ports.ErrUnavailable)

// Config holds the settings of a Router.
type Config struct {
	Name        string        // of this node
	Grace       time.Duration // how long friends see a user without a connection
	MovesPerS   int           // users that a drain or a rebalancing sends away per second; 0 = a drain adapts
	Rebalance   bool
	DrainWithin time.Duration // node.drain_within
	Now         func() time.Time
	Log         *slog.Logger
}

// Ports is what a Router needs of its node.
type Ports struct {
	Host      *hosting.Host
	Store     Store
	Cache     *redisbridge.Cache
	Directory *Directory
	Changes   *Changes
	Peers     *peer.Net
	Members   Members
	Sockets   Sockets
	Alerts    Alerts
	Health    Health
	Crowd     *socket.Crowd
	Cap       *socket.Cap

	// Here returns the session of a user's actor on this node; 0 = there is none.
	Here func(context.Context, presence.UserID) (model.Session, error)
	// Elsewhere asks all other nodes for these users. complete is false if one did not answer.
	Elsewhere func(context.Context, []presence.UserID) (found map[presence.UserID]Home, complete bool)
	// Screen removes the fixes that a hold withholds from a forwarded report.
	Screen func(*protocol.Report) *protocol.Report
	// Ready reports whether this node accepts clients.
	Ready func() bool
	// Busy reports whether a client that connects now would have to wait for others.
	Busy func() bool
}

// Home is where a session runs.
type Home struct {
	Instance model.Instance
	Session  model.Session
}

// Store is the part of the database that routing uses.
type Store interface {
	NextSession(ctx context.Context, user presence.UserID, least model.Session) (model.Session, error)
	UserByID(ctx context.Context, id presence.UserID) (store.User, error)
	PublicIDs(ctx context.Context, users []presence.UserID) ([]presence.PublicID, error)
	Query(ctx context.Context, q store.HistoryQuery) (store.HistoryPage, error)
	Ping(ctx context.Context) error
}

// Members is what a node knows of the others.
type Members interface {
	View() *cluster.View
	// Find returns the node of an instance. there: its users may be online. sure: that is known.
	Find(model.Instance) (node mesh.Node, there, sure bool)
	// DiedAt returns when gossip gave up an instance; ok is false if it is alive or unknown.
	DiedAt(model.Instance) (at time.Time, ok bool)
	// Stopped tells a dead instance from one beyond a partition.
	Stopped(context.Context, model.Instance) bool
	// Linked reports whether the link to a member works.
	Linked(*cluster.Member) bool
	// StepDown tells the others whether they are to take this node's users.
	StepDown(down bool)
}

// Sockets are the connections of this node's clients.
type Sockets interface {
	Clients() int
	// Shed asks up to n clients to reconnect, each once next has returned true.
	Shed(n int, next func() bool) (asked int)
	// DrainBy sends all clients away, each once next has returned true. After false, the rest go at
	// once, and are told to return over some time.
	DrainBy(ctx context.Context, next func(left int) bool, reason string)
	// SendAway is DrainBy for a node that keeps running.
	SendAway(ctx context.Context, next func(left int) bool, reason string)
}

// Router implements ports.Router.
type Router struct {
	Ports
	cfg      Config
	metrics  *metrics
	draining atomic.Bool
	released atomic.Int64 // users handed over to other nodes
	orphans  chan orphan
	advised  int // users that the last advice of adviseDrain suits

	steppedDown atomic.Bool // see watchHealth
	rollout     rollout

	// By node number.
	arrivals [math.MaxUint8 + 1]atomic.Int64 // users that the node has taken since feedback last looked
	oldHomes [math.MaxUint8 + 1]oldHome

	mu       sync.Mutex
	claiming map[presence.UserID]chan struct{} // one per claim in progress; closed at its end
	queued   map[presence.UserID]bool          // the users in orphans
	unsent   map[presence.UserID]forwarded     // at most maxUnsent
	surveyed *sharedSurvey                     // nil before the first survey
	// moved has the users who have left this node. The older of the two generations
	// is dropped every movedFor.
	moved [2]map[presence.UserID]*departure

	stop context.CancelFunc
	work sync.WaitGroup
}

// movedFor is how long a report may still be on its way to an actor that has moved.
const movedFor = 30 * time.Second

// Open answers other nodes' calls about users, and starts the router's goroutines. No user
// may have an actor before.
func Open(cfg Config, p Ports, reg prometheus.Registerer) *Router {
	r := &Router{
		Ports: p, cfg: cfg, metrics: newMetrics(reg), orphans: make(chan orphan, maxOrphans), queued: map[presence.UserID]bool{},
		claiming: map[presence.UserID]chan struct{}{}, moved: [2]map[presence.UserID]*departure{{}, {}},
		unsent: map[presence.UserID]forwarded{},
	}
	p.Directory.router.Store(r)
	p.Cap.RefuseWhile(r.RefusesLogins)
	offerCall.Handle(p.Peers, r.answerOffer)
	handOversCall.Handle(p.Peers, r.answerHandOvers)
	forwardCall.Handle(p.Peers, r.takeReport)
	adoptCall.Handle(p.Peers, r.adopt)
	loadCall.Handle(p.Peers, r.load)
	surveyCall.Handle(p.Peers, r.answerSurvey)
	drainingCall.Handle(p.Peers, r.onDraining)
	crowdedCall.Handle(p.Peers, r.onCrowded)
	databaseCall.Handle(p.Peers, r.answerDatabase)
	sparedCall.Handle(p.Peers, r.answerSpared)
	recordCall.Handle(p.Peers, r.record)
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_stepped_down", Help: "1 while this node has passed its users on because it has a fault that another node has not.",
	}, func() float64 {
		if r.steppedDown.Load() {
			return 1
		}
		return 0
	}))
	var ctx context.Context
	ctx, r.stop = context.WithCancel(context.Background())
	r.work.Go(func() { r.renew(ctx) })
	r.work.Go(func() { r.rescue(ctx) })
	r.work.Go(func() { task.Every(resendEvery, r.resend)(ctx) })
	r.work.Go(func() { r.watchHealth(ctx) })
	r.work.Go(func() { r.announceCrowd(ctx) })
	if cfg.Rebalance {
		r.work.Go(func() { r.rebalance(ctx) })
	}
	return r
}

// Close stops the router's goroutines.
func (r *Router) Close() {
	r.stop()
	r.work.Wait()
}

// renew keeps the entries of silent users alive until ctx ends.
func (r *Router) renew(ctx context.Context) {
	every := r.Directory.RenewEvery
	renew, forget := time.NewTicker(every), time.NewTicker(movedFor)
	defer renew.Stop()
	defer forget.Stop()
	for {
		select {
		case <-renew.C:
			r.Host.Everyone(every/2, &protocol.Renew{Idle: presence.Millis(every.Milliseconds())})
		case <-forget.C:
			r.mu.Lock()
			r.moved[0], r.moved[1] = map[presence.UserID]*departure{}, r.moved[0]
			r.mu.Unlock()
			r.adviseDrain(r.Host.Users())
		case <-ctx.Done():
			return
		}
	}
}
