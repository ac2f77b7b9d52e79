package node

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/audit"
	"github.com/kith-nearby/kith/internal/node/changes"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/node/live"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/node/trackers"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// clusterMode is a node of a cluster.
type clusterMode struct {
	redisMode
	others   *membership.Others
	router   *routing.Router
	overview status.ClusterOverview
}

func (m *clusterMode) connect() []part {
	return []part{
		func(ctx context.Context) (closer, error) {
			return m.n.reserve(ctx, membership.ClusterReservation(m.n.store, m.n.cfg.Redis.Stage, m.n.log), nothing)
		},
		m.openOthers,
		func(ctx context.Context) (closer, error) { return m.openRedis(m.others.Members, m.join)(ctx) },
		func(ctx context.Context) (closer, error) {
			stop, err := m.others.Admit(ctx, m.n.fail)
			return stopping(stop), err
		},
		m.n.bounded("the location cache", m.openCache),
	}
}

// readTick lets the fixes of one tick share a wake-up, and a batch for each other node.
func (m *clusterMode) readTick() time.Duration { return m.n.cfg.Cluster.Tick }

// openOthers starts gossip, links and the courier of actors' messages.
func (m *clusterMode) openOthers(ctx context.Context) (_ closer, err error) {
	n, way := m.n, m.n.app.Courier()
	way.Now, way.Log, way.Wait = n.now, n.log, min(way.Wait, m.readTick())
	m.others, err = membership.Open(ctx, &n.cfg, n.opt.Command.Cluster, way, membership.Ports{
		Store: n.store, Users: n.users.Load, Ready: m.ready, Problem: n.ready.Problem, Changed: n.app.Follow, Now: n.now, Log: n.log, Metrics: n.metrics,
		Crowded: socket.CrowdOf(n.hub).Until, Lag: n.common.Changes.Lag, Network: n.opt.Machine.Net(), Kinds: n.app.Kinds(),
	})
	return func(ctx context.Context) error {
		if !n.killed.Load() {
			m.others.Leave(ctx)
		}
		return nil
	}, err
}

func (m *clusterMode) ready() bool { return m.n.ready.NotReady() == "" }

// join prepares the node's place in the registry.
func (m *clusterMode) join(context.Context) error {
	m.others.Use(m.place, func() net.Addr { return m.n.public.Addr() })
	m.place.Changed = m.stands
	m.n.ready.Joining, m.n.ready.WhyJoining = m.others.Starting, m.others.WhyStarting
	return nil
}

func (m *clusterMode) wireHost(s *hostSetup) {
	m.wireRegistry(s, func(c *registry.Config) *ledger.State { return ledger.NewShared(c, m.others.NodeOf) })
	s.users.RoomsShared, s.users.Routed, s.rooms.Shared = true, true, true
	s.cells, s.server.Loader, s.ports.Remote = &m.others.Cells, m.others.Timed(s.server.Loader), m.others.Courier
	m.n.listings.Members = m.others
	s.server.Fencer = routing.Fencer{Fence: m.n.fence, Store: m.n.store}
	host.HandleCall(s.ports.Services, m.homes.Forward)
	host.HandleCast(s.ports.Services, m.homes.Park)
	host.HandleCast(s.ports.Services, m.homes.CountGreetings)
	s.newUser = func(c *user.Config, id presence.UserID, now time.Time) actors.Core {
		if m.homes.Departed(id) {
			return user.Departed{User: id}
		}
		return user.New(c, id, model.Session(now.UnixMicro())) // protocol.Claimed replaces its session number
	}
}

func (m *clusterMode) wireServices(o status.Overview) status.Reporter {
	n, router := m.n, func() *routing.Router { return m.router }
	n.views.Join(m.others, router)
	n.stored.Join(m.others.Peers)
	n.holds.Join(m.others.Peers)
	n.app.Rooms.Join(m.others.Peers, m.others.Members.View)
	n.trackers.Join(trackers.Cluster{Others: m.others, Views: n.views, Router: router})
	m.homes.PhoneMoved = n.trackers.Moved
	n.app.Rooms.Owner = m.others.RoomOwner
	n.changes.Others = changes.Cluster{Others: m.others, Cache: m.cache, Router: router}
	n.auditor = &audit.Member{Host: n.host, Others: m.others, Webhooks: n.common.Webhooks, Residents: n.common.Residents, Grace: n.cfg.Presence.OfflineGrace}
	m.overview = status.ClusterOverview{RedisOverview: m.observe(o), Others: m.others}
	return m.overview
}

// openRouter makes the node of a cluster find and move users' homes.
func (m *clusterMode) openRouter(context.Context) (closer, error) {
	n := m.n
	m.others.Changes.Store(routing.NewChanges(n.common.Changes.Applied))
	n.changes.Serve(m.others.Peers)
	n.views.Serve(m.others.Peers)
	n.tokens.Join(m.others.Peers, m.others.Members.View)
	m.router = routing.Open(routing.Config{
		Name: n.cfg.Node.Name, Grace: n.cfg.Presence.OfflineGrace, Rebalance: n.cfg.Cluster.Rebalance, DrainWithin: n.cfg.Node.DrainWithin,
		MovesPerS: n.cfg.Cluster.MovesPerS, Now: n.now, Log: n.log,
	}, routing.Ports{
		Host: n.host, Store: membership.Sessions{Store: n.store, Others: m.others}, Cache: m.cache, Directory: m.homes, Changes: m.others.Changes.Load(), Peers: m.others.Peers,
		Members: m.others, Sockets: n.hub, Ready: m.ready, Here: n.views.Here, Elsewhere: n.views.Elsewhere,
		Alerts: n.alerts.Recorder, Health: n.ready, Crowd: socket.CrowdOf(n.hub), Busy: func() bool { return socket.LoginsQueued(n.hub) },
		Cap: socket.CapOf(n.hub), Screen: n.holds.ScreenForwarded,
	}, n.metrics)
	n.histories.Join(m.others.Peers, database.Cluster{View: m.others.View, Route: m.router.Route})
	n.alerts.Join(m.router)
	n.router, n.ready.SteppedDown, n.ready.Unfit = m.router, m.router.SteppedDown, m.router.RefusesLogins
	p := n.opt.probe
	p.Others, p.Router, p.Homes, p.Cache, p.Place = m.others, m.router, m.homes, m.cache, m.place
	stopPrompts := n.prompter.Start(m.others.Peers, n.common.Changes)
	return stopping(func() {
		m.router.Close()
		stopPrompts()
	}), nil
}

func (m *clusterMode) roomJob(context.Context) (func(context.Context), error) {
	return func(ctx context.Context) {
		n := m.n
		sweep := &jobs.RoomSweep{Store: n.store, Place: m.place, Now: n.now, Log: n.log}
		var sweeping sync.WaitGroup
		sweeping.Go(func() { sweep.Run(ctx, 2*n.roomSilence()) })
		n.rooms.Keep(ctx, 0, n.log)
		sweeping.Wait()
	}, nil
}

func (m *clusterMode) openInstance(ctx context.Context) (closer, error) {
	m.overview.Serve()
	end, err := m.redisMode.openInstance(ctx)
	if err != nil {
		return nil, err
	}
	if err := m.others.CheckKinds(ctx); err != nil {
		return nil, errors.Join(err, end(ctx))
	}
	stop := m.others.Meet(ctx)
	return func(ctx context.Context) error {
		stop()
		return end(ctx)
	}, nil
}

func (m *clusterMode) stands(before, now *registry.Standing) {
	m.tellActors(before, now)
	if exits := now.Exit && !before.Exit; !exits && now.Phase == registry.Fenced && m.others.Isolated() {
		// The others took this instance for dead, and its rooms belong to other nodes.
		// The users have to connect again, to any node. If gossip still shows other
		// nodes, or never did, Redis has only lost the registration. Then the users stay, and their
		// cache entries are written again.
		m.n.host.Everyone(0, &protocol.Fenced{})
	}
	if now.Lost || now.Phase == registry.Fenced { // the cache may notice the loss only later
		m.homes.Doubt()
	}
	m.others.Stands(now, m.n.PublicURL())
	m.tellCache(before, now)
}

func (m *clusterMode) forward(public, admin http.Handler) {
	m.others.Peers.Mux.Handle(socket.TraceRoute, edge.Forwarded(admin))
	m.others.ServeClients(edge.Forwarded(public))
}

func (m *clusterMode) moveUsers(ctx context.Context) bool {
	if !m.router.BeginDrain() {
		return false
	}
	m.router.Drain(ctx, live.DrainReason)
	return true
}

func (m *clusterMode) cut(over context.Context, cuts *sync.WaitGroup) {
	cuts.Go(m.others.Kill)
	m.redisMode.cut(over, cuts)
}
