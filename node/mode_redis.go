package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/redisbridge"
)

// redisMode is a single node that uses Redis, for the registry and the location cache.
type redisMode struct {
	singleMode
	bridge  *redisbridge.Bridge
	place   *liveness.Place
	homes   *routing.Directory
	cache   *redisbridge.Cache
	batches liveness.CacheSeconds
}

func (m *redisMode) connect() []part {
	return []part{m.reserveDatabase, m.openRedis(liveness.NoGossip{}, m.standAlone), m.n.bounded("the location cache", m.openCache)}
}

// openRedis connects to Redis, and calls enter with the new place. The node starts although
// Redis does not answer. It does not start on a Redis that may throw data away.
func (m *redisMode) openRedis(gossip liveness.Observations, enter func(context.Context) error) part {
	return func(ctx context.Context) (_ closer, err error) {
		n := m.n
		doctor.AwaitAddresses(ctx, &n.cfg)
		within, cancel := context.WithTimeout(ctx, liveness.StartLooks)
		defer cancel()
		fit := make(chan error, 1)
		go func() { fit <- doctor.Fit(within, &n.cfg, n.opt.Machine.Net(), n.log) }()
		m.bridge, err = redisbridge.Open(within, redisbridge.Options{
			URL: n.cfg.Redis.URL, Stage: n.cfg.Redis.Stage, Liveness: registry.Config(n.cfg.Liveness), Logger: n.log, Network: n.opt.Machine.Net(),
		})
		if err != nil {
			return nil, cmp.Or(<-fit, fmt.Errorf("redis.url: %w", err)) // it found the same
		}
		m.place = liveness.NewPlace(m.bridge, gossip, registry.Config(n.cfg.Liveness), n.now, n.log)
		if n.opt.Machine != nil {
			m.place.ProbeWith(n.opt.Machine.Transport())
		}
		err = enter(within)
		if err := errors.Join(<-fit, err); err != nil {
			return nil, errors.Join(err, m.bridge.Close())
		}
		return func(context.Context) error { return m.bridge.Close() }, nil
	}
}

// standAlone prepares the node's place in the registry. Without gossip, nodes cannot
// see each other, so the node refuses to start beside another.
func (m *redisMode) standAlone(ctx context.Context) error {
	n := m.n
	m.place.Address = func(ctx context.Context) string { return membership.DirectURL(ctx, &n.cfg, n.public.Addr()) }
	m.place.Changed, n.ready.Fenced = m.stands, m.place.Paused
	return m.place.Exclusive(ctx, n.cfg.Node.Name, n.cfg.Redis.Stage, n.fail, n.metrics)
}

// openCache opens the location cache.
func (m *redisMode) openCache(context.Context) (closer, error) {
	n, o := m.n, redisbridge.DefaultCacheOptions()
	o.Shards, o.Stage, o.Node, o.Logger = n.cfg.Redis.CacheURLs, n.cfg.Redis.Stage, n.Instance(), n.log
	if len(o.Shards) == 0 {
		o.Shards = []string{n.cfg.Redis.URL}
	}
	o.TTL = max(n.cfg.Presence.StaleAfter, time.Second)
	m.batches = liveness.NewCacheSeconds()
	o.RoundTrip, o.Now, o.Network = m.batches.Observe, n.now, n.opt.Machine.Net()
	m.homes = &routing.Directory{
		Alive: m.place.Alive, Raise: n.common.Sessions.Raise, Now: n.now, Log: n.log,
		RenewEvery: max(min(n.cfg.Presence.FixInterval, n.cfg.Presence.StaleAfter/4), 100*time.Millisecond),
		Users: func() routing.Users {
			if h := n.users.Load(); h != nil {
				return h
			}
			return nil
		},
	}
	cache, err := redisbridge.OpenCache(o, m.homes)
	if err != nil {
		return nil, fmt.Errorf("redis.cache_urls: %w", err)
	}
	m.homes.Entries, m.cache = cache, cache
	return func(ctx context.Context) error {
		defer m.homes.Close()
		return cache.Close(ctx)
	}, nil
}

func (m *redisMode) wireHistory(to store.Appender) store.Appender {
	return database.CacheFirst{Flush: m.cache.Flush, History: to}
}

func (m *redisMode) wireHost(s *hostSetup) { m.wireRegistry(s, ledger.New) }

func (m *redisMode) wireRegistry(s *hostSetup, newLedger func(*registry.Config) *ledger.State) {
	s.users.Cached, s.rooms.Listed = true, true
	s.server.Locator, s.server.Cacher, s.server.Commander, s.server.Stander = m.homes, m.homes, m.place, m.place
	s.kinds = append(s.kinds, m.place.Kinds(m.n.cfg.Node.Name, registry.Config(m.n.cfg.Liveness), newLedger, m.n.fail)...)
}

func (m *redisMode) wireServices(o status.Overview) status.Reporter { return m.observe(o) }

// observe registers the metrics of liveness, and adds them to the overview.
func (m *redisMode) observe(o status.Overview) status.RedisOverview {
	metrics := &liveness.Metrics{Host: m.n.host, Cache: m.cache, Now: m.n.now}
	m.n.metrics.MustRegister(metrics, m.batches)
	return status.RedisOverview{Overview: o, Liveness: metrics}
}

// openInstance registers the node and starts its reaper.
func (m *redisMode) openInstance(ctx context.Context) (closer, error) {
	m.place.Begin(ctx, m.n.host)
	return m.n.flushing(func() {}, func(ctx context.Context) error { return m.place.Retire(ctx, m.n.host) }), nil
}

func (m *redisMode) cut(over context.Context, cuts *sync.WaitGroup) {
	cuts.Go(func() { _ = m.bridge.Close() })
	cuts.Go(func() { _ = m.cache.Close(over) })
}

// stands handles each change of the instance's standing.
func (m *redisMode) stands(before, now *registry.Standing) {
	m.tellActors(before, now)
	m.tellCache(before, now)
}

func (m *redisMode) tellActors(before, now *registry.Standing) {
	m.n.host.Send(protocol.Ledger, &protocol.Stood{Standing: *now})
	if before.Draining && !now.Draining { // the instance's actor has restarted
		m.n.host.Send(protocol.Self, &protocol.Drain{})
	}
	if now.Exit && !before.Exit {
		m.n.fail(liveness.ExitReason(now))
	}
}

func (m *redisMode) tellCache(before, now *registry.Standing) {
	if now.Phase != registry.Serving {
		return
	}
	if now.Life != before.Life {
		m.n.self.Store(&now.Instance)
		m.cache.SetNode(now.Instance)
	}
	if (now.Lost || now.Life != before.Life) && m.n.host.Users() > 0 {
		m.homes.Rewrite()
	}
}
