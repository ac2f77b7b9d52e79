package doctor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/redisbridge"
)

// Candidate is a starting node that is about to migrate its database.
type Candidate struct {
	Config      *config.Config
	Cluster     *membership.Override // nil = the cluster.* keys apply
	OwnListener bool                 // the program supplies the public listener
	Now         func() time.Time
	Log         *slog.Logger
}

// redisLooks is how long Check waits for Redis servers. A node starts without those that are silent.
const redisLooks = 3 * time.Second

// Check returns the error with which the node would be refused later in its start. It only reads,
// so that such a node leaves the database to the release that is running.
func (c Candidate) Check(ctx context.Context) error {
	if err := c.check(ctx); err != nil {
		return fmt.Errorf("the database was not migrated: %w", err)
	}
	return nil
}

func (c Candidate) clustered() bool { return c.Cluster != nil || c.Config.Cluster.Enabled() }

func (c Candidate) check(ctx context.Context) error {
	cfg := c.Config
	if !c.OwnListener {
		if err := tryListen(ctx, cfg.Node.Listen, "node.listen"); err != nil {
			return err
		}
	}
	if cfg.Node.HTTPS.Enabled() {
		if err := tryListen(ctx, cfg.Node.HTTPS.Listen, "node.https.listen"); err != nil {
			return err
		}
	}
	facts, err := c.awaitDatabase(ctx)
	if err != nil || cfg.Redis.URL == "" {
		return err
	}
	AwaitAddresses(ctx, cfg)
	within, cancel := context.WithTimeout(ctx, redisLooks)
	defer cancel()
	if err := Fit(within, cfg, nil, slog.New(slog.DiscardHandler)); err != nil { // the node logs the warnings later
		return err
	}
	within, cancel = context.WithTimeout(ctx, redisLooks)
	defer cancel()
	bridge, err := redisbridge.Open(within, redisbridge.Options{URL: cfg.Redis.URL, Stage: cfg.Redis.Stage, Liveness: registry.Config(cfg.Liveness)})
	if err != nil {
		return fmt.Errorf("redis.url: %w", err)
	}
	defer bridge.Close()
	place := liveness.NewPlace(bridge, liveness.NoGossip{}, registry.Config(cfg.Liveness), c.Now, c.Log)
	if !c.clustered() {
		return place.Exclusive(within, cfg.Node.Name, cfg.Redis.Stage, func(error) {}, prometheus.NewRegistry())
	}
	links, err := membership.ClusterConfig(ctx, cfg, c.Cluster)
	if err != nil {
		return err
	}
	if err := errors.Join(tryListen(ctx, links.Link, "cluster.link"), tryListen(ctx, links.Gossip, "cluster.gossip")); err != nil {
		return err
	}
	return membership.CheckPeers(ctx, cfg, &links, place, facts.ID, facts.Leases[membership.ContactLease], membership.Ports{Now: c.Now, Log: c.Log})
}

// awaitDatabase fails if another deployment uses the database. SQLite is locked by its file.
func (c Candidate) awaitDatabase(ctx context.Context) (facts postgres.Facts, err error) {
	if !c.Config.Store.Postgres() {
		return facts, nil
	}
	var ours string
	if c.clustered() {
		ours = membership.ClusterHolder(c.Config.Redis.Stage)
	}
	err = membership.AwaitVacancy(ctx, ours, func() (_ string, err error) {
		facts, err = postgres.Inspect(ctx, c.Config.Store.URL)
		return facts.Leases[membership.DatabaseLease], err
	})
	return facts, err
}

func tryListen(ctx context.Context, address, key string) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("%w; choose another address with %s", err, key)
	}
	return l.Close()
}
