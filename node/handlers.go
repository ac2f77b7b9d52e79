package node

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/account"
	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/web"
)

// openHandlers makes the HTTP handlers of both ports.
func (n *Node) openHandlers(opt Options) (func(context.Context) error, error) {
	actorsOf := live{n.host, n.record, n.leave, n.trackers.note}
	needs := socket.SocketPorts{Keys: n.keys, Far: n.farPort(), Live: actorsOf, Accounts: n.accounts, Readiness: n.ready, Strangers: n.strangersPort(), Router: n.routerPort()}
	if n.rooms != nil {
		needs.Rooms = n.rooms
	}
	sockets := socket.NewSockets(n.hub, needs, n.auth)
	c := httpapi.DefaultHTTPConfig()
	c.Origins, c.Now, c.Pages = n.origins(opt), n.now, n.pages(opt)
	c.Instance = func() string { return n.Instance().String() }
	c.BaseURL, c.BaseURLGuessed = n.PublicURL(), n.cfg.Node.PublicURL == ""
	var rooms ports.RoomKeeper
	if n.rooms != nil {
		rooms = n.rooms
	}
	public := httpapi.NewPublicHandler(c, httpapi.HTTPPorts{
		Rooms: rooms, Router: n.routerPort(), Far: n.farPort(),
		Live: actorsOf, Views: n.views(), Accounts: n.accounts, Operator: n.accounts,
		TrackerIDs: n.store, Users: n.store, Keys: n.keys, SignIns: n.keys, Phones: n.phones(),
		Administration: account.Administration{Accounts: n.accounts, Store: n.store.(store.Administration)},
		Histories:      histories{n.store}, Webhooks: n.common, Readiness: n.ready, Strangers: n.strangersPort(), Hub: n.hub,
	}, n.auth, sockets, n.log, n.metrics)
	n.public.server = edge.NewServer(public, n.log)
	n.hub.LimitConnections(n.public.server)
	admin := admin.NewAdminHandler(admin.AdminConfig{
		Hosts: n.cfg.Node.AdminHosts, Page: web.Operator(), Stats: n.stats, Users: n.inspector(), Hub: n.hub,
	}, overview{n}, n.metrics, n.log, n.metrics)
	n.admin.server = edge.NewServer(admin, n.log)
	if n.others != nil {
		n.others.peers.Mux.Handle("/", edge.Forwarded(public))
		n.others.peers.Mux.Handle(socket.TraceRoute, edge.Forwarded(admin))
	}
	return nothing, nil
}

// mostDrain is the longest time over which the node spreads the closing of its clients.
const mostDrain = 20 * time.Second

// drainClients tells the clients to connect again later, and closes them over a third
// of node.drain_within. It returns when all are gone, or when three quarters of the time
// of ctx are over: some clients never close, and other parts need time to end.
func (n *Node) drainClients(ctx context.Context) {
	if end, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-time.Until(end)/endShare))
		defer cancel()
	}
	n.hub.Drain(ctx, min(n.cfg.Node.DrainWithin/3, mostDrain), drainReason)
}

const drainReason = "The server is restarting."

// moveUsers sends all clients and users to other nodes, and reports whether there are any.
// It leaves a third of the time of ctx for deregistering and for history.
func (n *Node) moveUsers(ctx context.Context) bool {
	if n.router == nil || !n.router.BeginDrain() {
		return false
	}
	within := n.cfg.Node.DrainWithin
	if end, ok := ctx.Deadline(); ok {
		within = time.Until(end)
	}
	ctx, cancel := context.WithTimeout(ctx, within*2/3)
	defer cancel()
	n.router.Drain(ctx, drainReason)
	return true
}
