// Package backing opens the store and its background work, which several nodes of one process can have in common.
package backing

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
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// Parts are the store, its retention, its change log, the names in it, the numbers of sessions, and
// webhooks. They open before their nodes, and close after them.
type Parts struct {
	Store     database.DB
	Election  *jobs.Election // nil = no other process shares the store
	Keeping   *jobs.Keeping
	History   *jobs.History
	Sessions  *account.Sessions
	Names     *account.Names
	Changes   *changelog.Follower
	Webhooks  *webhook.Webhooks
	Push      *push.Service
	Residents *audit.Residents
	now       func() time.Time
}

// Open opens the store of a configuration. now may be nil. So may admit, which can refuse the database before it is migrated.
func Open(ctx context.Context, cfg *config.Config, log *slog.Logger, now func() time.Time, transport http.RoundTripper, admit func(context.Context) error) (*Parts, error) {
	if now == nil {
		now = time.Now
	}
	db, err := database.Await(ctx, cfg, log, admit)
	if err != nil {
		return nil, err
	}
	c := &Parts{Store: db, Names: account.NewNames(db), now: now}
	if c.Sessions, err = account.OpenSessions(ctx, db, now, log); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if cfg.Store.Postgres() {
		c.Election = jobs.NewElection(db, cfg, log)
	}
	var peers *jobs.Election // a single node's own settings apply at once
	if cfg.Cluster.Enabled() {
		peers = c.Election
	}
	if c.Keeping, err = jobs.StartKeeping(ctx, peers, jobs.PeriodsOf(cfg), log); err != nil {
		c.Sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	if c.History, err = jobs.StartHistory(c.Election, db, c.Keeping, cfg, log); err != nil {
		c.Keeping.Stop()
		c.Sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	if err = c.openWebhooks(ctx, cfg, log, transport); err != nil {
		c.History.Stop()
		c.Keeping.Stop()
		c.Sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	c.Push = push.Start(db, push.Config{
		PrivateKey: cfg.Push.PrivateKey.Reveal(), Contact: cfg.Push.Contact, PublicURL: cfg.Node.PublicURL, Private: cfg.Push.Private,
		NtfyServer: cfg.Push.NtfyServer, NtfyDaily: cfg.Push.NtfyDaily, Now: now, Log: log, Transport: transport,
	})
	if c.Changes, err = changelog.Open(job.WithClock(ctx, now), db, log); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Close closes the store, once all nodes have ended.
func (c *Parts) Close() error {
	within, cancel := context.WithTimeout(context.Background(), task.ForcedExit/2)
	defer cancel()
	if c.Changes != nil {
		c.Changes.Close()
	}
	c.Push.Close()
	c.Webhooks.Close(within)
	c.History.Stop()
	c.Keeping.Stop()
	c.Sessions.Close()
	return c.Store.Close()
}

// ImportFriends makes all pairs friends, except those that a user has ended, and creates missing users unless they were erased.
func (c *Parts) ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error]) error {
	_, err := c.Store.ImportFriends(ctx, pairs, presence.Millis(c.now().UnixMilli()), func(int) {})
	if err != nil {
		return err
	}
	return c.Changes.Sync(ctx)
}

// SetCards gives people names and colours, and creates those who do not exist, unless they were erased.
func (c *Parts) SetCards(ctx context.Context, people []model.Person) error {
	for i := range people {
		p := &people[i]
		u, _, err := c.Store.Ensure(ending.SkipErased(ctx), p.User, presence.Millis(c.now().UnixMilli()))
		if errors.Is(err, store.ErrErased) {
			continue
		}
		if err == nil {
			_, err = c.Store.SetCard(ctx, u.ID, model.CardChange{Name: &p.Card.Name, Color: &p.Card.Color})
		}
		if err != nil {
			return err
		}
	}
	return c.Changes.Sync(ctx)
}

// openWebhooks starts sending events for all nodes that share the store.
func (c *Parts) openWebhooks(ctx context.Context, cfg *config.Config, log *slog.Logger, transport http.RoundTripper) (err error) {
	c.Residents = audit.NewResidents(cfg.Presence.FixInterval)
	var shared *webhook.Cluster
	if c.Election != nil {
		shared = &webhook.Cluster{Subscriptions: c.Store, Lead: c.Election.Lead, Audit: c.Residents.AuditCluster, Homes: c.Residents, Grace: cfg.Presence.OfflineGrace}
	}
	c.Webhooks, err = webhook.Open(ctx, webhook.Config{
		Endpoints: endpoints(cfg), Return: cfg.Presence.OfflineGrace + cfg.Presence.FixInterval, Now: c.now, Log: log,
		Cluster: shared, Transport: transport,
	}, c.Store, c.Residents)
	return err
}

// Resync implements ports.Webhooks.
func (c *Parts) Resync(ctx context.Context) error {
	if !c.Webhooks.Any() {
		return ports.ErrNotFound
	}
	return account.GatewayError(c.Webhooks.Resync(ctx))
}

func endpoints(c *config.Config) []webhook.Endpoint {
	all := make([]webhook.Endpoint, len(c.Webhooks))
	for i, w := range c.Webhooks {
		all[i] = webhook.Endpoint{URL: w.URL, Events: w.Events, Private: w.Private, Proxy: w.Proxy.Reveal()}
		for _, secret := range w.Secret {
			all[i].Secrets = append(all[i].Secrets, secret.Reveal())
		}
	}
	return all
}

// Command holds the options that the kith command gives a node.
type Command struct {
	Dropped  func() uint64        // lines of the log that nobody took; nil = none
	Dev      bool                 // browser pages of this machine may call
	Personas http.Handler         // lists the people of the demo; nil = there is no demo
	Parts    *Parts               // of several nodes; nil = this one opens its own, and closes them
	Cluster  *membership.Override // how the nodes of one process meet; nil = the cluster.* keys apply
}
