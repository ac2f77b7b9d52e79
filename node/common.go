package node

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/internal/changelog"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/webhook"
)

// Common is what several nodes of one process have in common: the store, its retention,
// its change log, the names in it, the numbers of sessions, and webhooks. It is open before them and after them.
type Common struct {
	store         database
	election      *election // nil = no other process shares the store
	stopRetention func()
	sessions      *account.Sessions
	names         *account.Names
	changes       *changelog.Follower
	webhooks      *webhook.Webhooks
	residents     *residents
	now           func() time.Time
}

// OpenCommon opens the store of a configuration. now may be nil.
func OpenCommon(ctx context.Context, cfg *config.Config, log *slog.Logger, now func() time.Time) (*Common, error) {
	if now == nil {
		now = time.Now
	}
	db, err := awaitStore(ctx, cfg, log)
	if err != nil {
		return nil, err
	}
	c := &Common{store: db, names: account.NewNames(db), now: now}
	if c.sessions, err = account.OpenSessions(ctx, db, now, log); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if cfg.Store.Postgres() {
		c.election = newElection(db, cfg, log)
	}
	if err = c.startRetention(cfg, log); err != nil {
		c.sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	if err = c.openWebhooks(ctx, cfg, log); err != nil {
		c.stopRetention()
		c.sessions.Close()
		return nil, errors.Join(err, db.Close())
	}
	if c.changes, err = changelog.Open(ctx, db.(store.ChangeLog), log); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// startRetention prunes old history on the leader.
func (c *Common) startRetention(cfg *config.Config, log *slog.Logger) error {
	keep := store.DefaultRetentionConfig()
	keep.Age, keep.Logger = cfg.Store.Retention, log
	c.stopRetention = func() {}
	if err := keep.Validate(); err != nil || keep.Age == 0 {
		return err
	}
	c.stopRetention = c.lead("retention", func(ctx context.Context) {
		r, _ := store.StartRetention(c.store, keep) // validated above
		<-ctx.Done()
		r.Close()
	})
	return nil
}

// Close closes the store, once all nodes have ended.
func (c *Common) Close() error {
	within, cancel := context.WithTimeout(context.Background(), ForcedExit/2)
	defer cancel()
	if c.changes != nil {
		c.changes.Close()
	}
	c.webhooks.Close(within)
	c.stopRetention()
	c.sessions.Close()
	return c.store.Close()
}

// ImportFriends makes all pairs friends, and creates the users that do not exist.
func (c *Common) ImportFriends(ctx context.Context, pairs iter.Seq2[store.Pair, error]) error {
	_, err := c.store.ImportFriends(ctx, pairs, presence.Millis(c.now().UnixMilli()), func(int) {})
	if err != nil {
		return err
	}
	return c.changes.Sync(ctx)
}

// SetCards gives people names and colours, and creates those who do not exist.
func (c *Common) SetCards(ctx context.Context, people []presence.Person) error {
	for i := range people {
		p := &people[i]
		u, _, err := c.store.Ensure(ctx, p.User, presence.Millis(c.now().UnixMilli()))
		if err == nil {
			_, err = c.store.SetCard(ctx, u.ID, presence.CardChange{Name: &p.Card.Name, Color: &p.Card.Color})
		}
		if err != nil {
			return err
		}
	}
	return c.changes.Sync(ctx)
}

// openCommon takes what the nodes have in common, or opens it for this node alone.
func (n *Node) openCommon(ctx context.Context, opt Options) (func(context.Context) error, error) {
	var err error
	n.common = opt.Common
	if n.common == nil {
		if n.common, err = OpenCommon(ctx, &n.cfg, n.log, n.now); err != nil {
			return nil, err
		}
	}
	n.store = n.common.store
	n.ready = &readiness{ping: n.store.Ping}
	n.metrics.MustRegister(n.ready.gauge())
	return func(context.Context) error {
		n.ready.set(draining)
		n.ready.wait()
		if opt.Common != nil {
			return nil
		}
		if e := n.common.election; e != nil {
			e.killed.Store(n.killed.Load())
		}
		return n.common.Close()
	}, nil
}
