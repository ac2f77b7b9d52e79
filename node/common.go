package node

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"net/http"
	"time"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/internal/domain/ending"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/audit"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/node/probe"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// Common is what several nodes of one process have in common: the store, its retention,
// its change log, the names in it, the numbers of sessions, and webhooks. It is open before them and after them.
type Common struct {
	store     database.DB
	election  *jobs.Election // nil = no other process shares the store
	history   *jobs.History
	sessions  *account.Sessions
	names     *account.Names
	changes   *changelog.Follower
	webhooks  *webhook.Webhooks
	push      *push.Service
	residents *audit.Residents
	now       func() time.Time
}

// OpenCommon opens the store of a configuration. now may be nil.
func OpenCommon(ctx context.Context, cfg *config.Config, log *slog.Logger, now func() time.Time) (*Common, error) {
	return openCommon(ctx, cfg, log, now, probe.From(ctx).Transport, nil)
}

func openCommon(ctx context.Context, cfg *config.Config, log *slog.Logger, now func() time.Time, transport http.RoundTripper, admit func(context.Context) error) (*Common, error) {
	if now == nil {
		now = time.Now
	}
	db, err := database.Await(ctx, cfg, log, admit)
	if err != nil {
		return nil, err
	}
	c := &Common{store: db, names: account.NewNames(db), now: now}
	if c.sessions, err = account.OpenSessions(ctx, db, now, log); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if cfg.Store.Postgres() {
		c.election = jobs.NewElection(db, cfg, log)
	}
	if c.history, err = jobs.StartHistory(c.election, db, cfg, log); err != nil {
		c.sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	if err = c.openWebhooks(ctx, cfg, log, transport); err != nil {
		c.history.Stop()
		c.sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	c.push = push.Start(db, push.Config{
		PrivateKey: cfg.Push.PrivateKey.Reveal(), Contact: cfg.Push.Contact, PublicURL: cfg.Node.PublicURL, Private: cfg.Push.Private,
		NtfyServer: cfg.Push.NtfyServer, NtfyDaily: cfg.Push.NtfyDaily, Now: now, Log: log, Transport: transport,
	})
	if c.changes, err = changelog.Open(job.WithClock(ctx, now), db, log); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close closes the store, once all nodes have ended.
func (c *Common) Close() error {
	within, cancel := context.WithTimeout(context.Background(), task.ForcedExit/2)
	defer cancel()
	if c.changes != nil {
		c.changes.Close()
	}
	c.push.Close()
	c.webhooks.Close(within)
	c.history.Stop()
	c.sessions.Close()
	return c.store.Close()
}

// ImportFriends makes all pairs friends, except those that a user has ended, and creates missing users unless they were erased.
func (c *Common) ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error]) error {
	_, err := c.store.ImportFriends(ctx, pairs, presence.Millis(c.now().UnixMilli()), func(int) {})
	if err != nil {
		return err
	}
	return c.changes.Sync(ctx)
}

// SetCards gives people names and colours, and creates those who do not exist, unless they were erased.
func (c *Common) SetCards(ctx context.Context, people []model.Person) error {
	for i := range people {
		p := &people[i]
		u, _, err := c.store.Ensure(ending.SkipErased(ctx), p.User, presence.Millis(c.now().UnixMilli()))
		if errors.Is(err, store.ErrErased) {
			continue
		}
		if err == nil {
			_, err = c.store.SetCard(ctx, u.ID, model.CardChange{Name: &p.Card.Name, Color: &p.Card.Color})
		}
		if err != nil {
			return err
		}
	}
	return c.changes.Sync(ctx)
}

// openCommon takes what the nodes have in common, or opens it for this node alone.
func (n *Node) openCommon(ctx context.Context) (_ closer, err error) {
	open := func(ctx context.Context) (*Common, error) {
		c := doctor.Candidate{Config: &n.cfg, Cluster: n.opt.Cluster, OwnListener: n.opt.Listen != nil, Now: n.now, Log: n.log}
		return openCommon(ctx, &n.cfg, n.log, n.now, n.opt.probe.Transport, c.Check)
	}
	release := func() error { return nil }
	switch {
	case n.opt.Common != nil:
		n.common = n.opt.Common
	case n.opt.Machine.SharesDatabase():
		release, err = n.shareCommon(ctx, open)
	default:
		n.common, err = open(ctx)
		release = n.closeCommon
	}
	if err != nil {
		return nil, err
	}
	n.store = n.common.store
	n.ready = &status.Readiness{Ping: n.store.Ping, Work: status.Work{Changes: n.common.changes, Fence: n.fence}}
	n.metrics.MustRegister(append(database.Metrics(n.store), n.ready.Gauge(), job.Failures)...)
	n.metrics.MustRegister(n.common.history.Metrics...)
	n.metrics.MustRegister(n.common.push.Metrics()...)
	return func(context.Context) error {
		n.ready.Set(status.Draining)
		n.ready.Wait()
		return release()
	}, nil
}

func (n *Node) closeCommon() error {
	if e := n.common.election; e != nil {
		e.Killed.Store(n.killed.Load())
	}
	return n.common.Close()
}

// openWebhooks starts sending events for all nodes that share the store.
func (c *Common) openWebhooks(ctx context.Context, cfg *config.Config, log *slog.Logger, transport http.RoundTripper) (err error) {
	c.residents = audit.NewResidents(cfg.Presence.FixInterval)
	var shared *webhook.Cluster
	if c.election != nil {
		shared = &webhook.Cluster{Subscriptions: c.store, Lead: c.election.Lead, Audit: c.residents.AuditCluster, Homes: c.residents, Grace: cfg.Presence.OfflineGrace}
	}
	c.webhooks, err = webhook.Open(ctx, webhook.Config{
		Endpoints: cfg.Endpoints(), Return: cfg.Presence.OfflineGrace + cfg.Presence.FixInterval, Now: c.now, Log: log,
		Cluster: shared, Transport: transport,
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
