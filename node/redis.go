package node

import (
	"cmp"
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/routing"
	"github.com/kith-nearby/kith/redisbridge"
	"github.com/kith-nearby/kith/registry"
)

// clustered reports whether the node uses Redis, for the registry and the location
// cache. Without Redis it is in memory-only mode, and this file does nothing.
func (n *Node) clustered() bool { return n.cfg.Redis.URL != "" }

// startLooks is how long a starting node looks at its Redis servers and at other
// nodes, in all. After that it starts with what it knows.
const startLooks = 3 * time.Second

// openRedis connects to Redis. The node starts although Redis does not answer. It does
// not start on a Redis that may throw data away.
func (n *Node) openRedis(ctx context.Context, opt Options) (func(context.Context) error, error) {
	if !n.clustered() {
		return nothing, nil
	}
	within, cancel := context.WithTimeout(ctx, startLooks)
	defer cancel()
	fit := make(chan error, 1)
	go func() { fit <- n.fit(within) }()
	bridge, err := redisbridge.Open(within, redisbridge.Options{
		URL: n.cfg.Redis.URL, Stage: n.cfg.Redis.Stage, Liveness: n.cfg.Liveness.Durations(), Logger: n.log,
	})
	if err != nil {
		return nil, cmp.Or(<-fit, fmt.Errorf("redis.url: %w", err)) // it found the same
	}
	n.bridge = bridge
	err = n.openRegistry(within, bridge)
	if err := errors.Join(<-fit, err); err != nil {
		return nil, errors.Join(err, bridge.Close())
	}
	stop, err := n.admit(ctx)
	if err != nil {
		return nil, errors.Join(err, bridge.Close())
	}
	return func(context.Context) error {
		stop()
		return bridge.Close()
	}, nil
}

// openRegistry prepares the node's place in the registry. Without gossip, nodes cannot
// see each other, so the node refuses to start beside another.
func (n *Node) openRegistry(ctx context.Context, redis redisDoer) error {
	gossip := observations(noGossip{})
	if n.others != nil {
		gossip = n.others.members
	}
	n.place = newPlace(redis, gossip, n.cfg.Liveness.Durations(), n.now, n.log)
	n.place.address = n.directURL
	if n.others != nil {
		n.place.ways = registry.Addresses{Gossip: n.others.members.Address(), Link: n.others.links.Address()}
		n.place.listed, n.place.answers = n.others.members.Know, n.others.answers
		n.ready.joining = func() bool { return n.place.standing.Load().Epoch == 0 }
		return nil
	}
	n.ready.fenced = n.place.paused
	c := newCompany(n.cfg.Node.Name, n.cfg.Redis.Stage, n.log)
	c.standing, c.fail = n.place.standing.Load, n.fail
	n.place.company = c
	n.metrics.MustRegister(c.gauge())
	return n.place.alone(ctx, c)
}

// fit checks all Redis servers, as kith doctor does. Fatal findings are its error.
// Others are logged as warnings.
func (n *Node) fit(ctx context.Context) error {
	entries := Servers(&n.cfg)
	var faults []error
	for i, found := range LookAtServers(ctx, &n.cfg, entries) {
		for _, f := range found {
			switch f.Level {
			case Fatal:
				faults = append(faults, fmt.Errorf("%v: %v", &entries[i], f))
			case Faulty, Unwise:
				n.log.Warn(fmt.Sprintf("%v: %s", &entries[i], f.What), "do", f.Do)
			}
		}
	}
	return errors.Join(faults...)
}

// openCache opens the location cache.
func (n *Node) openCache(context.Context) (func(context.Context) error, error) {
	if !n.clustered() {
		return nothing, nil
	}
	o := redisbridge.DefaultCacheOptions()
	o.Shards, o.Stage, o.Node, o.Logger = n.cfg.Redis.CacheURLs, n.cfg.Redis.Stage, n.Instance(), n.log
	if len(o.Shards) == 0 {
		o.Shards = []string{n.cfg.Redis.URL}
	}
	o.TTL = max(n.cfg.Presence.StaleAfter, time.Second)
	n.batches = newCacheSeconds()
	o.RoundTrip, o.Now = n.batches.observe, n.now
	n.homes = &routing.Directory{
		Alive: n.place.alive, Raise: n.common.sessions.Raise, Now: n.now, Log: n.log,
		RenewEvery: max(min(n.cfg.Presence.FixInterval, n.cfg.Presence.StaleAfter/4), 100*time.Millisecond),
		Users: func() routing.Users {
			if h := n.users.Load(); h != nil {
				return h
			}
			return nil
		},
	}
	cache, err := redisbridge.OpenCache(o, n.homes)
	if err != nil {
		return nil, fmt.Errorf("redis.cache_urls: %w", err)
	}
	n.homes.Entries, n.cache = cache, cache
	return func(ctx context.Context) error {
		defer n.homes.Close()
		return cache.Close(ctx)
	}, nil
}

// openInstance registers the node and starts its reaper.
func (n *Node) openInstance(ctx context.Context) (func(context.Context) error, error) {
	if !n.clustered() {
		return nothing, nil
	}
	if n.others != nil {
		n.serveStatus()
	}
	n.place.changed = n.stands
	n.place.begin(ctx, n.host)
	if n.others != nil && !n.place.paused() {
		n.others.meet(ctx)
	}
	return func(ctx context.Context) error {
		if n.killed.Load() {
			return nil
		}
		return n.place.retire(ctx, n.host)
	}, nil
}

// stands handles each change of the instance's standing.
func (n *Node) stands(before, now *registry.Standing) {
	n.host.Send(actors.Ledger, &actors.Stood{Standing: *now})
	if before.Draining && !now.Draining { // the instance's actor has restarted
		n.host.Send(actors.Self, &actors.Drain{})
	}
	switch {
	case now.Exit && !before.Exit:
		n.fail(exitReason(now))
	case now.Phase == registry.Fenced && n.others != nil && n.others.isolated():
		// The others took this instance for dead, and its rooms belong to other nodes.
		// The users have to connect again, to any node. If gossip still shows other
		// nodes, or never did, Redis has only lost the registration. Then the users stay, and their
		// cache entries are written again.
		n.host.Everyone(0, &actors.Fenced{})
	}
	if n.others != nil {
		if now.Lost || now.Phase == registry.Fenced { // the cache may notice the loss only later
			n.homes.Doubt()
		}
		n.others.stands(now, n.PublicURL())
	}
	if now.Phase != registry.Serving {
		return
	}
	if now.Life != before.Life {
		n.self.Store(&now.Instance)
		n.cache.SetNode(now.Instance)
	}
	if (now.Lost || now.Life != before.Life) && n.host.Users() > 0 {
		n.homes.Rewrite()
	}
}

func exitReason(s *registry.Standing) error {
	if s.Phase == registry.Fenced {
		return errors.New("another process has registered under node.name; give each node a unique name")
	}
	return errors.New("this node has been unable to reach redis for minutes while other nodes can; exiting so that users reconnect elsewhere")
}

// fail ends the node, as a drain does. Only the first reason counts.
func (n *Node) fail(why error) {
	select {
	case n.failed <- why:
	default:
	}
}

// chance returns an unpredictable random source, for boot ids and tokens.
func chance() *rand.Rand {
	var seed [32]byte
	_, _ = crand.Read(seed[:]) // never fails
	return rand.New(rand.NewChaCha8(seed))
}
