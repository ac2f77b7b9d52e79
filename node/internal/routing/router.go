package routing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/node/internal/peer"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
	"github.com/kith-nearby/kith/store"
)

// ErrMoving refuses a request while nodes disagree about a user's home.
var ErrMoving = fmt.Errorf("%w: the user is moving to another node", ports.ErrUnavailable)

// Config holds the settings of a Router.
type Config struct {
	Name        string        // of this node
	Grace       time.Duration // how long friends see a user without a connection
	MovesPerS   int           // users that a drain or a rebalancing sends away per second
	Rebalance   bool
	DrainWithin time.Duration // node.drain_within
	Now         func() time.Time
	Log         *slog.Logger
}

// Ports is what a Router needs of its node.
type Ports struct {
	Host      *host.Host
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

	// Here returns the session of a user's actor on this node; 0 = there is none.
	Here func(context.Context, presence.UserID) (presence.Session, error)
	// Elsewhere asks all other nodes for these users. complete is false if one did not answer.
	Elsewhere func(context.Context, []presence.UserID) (found map[presence.UserID]Home, complete bool)
	// Ready reports whether this node accepts clients.
	Ready func() bool
	// Busy reports whether a client that connects now would have to wait for others.
	Busy func() bool
}

// Home is where a session runs.
type Home struct {
	Instance presence.Instance
	Session  presence.Session
}

// Store is the part of the database that routing uses.
type Store interface {
	NextSession(ctx context.Context, user presence.UserID, least presence.Session) (presence.Session, error)
	UserByID(ctx context.Context, id presence.UserID) (store.User, error)
	Query(ctx context.Context, q store.HistoryQuery) (store.HistoryPage, error)
	Ping(ctx context.Context) error
}

// Members is what a node knows of the others.
type Members interface {
	View() *cluster.View
	// Find returns the node of an instance. there: its users may be online. sure: that is known.
	Find(presence.Instance) (node presence.Node, there, sure bool)
	// DiedAt returns when gossip gave up an instance; ok is false if it is alive or unknown.
	DiedAt(presence.Instance) (at time.Time, ok bool)
	// Stopped tells a dead instance from one beyond a partition.
	Stopped(context.Context, presence.Instance) bool
	// StepDown tells the others whether they are to take this node's users.
	StepDown(down bool)
}

// Sockets are the connections of this node's clients.
type Sockets interface {
	Clients() int
	// Shed asks up to n clients to reconnect, each once next has returned true.
	Shed(n int, next func() bool) (asked int)
	// DrainBy sends all clients away, each once next has returned true.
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

	mu       sync.Mutex
	claiming map[presence.UserID]chan struct{} // one per claim in progress; closed at its end
	queued   map[presence.UserID]bool          // the users in orphans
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
	}
	p.Directory.router.Store(r)
	offerCall.Handle(p.Peers, r.answerOffer)
	handOverCall.Handle(p.Peers, r.handOver)
	forwardCall.Handle(p.Peers, r.takeReport)
	adoptCall.Handle(p.Peers, r.adopt)
	loadCall.Handle(p.Peers, r.load)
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

// Route implements ports.Router.
func (r *Router) Route(ctx context.Context, q ports.RouteQuery) (ports.Peer, error) {
	home, err := r.resolve(ctx, q, presence.Instance{})
	switch {
	case err != nil || home == 0:
		return nil, err
	case q.Forwarded:
		return nil, ErrMoving
	}
	return peer.Route{Net: r.Peers, Node: home}, nil
}

// Claim makes this node the user's home unless another live node is, and reports whether
// this node is the home now. Send the user's actor a report right afterwards.
func (r *Router) Claim(ctx context.Context, user presence.UserID, public presence.PublicID) (bool, error) {
	home, err := r.resolve(ctx, ports.RouteQuery{User: user, Public: public, Claim: true, Forwarded: true}, presence.Instance{})
	return err == nil && home == 0, err
}

// resolve returns the node that serves q; 0 is this one. leaving is an instance that is
// known to be draining or dead, although gossip may not say so yet.
func (r *Router) resolve(ctx context.Context, q ports.RouteQuery, leaving presence.Instance) (presence.Node, error) {
	unlock, err := r.lock(ctx, q.User)
	if err != nil {
		return 0, account.GatewayError(err)
	}
	defer unlock()
	local, err := r.Here(ctx, q.User)
	if err != nil {
		return 0, err
	}
	held, cacheErr := r.Cache.Lookup(ctx, q.Public)
	switch {
	case local != 0 && (held.Session <= local || r.isSelf(held.Node)):
		return 0, nil
	case local != 0:
		r.Directory.Superseded(q.User, held.Node, held.Session)
	case cacheErr != nil || r.Directory.Unsure():
		found, _ := r.Elsewhere(ctx, []presence.UserID{q.User})
		if h := found[q.User]; h.Session > held.Session {
			held = presence.Entry{User: q.Public, Node: h.Instance, Session: h.Session}
		}
	}
	home, known := r.Member(held.Node)
	orphan := !q.Claim && r.orphaned(q.User, &held)
	q.Claim = q.Claim || orphan // a hide needs an actor to tell the friends, and must not wait for the rescue
	switch {
	case !known, orphan && !r.Members.Stopped(ctx, held.Node):
		return 0, ErrMoving
	case home == nil, q.Claim && r.yields(home, leaving):
	case cacheErr == nil && r.follows(ctx, q, home):
		leaving = home.Instance
	default:
		return home.Node, nil
	}
	// Without an entry to agree on, all nodes choose the same one.
	if node := r.Fallback(q.User); node != 0 && (q.Claim && r.yielding() || !q.Forwarded && (!q.Claim || cacheErr != nil)) {
		return node, nil
	}
	if !q.Claim {
		return 0, nil
	}
	return r.take(ctx, q, held, cacheErr == nil, leaving)
}

// take claims a user whose entry, held, names no home that still serves. read is false if the
// lookup failed: an entry that turns up then must not be replaced unseen, as it has the position.
func (r *Router) take(ctx context.Context, q ports.RouteQuery, held presence.Entry, read bool, leaving presence.Instance) (presence.Node, error) {
	ctx = context.WithoutCancel(ctx) // half a handover would lose the session
	numbering, stop := context.WithTimeout(ctx, takeTimeout)
	defer stop()
	session, err := r.Store.NextSession(numbering, q.User, max(presence.Session(r.cfg.Now().UnixMicro()), held.Session+store.SessionStep))
	if err != nil {
		return 0, account.GatewayError(err)
	}
	// A slow database must not use up the time of the claim: without one, there can be two homes.
	ctx, cancel := context.WithTimeout(ctx, takeTimeout)
	defer cancel()
	want := presence.Entry{User: held.User}
	if r.resumable(&held) {
		want = held // in case this node fails before it writes an entry of its own
	}
	want.Session = session
	won, ours, err := r.Cache.Claim(ctx, want, func(i presence.Instance) bool {
		m, known := r.Member(i)
		return read && known && (m == nil || r.yields(m, leaving))
	})
	switch {
	case errors.Is(err, redisbridge.ErrContended):
		return 0, ErrMoving
	case err != nil: // serve without Redis; if there is a second home, the higher session wins later
	case ours:
		session = won.Session
	case !read:
		return r.take(ctx, q, won, true, leaving)
	default:
		if m, _ := r.Member(won.Node); m != nil {
			return m.Node, nil
		}
		return 0, ErrMoving
	}
	r.begin(q, session, r.fetch(ctx, q, &held, session))
	return 0, nil
}

const takeTimeout = 5 * time.Second

// Member returns the other live node that runs as instance i, or nil. known is false if i
// has started so recently that gossip has not shown it yet.
func (r *Router) Member(i presence.Instance) (m *cluster.Member, known bool) {
	if i.Name == "" || i.Name == r.cfg.Name {
		return nil, true
	}
	view := r.Members.View()
	if m = view.Process(i); m != nil {
		i = m.Instance
	}
	if slices.ContainsFunc(view.Others, func(m cluster.Member) bool { return m.Here() && m.Name == i.Name && m.Epoch > i.Epoch }) {
		return nil, true // restarted
	}
	if m == nil {
		_, _, older := r.Members.Find(i)
		return nil, older || !r.Directory.Alive(i)
	}
	if !m.Here() {
		return nil, true
	}
	return m, true
}

// isSelf reports whether i is this process, under its present or its former registration.
func (r *Router) isSelf(i presence.Instance) bool {
	view := r.Members.View()
	return i == r.Cache.Node() || view.Process(i) == &view.Self
}

// yields reports whether this node may take users from the live node m.
func (r *Router) yields(m *cluster.Member, leaving presence.Instance) bool {
	return (m.Draining || m.Instance == leaving) && !r.yielding()
}

// Fallback returns the node for a user without a home. Nodes with the same view of the
// cluster choose the same one, so the user's limits are counted in one place.
func (r *Router) Fallback(user presence.UserID) presence.Node {
	view := r.Members.View()
	serving := make([]*cluster.Member, 0, len(view.Others)+1)
	if !r.yielding() {
		serving = append(serving, &view.Self)
	}
	for i := range view.Others {
		if m := &view.Others[i]; m.Here() && !m.Draining {
			serving = append(serving, m)
		}
	}
	if len(serving) == 0 {
		return 0
	}
	slices.SortFunc(serving, func(a, b *cluster.Member) int { return strings.Compare(a.Name, b.Name) })
	return serving[uint64(user)%uint64(len(serving))].Node
}

// lock serialises the requests of one user on this node, so that none overtakes a claim.
func (r *Router) lock(ctx context.Context, user presence.UserID) (unlock func(), err error) {
	done := make(chan struct{})
	for {
		r.mu.Lock()
		earlier := r.claiming[user]
		if earlier == nil {
			r.claiming[user] = done
		}
		r.mu.Unlock()
		if earlier == nil {
			return func() {
				r.mu.Lock()
				defer r.mu.Unlock()
				delete(r.claiming, user)
				close(done)
			}, nil
		}
		select {
		case <-earlier:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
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
			r.Host.Everyone(every/2, &actors.Renew{Idle: presence.Millis(every.Milliseconds())})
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
