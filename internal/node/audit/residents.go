// Package audit lets the webhooks compare stored views with the users' actors, in this process
// and on other nodes.
//
// One comparison is not enough, because a user may be moving between nodes, and waiting for a stable
// membership would let one node in a crash loop suspend the audit. A friend is therefore reported gone
// after being missing for the grace period plus a fix interval. After a node's crash, the grace period
// alone suffices if either user is still offline.
//
// A user without an actor counts as offline only if every member has answered, and gossip shows every
// node that is running according to Redis. Otherwise one side of a partition would report the other's
// users gone. Transitions carry the session number, so the store ignores late ones from a former home.
package audit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/presence"
)

// Residents are the users of the nodes in this process. It implements webhook.Users and
// webhook.Homes.
type Residents struct {
	pace time.Duration // over which all users publish

	roster atomic.Pointer[webhook.Roster]

	mu    sync.Mutex
	home  store.Home // random until gossip knows a node of this process
	hosts []*hosting.Host
	nodes []Auditor // any of them can audit the whole cluster
}

// errNobody: no node has begun yet, or none is left.
var errNobody = errors.New("no node is available")

// NewResidents returns an empty set, whose users publish their views over pace.
func NewResidents(pace time.Duration) *Residents {
	r := &Residents{pace: pace, home: store.Home(rand.Int64() | 1)}
	r.roster.Store(new(webhook.Roster))
	return r
}

// Come adds the users of a host.
func (r *Residents) Come(h *hosting.Host) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hosts = append(r.hosts, h)
}

// Leave removes them.
func (r *Residents) Leave(h *hosting.Host) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hosts = slices.DeleteFunc(r.hosts, func(one *hosting.Host) bool { return one == h })
}

func (r *Residents) all() []*hosting.Host {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.hosts)
}

// Offer makes a node available for audits until leave is called.
func (r *Residents) Offer(n Auditor) (leave func()) {
	stop := n.start()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes = append(r.nodes, n)
	return func() {
		defer stop()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.nodes = slices.DeleteFunc(r.nodes, func(one Auditor) bool { return one == n })
	}
}

// AuditCluster implements webhook.Cluster.Audit.
func (r *Residents) AuditCluster(ctx context.Context, checks []webhook.Check) (found webhook.Missing, complete bool) {
	if n := r.first(); n != nil {
		return n.audit(ctx, checks)
	}
	return nil, false
}

// first returns the node that speaks for this process, or nil.
func (r *Residents) first() Auditor {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.nodes) == 0 {
		return nil
	}
	return r.nodes[0]
}

// Self implements webhook.Homes. It keeps its last value when the node has closed.
func (r *Residents) Self() store.Home {
	n := r.first()
	r.mu.Lock()
	defer r.mu.Unlock()
	if n != nil {
		r.home = n.home(r.home)
	}
	return r.home
}

// Roster implements webhook.Homes.
func (r *Residents) Roster() webhook.Roster {
	if n := r.first(); n != nil {
		return n.roster()
	}
	return *r.roster.Load()
}

// Users implements webhook.Homes.
func (r *Residents) Users(ctx context.Context) (all []presence.UserID, err error) {
	for _, h := range r.all() {
		users, err := h.Sample(ctx, 1<<28) // all
		if err != nil {
			return nil, err
		}
		all = append(all, users...)
	}
	return slices.DeleteFunc(all, presence.UserID.Guest), nil
}

// Audit implements webhook.Homes.
func (r *Residents) Audit(ctx context.Context, checks []webhook.Check) (webhook.Missing, error) {
	found := webhook.Missing{}
	for _, h := range r.all() {
		more, err := auditHost(ctx, h, checks)
		if err != nil {
			return nil, err
		}
		maps.Copy(found, more)
	}
	return found, nil
}

// Review implements webhook.Users.
func (r *Residents) Review(ctx context.Context, user presence.UserID, near []presence.UserID) (here bool, err error) {
	hosts := r.all()
	if len(hosts) == 0 {
		return false, errNobody
	}
	for _, h := range hosts {
		_, err := h.Ask(ctx, protocol.User(user), func(ask actors.Ask) actors.Message { return &protocol.Review{Ask: ask, Near: near} })
		switch {
		case err == nil:
			return true, nil
		case !errors.Is(err, host.ErrNoActor) && !errors.Is(err, host.ErrStopped):
			return false, fmt.Errorf("review a user: %w", err)
		}
	}
	return false, nil
}

// PublishAll implements webhook.Users.
func (r *Residents) PublishAll() {
	for _, h := range r.all() {
		h.Everyone(r.pace, &protocol.Review{})
	}
}
