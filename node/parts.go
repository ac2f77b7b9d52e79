package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// part starts one part of a node and returns how to end it.
type part func(ctx context.Context) (end func(context.Context) error, err error)

// parts lists every part after the parts that it needs. Parts end in the opposite
// order. The admin port comes first, so that it answers until everything else has
// ended. The history writer comes after the parts that it does not need, so that it
// ends before them.
func (n *Node) parts(opt Options) []part {
	return []part{
		func(context.Context) (func(context.Context) error, error) {
			return n.bind(&n.admin, n.cfg.Node.Admin, opt)
		},
		func(ctx context.Context) (func(context.Context) error, error) { return n.openCommon(ctx, opt) },
		func(context.Context) (func(context.Context) error, error) { return n.openHub(opt) },
		func(ctx context.Context) (func(context.Context) error, error) { return n.openOthers(ctx, opt) },
		func(ctx context.Context) (func(context.Context) error, error) { return n.openRedis(ctx, opt) },
		n.bounded("the location cache", n.openCache),
		n.bounded("the location feed", n.openFeed),
		n.openWriter,
		n.bounded("the leading devices", n.openLeads),
		n.bounded("the last known positions", n.openLastKnown),
		n.bounded("the actors", n.openHost),
		n.openAccounts,
		n.openChanges,
		n.openRouter,
		n.openTrackers,
		n.openAudit,
		n.openRooms,
		n.openStats,
		n.bounded("the public port", func(context.Context) (func(context.Context) error, error) {
			return n.bind(&n.public, n.cfg.Node.Listen, opt)
		}),
		n.bounded("the registry entry", n.openInstance),
		func(context.Context) (func(context.Context) error, error) { return n.openHandlers(opt) },
	}
}

// endShare: a part that waits for Redis or for clients may use 1/endShare of the time
// that is left. If one of them hangs, the other parts still have time to end.
const endShare = 4

// bounded limits the end of a part to its share of the time that is left. After that
// the next part ends, and what this one holds in Redis expires by itself.
func (n *Node) bounded(what string, open part) part {
	return func(ctx context.Context) (func(context.Context) error, error) {
		end, err := open(ctx)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error {
			within, cancel := share(ctx, endShare)
			defer cancel()
			err := end(within)
			if errors.Is(err, context.DeadlineExceeded) {
				n.log.Warn(what+" did not stop in time; shutdown continues without it", "err", err)
				return nil
			}
			return err
		}, nil
	}
}

func nothing(context.Context) error { return nil }

func (n *Node) bind(l *listener, addr string, opt Options) (func(context.Context) error, error) {
	listen := opt.Listen
	if listen == nil {
		listen = func(addr string) (net.Listener, error) { return net.Listen("tcp", addr) }
	}
	var err error
	if l.Listener, err = listen(addr); err != nil {
		return nil, fmt.Errorf("%w; choose another address with node.listen or node.admin", err)
	}
	return func(ctx context.Context) error { return l.end(ctx) }, nil
}

// end waits for running requests until ctx is over, and then closes their connections.
func (l *listener) end(ctx context.Context) error {
	if l.server == nil { // never served
		return l.Close()
	}
	if l.server.Shutdown(ctx) != nil {
		_ = l.server.Close()
	}
	l.serving.Wait()
	return nil
}

func (n *Node) serve(l *listener) {
	l.serving.Go(func() {
		if err := l.server.Serve(l.Listener); !errors.Is(err, http.ErrServerClosed) {
			n.failed <- fmt.Errorf("listen on %s: %w", l.Addr(), err)
		}
	})
}

func (n *Node) openHub(opt Options) (func(context.Context) error, error) {
	n.metrics.MustRegister(collectors.NewGoCollector(), collectors.NewBuildInfoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "kith_log_dropped_total", Help: "Log lines dropped because the output was blocked.",
		}, func() float64 {
			if opt.Dropped == nil {
				return 0
			}
			return float64(opt.Dropped())
		}))
	c := socket.DefaultSocketConfig()
	c.Node = func() string { return n.Instance().String() }
	c.Origins = n.origins(opt)
	c.MaxFrameBytes, c.FixesPerS = n.cfg.Gateway.MaxFrameBytes, n.cfg.Gateway.FixesPerS
	c.ConnectsPerS, c.IPConnects = n.cfg.Gateway.ConnectsPerS, n.cfg.Gateway.IPConnectsPerS
	c.MaxRadius = n.cfg.Presence.MaxRadiusM
	c.FixInterval, c.StaleAfter = n.cfg.Presence.FixInterval, n.cfg.Presence.StaleAfter
	c.Now = n.now
	var err error
	if c.Proxies, err = edge.ParseProxies(n.cfg.Gateway.TrustedProxies); err != nil {
		return nil, err
	}
	if n.hub, err = socket.NewHub(c, n.metrics, n.log); err != nil {
		return nil, err
	}
	return func(context.Context) error {
		n.hub.Stop()
		return nil
	}, nil
}

func (n *Node) origins(opt Options) edge.Origins {
	return edge.NewOrigins(n.cfg.Gateway.Origins, opt.Dev)
}

func (n *Node) openWriter(context.Context) (func(context.Context) error, error) {
	c := store.DefaultWriterConfig()
	c.Logger = n.log
	n.history = len(n.ends)
	var err error
	if n.writer, err = store.NewWriter(n.store, n.hub, c, n.metrics); err != nil {
		return nil, err
	}
	return n.writer.Close, nil
}

func (n *Node) openHost(ctx context.Context) (func(context.Context) error, error) {
	users := user.Default()
	users.Radius, users.MaxRadius = float32(n.cfg.Presence.RadiusM), float32(n.cfg.Presence.MaxRadiusM)
	users.StaleAfter, users.Grace = n.cfg.Presence.StaleAfter, n.cfg.Presence.OfflineGrace
	users.Far = n.cfg.Presence.Far
	users.Mutual, users.MaxSpeed = n.cfg.Presence.Mutual, n.cfg.Presence.MaxSpeedMPS
	users.JumpHold, users.Cached = n.cfg.Presence.JumpHold, n.clustered()
	users.RoomsShared, users.RoomCheck = n.others != nil, actors.RoomCheck
	if err := users.Validate(); err != nil {
		return nil, fmt.Errorf("presence: %w", err)
	}
	c := host.Default()
	c.Now = n.now
	users.Routed = n.others != nil
	guests := users
	guests.Cached = users.Routed // no friend looks for them, but their sockets need a home
	newUser := func(id uint64, now time.Time) actors.Core {
		return n.newUser(&users, &guests, presence.UserID(id), now)
	}
	if err := n.openStrangers(ctx); err != nil {
		return nil, err
	}
	users.Strangers = n.strangers
	users.Published = n.common.webhooks.Any()
	services := new(host.Services)
	host.HandleCast(services, n.leads.save)
	n.connectFeed(services, &users)
	n.lastKnown.connect(services, &users)
	host.HandleCall(services, n.resumeStays)
	ports := host.Ports{Clients: n.hub, Services: services, Loader: n.loader(), Publisher: n.common.webhooks, Teller: n.hub, Counsel: counsel{n}}
	if n.others != nil {
		ports.Loader = timedLoader{ports.Loader, &n.others.reads}
		ports.Remote = n.others.courier
		host.HandleCall(services, n.homes.Forward)
		host.HandleCast(services, n.homes.Park)
		host.HandleCast(services, n.homes.CountGreetings)
	}
	if n.clustered() {
		ports.Locator, ports.Cacher, ports.Commander, ports.Stander = n.homes, n.homes, n.place, n.place
	}
	var err error
	if n.host, err = host.Open(c, ports, n.kinds(newUser), n.metrics, n.log); err != nil {
		return nil, err
	}
	n.users.Store(n.host)
	if n.clustered() {
		n.liveness = &livenessMetrics{host: n.host, cache: n.cache, now: n.now}
		n.metrics.MustRegister(n.liveness, n.batches.seconds)
	}
	n.metrics.MustRegister(n.common.webhooks.Metrics())
	n.common.residents.come(n.host)
	return func(ctx context.Context) error {
		n.common.residents.leave(n.host)
		n.common.webhooks.Shaken() // users who were here may come back at another node
		n.saveLastKnown(ctx)
		return n.host.Close(ctx)
	}, nil
}

// newUser returns the Core of a user or guest whose actor starts now. In a cluster,
// actors.Claimed then replaces its session number.
func (n *Node) newUser(users, guests *user.Config, id presence.UserID, now time.Time) actors.Core {
	if id.Guest() {
		users = guests
	}
	switch {
	case n.others == nil:
		return user.New(users, id, n.common.sessions.Next(now))
	case n.homes.Departed(id):
		return user.Departed{User: id}
	}
	return user.New(users, id, presence.Session(now.UnixMicro()))
}

func (n *Node) openAccounts(context.Context) (func(context.Context) error, error) {
	names := n.common.names
	n.accounts = &account.Accounts{
		Store: n.store, Names: names, AutoCreate: n.cfg.Auth.AutoCreate, Mutual: n.cfg.Presence.Mutual, Grace: n.cfg.Presence.OfflineGrace,
		Tell: n.host.Send, TellRooms: func(m actors.Message) { n.host.Send(actors.AllRooms, m) }, Committed: n.committed, Now: n.now,
		InspectAll: n.views().inspectAll, InspectUsers: n.views().inspectUsers,
		Inspect: func(ctx context.Context, id presence.UserID, closely bool) (user.Snapshot, bool, error) {
			return n.views().inspect(ctx, id, actors.Inspect{Closely: closely})
		},
	}
	var err error
	if n.auth, err = newAuth(&n.cfg, n.log); err != nil {
		return nil, err
	}
	n.auth = n.auth.WithStoredUsers(n.userStored)
	ctx, stop := context.WithCancel(context.Background())
	var keeper sync.WaitGroup
	keeper.Go(func() { n.accounts.Keep(ctx, n.log) })
	return func(ctx context.Context) error {
		stop()
		keeper.Wait()
		if n.killed.Load() {
			return nil
		}
		return n.accounts.Flush(ctx)
	}, nil
}

// leave has the user's last report written while the actor still knows it: within the
// grace that follows a connection, or before who reports over HTTP is offline.
func (n *Node) leave(user presence.UserID, http bool) {
	if user.Guest() {
		return // nobody asks when
	}
	wait := n.cfg.Presence.OfflineGrace / 4
	if http {
		wait = n.cfg.Presence.StaleAfter
	}
	n.accounts.Leaves(user, wait)
}
