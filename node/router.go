package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
	"github.com/kith-nearby/kith/store"
)

// errMoving refuses a request while nodes disagree about a user's home.
var errMoving = fmt.Errorf("%w: the user is moving to another node", ports.ErrUnavailable)

// router implements ports.Router. docs/design/routing.md explains its rules.
type router struct {
	n        *Node
	draining atomic.Bool
	unsure   atomic.Int64 // unix ms until which a missing cache entry does not mean offline
	orphans  chan orphan

	mu       sync.Mutex
	claiming map[presence.UserID]chan struct{} // one per claim in progress; closed at its end
	queued   map[presence.UserID]bool          // the users in orphans
	// moved has the session that replaced a local one. The older of the two generations
	// is dropped every movedFor.
	moved [2]map[presence.UserID]presence.Session
}

// movedFor is how long a report may still be on its way to an actor that has moved.
const movedFor = 30 * time.Second

func newRouter(n *Node) *router {
	return &router{
		n: n, orphans: make(chan orphan, maxOrphans), queued: map[presence.UserID]bool{},
		claiming: map[presence.UserID]chan struct{}{}, moved: [2]map[presence.UserID]presence.Session{{}, {}},
	}
}

// openRouter answers other nodes' calls about users, and starts the router's goroutines.
func (n *Node) openRouter(context.Context) (func(context.Context) error, error) {
	r := n.router
	if r == nil {
		return nothing, nil
	}
	inspectCall.handle(n.others, n.views().answer)
	handOverCall.handle(n.others, r.handOver)
	adoptCall.handle(n.others, r.adopt)
	ctx, stop := context.WithCancel(context.Background())
	var work sync.WaitGroup
	for range rereaders {
		work.Go(func() { n.reread(ctx) })
	}
	work.Go(func() { r.renew(ctx) })
	work.Go(func() { r.rescue(ctx) })
	return func(context.Context) error {
		stop()
		work.Wait()
		return nil
	}, nil
}

func (n *Node) routerPort() ports.Router {
	if n.router == nil {
		return nil
	}
	return n.router
}

// Route implements ports.Router.
func (r *router) Route(ctx context.Context, q ports.RouteQuery) (ports.Peer, error) {
	home, err := r.resolve(ctx, q, presence.Instance{})
	switch {
	case err != nil || home == 0:
		return nil, err
	case q.Forwarded:
		return nil, errMoving
	}
	return peerRoute{r.n.others, home}, nil
}

// claim makes this node the user's home unless another live node is, and reports whether
// this node is the home now. Send the user's actor a report right afterwards.
func (n *Node) claim(ctx context.Context, user presence.UserID, public presence.PublicID) (bool, error) {
	if n.router == nil {
		return true, nil
	}
	home, err := n.router.resolve(ctx, ports.RouteQuery{User: user, Public: public, Claim: true, Forwarded: true}, presence.Instance{})
	return err == nil && home == 0, err
}

// resolve returns the node that serves q; 0 is this one. leaving is an instance that is
// known to be draining or dead, although gossip may not say so yet.
func (r *router) resolve(ctx context.Context, q ports.RouteQuery, leaving presence.Instance) (presence.Node, error) {
	unlock, err := r.lock(ctx, q.User)
	if err != nil {
		return 0, account.GatewayError(err)
	}
	defer unlock()
	local, here, err := r.n.views().local(ctx, q.User, actors.Inspect{})
	if err != nil {
		return 0, err
	}
	held, cacheErr := r.n.cache.Lookup(ctx, q.Public)
	switch {
	case here && (held.Session <= local.Session || r.isSelf(held.Node)):
		return 0, nil
	case here:
		r.n.homes.Superseded(q.User, held.Node, held.Session)
	case cacheErr != nil || r.cacheUnsure():
		found, _ := r.n.views().remote(ctx, []presence.UserID{q.User}, false)
		if s := found[q.User]; s.Session > held.Session {
			held = presence.Entry{User: q.Public, Node: s.Home, Session: s.Session}
		}
	}
	home, known := r.member(held.Node)
	switch {
	case !known, !q.Claim && r.orphaned(q.User, &held): // an orphan's view would look empty
		return 0, errMoving
	case home != nil && (!q.Claim || !r.yields(home, leaving)):
		return home.Node, nil
	}
	// Without an entry to agree on, all nodes choose the same one.
	if node := r.fallback(q.User); node != 0 && (q.Claim && r.draining.Load() || !q.Forwarded && (!q.Claim || cacheErr != nil)) {
		return node, nil
	}
	if !q.Claim {
		return 0, nil
	}
	return r.take(ctx, q.User, held, leaving)
}

// take claims a user whose entry, held, names no home that still serves.
func (r *router) take(ctx context.Context, user presence.UserID, held presence.Entry, leaving presence.Instance) (presence.Node, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), takeTimeout) // half a handover would lose the session
	defer cancel()
	session, err := r.n.store.NextSession(ctx, user, max(presence.Session(r.n.now().UnixMicro()), held.Session+store.SessionStep))
	if err != nil {
		return 0, account.GatewayError(err)
	}
	want := presence.Entry{User: held.User}
	if r.resumable(&held) {
		want = held // in case this node fails before it writes an entry of its own
	}
	want.Session = session
	won, ours, err := r.n.cache.Claim(ctx, want, func(i presence.Instance) bool {
		m, known := r.member(i)
		return known && (m == nil || r.yields(m, leaving))
	})
	switch {
	case errors.Is(err, redisbridge.ErrContended):
		return 0, errMoving
	case err != nil: // serve without Redis; if there is a second home, the higher session wins later
	case ours:
		session = won.Session
	default:
		if m, _ := r.member(won.Node); m != nil {
			return m.Node, nil
		}
		return 0, errMoving
	}
	r.n.host.Start(actors.User(user), &actors.Claimed{User: held.User, Session: session, Resume: r.checkpoint(ctx, user, &held, session)})
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.moved[0], user)
	delete(r.moved[1], user)
	return 0, nil
}

const takeTimeout = 5 * time.Second

// member returns the other live node that runs as instance i, or nil. known is false if i
// has started so recently that gossip has not shown it yet.
func (r *router) member(i presence.Instance) (m *cluster.Member, known bool) {
	if i.Name == "" || i.Name == r.n.cfg.Node.Name {
		return nil, true
	}
	view := r.n.others.members.View()
	if m = view.Process(i); m != nil {
		i = m.Instance
	}
	if slices.ContainsFunc(view.Others, func(m cluster.Member) bool { return m.Here() && m.Name == i.Name && m.Epoch > i.Epoch }) {
		return nil, true // restarted
	}
	if m == nil {
		_, _, older := r.n.others.find(i)
		return nil, older || !r.n.place.alive(i)
	}
	if !m.Here() {
		return nil, true
	}
	return m, true
}

// isSelf reports whether i is this process, under its present or its former registration.
func (r *router) isSelf(i presence.Instance) bool {
	view := r.n.others.members.View()
	return i == r.n.Instance() || view.Process(i) == &view.Self
}

// yields reports whether this node may take users from the live node m.
func (r *router) yields(m *cluster.Member, leaving presence.Instance) bool {
	return (m.Draining || m.Instance == leaving) && !r.draining.Load()
}

// fallback returns the node for a user without a home. Nodes with the same view of the
// cluster choose the same one, so the user's limits are counted in one place.
func (r *router) fallback(user presence.UserID) presence.Node {
	view := r.n.others.members.View()
	serving := make([]*cluster.Member, 0, len(view.Others)+1)
	if !r.draining.Load() {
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
func (r *router) lock(ctx context.Context, user presence.UserID) (unlock func(), err error) {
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

// firstSession numbers an actor that starts now. In a cluster, actors.Claimed then
// replaces the number, unless a late report has restarted an actor that just ended. If
// that user has moved, the number must lose against the new home's.
func (n *Node) firstSession(user presence.UserID, now time.Time) presence.Session {
	r := n.router
	if r == nil {
		return n.common.sessions.Next(now)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if later := max(r.moved[0][user], r.moved[1][user]); later > store.SessionStep {
		return later - store.SessionStep
	}
	return presence.Session(now.UnixMicro())
}

func (r *router) noteMoved(user presence.UserID, later presence.Session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.moved[0][user] = later
}

// renewEvery is the period of actors.Renew. An entry is written at least once in three periods.
func (r *router) renewEvery() time.Duration {
	p := &r.n.cfg.Presence
	return max(min(p.FixInterval, p.StaleAfter/4), 100*time.Millisecond)
}

// doubtCache notes that the cache has lost entries, which homes are about to write again.
func (r *router) doubtCache() { r.unsure.Store(r.n.now().Add(3 * r.renewEvery()).UnixMilli()) }

func (r *router) cacheUnsure() bool { return r.n.now().UnixMilli() < r.unsure.Load() }

// renew keeps the entries of silent users alive until ctx ends.
func (r *router) renew(ctx context.Context) {
	every := r.renewEvery()
	renew, forget := time.NewTicker(every), time.NewTicker(movedFor)
	defer renew.Stop()
	defer forget.Stop()
	for {
		select {
		case <-renew.C:
			r.n.host.Everyone(every/2, &actors.Renew{Idle: presence.Millis(every.Milliseconds())})
		case <-forget.C:
			r.mu.Lock()
			r.moved[0], r.moved[1] = map[presence.UserID]presence.Session{}, r.moved[0]
			r.mu.Unlock()
		case <-ctx.Done():
			return
		}
	}
}

// peerRoute implements ports.Peer.
type peerRoute struct {
	others *others
	node   presence.Node
}

func (p peerRoute) Dial(ctx context.Context) (net.Conn, error) {
	return p.others.links.Dial(ctx, p.node)
}

func (p peerRoute) RoundTrip(r *http.Request) (*http.Response, error) {
	out, to := *r, *r.URL
	to.Scheme, to.Host = "http", peerHost(p.node)
	out.URL = &to
	return p.others.transport.RoundTrip(&out)
}
