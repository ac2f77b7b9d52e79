package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/room"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/builtin"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/node/app"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/internal/node/kinds"
	"github.com/kith-nearby/kith/internal/node/loader"
	"github.com/kith-nearby/kith/presence"
)

// hostSetup is what the host of the actors is opened with. It starts as that of a node
// without Redis, and mode.wireHost extends it.
type hostSetup struct {
	users  user.Config
	rooms  room.Config
	ports  host.Ports
	server builtin.Ports
	// newUser returns the Core of a user or guest whose actor starts now.
	newUser func(c *user.Config, id presence.UserID, now time.Time) actors.Core
	cells   port.Placer // nil = all cells run on this node
	kinds   []host.Spec // besides those of users, rooms and strangers
}

func (n *Node) newHostSetup() *hostSetup {
	users := user.Default()
	users.Radius, users.MaxRadius = float32(n.cfg.Presence.RadiusM), float32(n.cfg.Presence.MaxRadiusM)
	users.StaleAfter, users.Grace = n.cfg.Presence.StaleAfter, n.cfg.Presence.OfflineGrace
	users.Mutual, users.MaxSpeed = n.cfg.Presence.Mutual, n.cfg.Presence.MaxSpeedMPS
	users.Far, users.JumpHold, users.RoomCheck = n.cfg.Presence.Far, n.cfg.Presence.JumpHold, protocol.RoomCheck
	users.Dwell, users.ResumeAt, users.Crowded = n.cfg.Presence.Dwell, n.now().Add(alerts.ResendTime), socket.CrowdOf(n.hub)
	rooms := room.Default()
	rooms.Silence, rooms.PerS = n.roomSilence(), n.cfg.Gateway.FixesPerS
	rooms.Absence = 2 * n.cfg.Presence.OfflineGrace // all clients of a dead node reconnect at once
	services, counsel := new(host.Services), loader.Counsel{Store: n.store, Now: n.now, Flush: n.lastKnown.Rooms.Flush, Sync: n.common.Changes.Sync}
	host.HandleCast(services, func(l *model.Lead) { n.leads.Add(l) })
	host.HandleCall(services, counsel.ResumeStays)
	return &hostSetup{
		users: users, rooms: rooms,
		ports:  host.Ports{Services: services},
		server: builtin.Ports{Clients: n.hub, Loader: n.loader(), Publisher: n.common.Webhooks, Teller: n.hub, Counsel: counsel},
		newUser: func(c *user.Config, id presence.UserID, now time.Time) actors.Core {
			return user.New(c, id, n.common.Sessions.Next(now))
		},
	}
}

func (n *Node) openHost(context.Context) (_ closer, err error) {
	s := n.newHostSetup()
	if n.mode.wireHost(s); !s.users.Cached {
		s.server.Loader = loader.Local{Loader: n.loader()}
	}
	s.server.Loader = holds.Loader{Loader: s.server.Loader, Table: &n.holds}
	if err := s.users.Validate(); err != nil {
		return nil, fmt.Errorf("presence: %w", err)
	}
	guests := s.users
	guests.Cached = s.users.Routed // no friend looks for them, but their sockets need a home
	newUser := func(id uint64, now time.Time) actors.Core {
		if presence.UserID(id).Guest() {
			return s.newUser(&guests, presence.UserID(id), now)
		}
		return s.newUser(&s.users, presence.UserID(id), now)
	}
	n.listings.Connect(s.ports.Services)
	s.users.Strangers, s.users.Published = n.strangers, n.common.Webhooks.Any()
	n.connectFeed(s.ports.Services, &s.users)
	n.lastKnown.Connect(s.ports.Services, &s.users)
	n.alerts.Connect(s.ports.Services, &s.users, s.server.Loader)
	n.app.Rooms.Connect(s.ports.Services, n.store, func() *host.Host { return n.users.Load().Host }, n.now, n.log)
	n.app.Rooms.Observe(n.cfg.Node.Name, n.metrics)
	app.ConnectDurable(s.ports.Services, n.durable)
	s.rooms.Kinds = &n.app.Rooms
	s.users.Notifies = true // an ntfy topic needs no configuration
	if err := app.AddServices(s.ports.Services, n.opt.Services); err != nil {
		return nil, err
	}
	c := host.Default()
	c.Now = n.now
	specs := []host.Spec{kinds.Users(newUser, n.cfg.Presence.OfflineGrace), kinds.Rooms(&s.rooms)}
	specs = slices.Concat(specs, kinds.Strangers(n.strangers, s.cells), s.kinds, n.app.Specs())
	if n.host, err = hosting.Open(c, s.ports, s.server, specs, n.metrics, n.log); err != nil {
		return nil, err
	}
	n.users.Store(n.host)
	n.metrics.MustRegister(n.common.Webhooks.Metrics())
	n.common.Residents.Come(n.host)
	return func(ctx context.Context) error {
		n.common.Residents.Leave(n.host)
		n.common.Webhooks.Shaken() // users who were here may come back at another node
		if n.killed.Load() {
			n.host.CancelCalls()
		} else {
			n.lastKnown.Collect(ctx, n.host)
		}
		defer n.app.Rooms.AwaitLookups()
		return n.host.Close(ctx)
	}, nil
}
