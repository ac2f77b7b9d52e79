package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/webhook"
)

// residents are the users of the nodes in this process. It implements webhook.Users and
// webhook.Homes.
type residents struct {
	pace time.Duration // over which all users publish

	roster atomic.Pointer[webhook.Roster]

	mu    sync.Mutex
	home  store.Home // random until gossip knows a node of this process
	hosts []*host.Host
	nodes []*Node // any of them can audit the whole cluster
}

// errNobody: no node has begun yet, or none is left.
var errNobody = errors.New("no node is available")

func (r *residents) come(h *host.Host) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hosts = append(r.hosts, h)
}

func (r *residents) leave(h *host.Host) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hosts = slices.DeleteFunc(r.hosts, func(one *host.Host) bool { return one == h })
}

func (r *residents) all() []*host.Host {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.hosts)
}

// offer makes a node available for audits until leave is called.
func (r *residents) offer(n *Node) (leave func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nodes = append(r.nodes, n)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.nodes = slices.DeleteFunc(r.nodes, func(one *Node) bool { return one == n })
	}
}

func (r *residents) audit(ctx context.Context, checks []webhook.Check) (found webhook.Missing, complete bool) {
	if n := r.first(); n != nil {
		return n.audit(ctx, checks)
	}
	return nil, false
}

// first returns the node that speaks for this process, or nil.
func (r *residents) first() *Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.nodes) == 0 {
		return nil
	}
	return r.nodes[0]
}

// Self implements webhook.Homes. It keeps its last value when the node has closed.
func (r *residents) Self() store.Home {
	n := r.first()
	r.mu.Lock()
	defer r.mu.Unlock()
	if n != nil && n.others != nil {
		if self := &n.others.members.View().Self; self.Boot != "" {
			r.home = homeOf(self)
		}
	}
	return r.home
}

// Roster implements webhook.Homes.
func (r *residents) Roster() webhook.Roster {
	if n := r.first(); n != nil && n.others == nil {
		return webhook.Roster{Complete: true}
	}
	return *r.roster.Load()
}

// Users implements webhook.Homes.
func (r *residents) Users(ctx context.Context) (all []presence.UserID, err error) {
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
func (r *residents) Audit(ctx context.Context, checks []webhook.Check) (webhook.Missing, error) {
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
func (r *residents) Review(ctx context.Context, user presence.UserID, near []presence.UserID) (here bool, err error) {
	hosts := r.all()
	if len(hosts) == 0 {
		return false, errNobody
	}
	for _, h := range hosts {
		_, err := h.Ask(ctx, actors.User(user), func(ask actors.Ask) actors.Message { return &actors.Review{Ask: ask, Near: near} })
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
func (r *residents) PublishAll() {
	for _, h := range r.all() {
		h.Everyone(r.pace, &actors.Review{})
	}
}

// openWebhooks starts sending events for all nodes that share the store.
func (c *Common) openWebhooks(ctx context.Context, cfg *config.Config, log *slog.Logger) (err error) {
	c.residents = &residents{pace: cfg.Presence.FixInterval, home: store.Home(rand.Int64() | 1)}
	c.residents.roster.Store(new(webhook.Roster))
	var shared *webhook.Cluster
	if c.election != nil {
		shared = &webhook.Cluster{Subscriptions: c.store, Lead: c.lead, Audit: c.residents.audit, Homes: c.residents, Grace: cfg.Presence.OfflineGrace}
	}
	c.webhooks, err = webhook.Open(ctx, webhook.Config{
		Endpoints: cfg.Endpoints(), Return: cfg.Presence.OfflineGrace + cfg.Presence.FixInterval, Now: c.now, Log: log, Cluster: shared,
	}, c.store, c.residents)
	return err
}

// Resync implements ports.Webhooks.
func (c *Common) Resync(ctx context.Context) error {
	if !c.webhooks.Any() {
		return ports.ErrNotFound
	}
	return account.GatewayError(c.webhooks.Resync(ctx))
}
