package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/changes"
	"github.com/kith-nearby/kith/internal/node/greetings"
	"github.com/kith-nearby/kith/internal/node/invites"
	"github.com/kith-nearby/kith/internal/node/links"
	"github.com/kith-nearby/kith/internal/node/live"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/web"
)

// openHandlers makes the HTTP handlers of both ports.
func (n *Node) openHandlers(context.Context) (closer, error) {
	actorsOf := live.Users{Host: n.host, Record: n.record, Commit: n.writer.Hurry, Leave: n.leave, Track: n.trackers.Note, Holds: &n.holds}
	var far ports.Far
	if n.cfg.Presence.Far {
		far = live.Far{Host: n.host}
	}
	follow := links.Service{Store: n.store, Rooms: n.rooms, Sync: n.common.Changes.Sync}
	logins := changes.Logins{Accounts: n.holds.Accounts(n.accounts), Changes: n.changes, Read: n.store.ArrivalOf, Here: n.views.Here}
	needs := socket.SocketPorts{Viewers: follow, Keys: n.keys, Far: far, Live: actorsOf, Accounts: logins, Readiness: status.Admission{Of: n.ready}, Strangers: n.strangersPort(), Router: n.router, Rooms: n.holds.Rooms(n.rooms), SOS: n.holds.SOS(n.alerts)}
	needs.Links = n.holds.Links(follow)
	needs.Allowed = live.Allowed{OwnRules: n.store, Host: n.host, Holds: &n.holds}
	sockets := socket.NewSockets(n.hub, needs, n.auth)
	c := httpapi.DefaultHTTPConfig()
	c.Origins, c.Now, c.Pages, c.NoHistory = n.origins(), n.now, n.pages(), !n.cfg.History.Stored()
	c.Instance = func() string { return n.Instance().String() }
	c.BaseURL, c.BaseURLGuessed = n.PublicURL(), n.cfg.Node.PublicURL == ""
	own := invites.Service{Store: n.store, Accounts: n.accounts, Members: n.cfg.Auth.MemberInvites, Sync: n.common.Changes.Sync, Log: n.log}
	greeted := greetings.Service{Store: n.store, Config: &n.cfg, Sync: n.common.Changes.Sync, Now: n.now}
	reports := greetings.Reports{Store: n.store, Now: n.now}
	public := httpapi.NewPublicHandler(c, httpapi.HTTPPorts{
		Rooms: n.holds.Rooms(n.rooms), RoomPeers: n.rooms, RoomActors: &n.app.Rooms, Router: n.router, Far: far, Places: n.alerts, SOS: n.holds.SOS(n.alerts), Choices: n.alerts, Push: n.pushPort(), Notifications: n.common.Push,
		Live: actorsOf, Links: needs.Links, Views: n.views, Accounts: n.holds.Accounts(n.accounts), Operator: n.accounts,
		TrackerIDs: n.store, Users: n.store, Keys: n.keys, SignIns: n.keys, OwnInvites: own, Phones: n.trackers,
		Conversations: greeted, Pools: greeted, Reports: reports, StoredActors: n.stored,
		FriendLists:    account.FriendLists{Accounts: n.accounts, Store: n.store},
		Administration: account.Administration{Accounts: n.accounts, Store: n.store},
		Histories:      n.histories, Webhooks: n.common, Readiness: n.ready, Strangers: n.strangersPort(), Hub: n.hub,
	}, n.auth, sockets, n.log, n.metrics)
	n.public.server = edge.NewServer(public, n.log)
	n.hub.LimitConnections(n.public.server)
	admin := admin.NewAdminHandler(admin.AdminConfig{
		Hosts: n.cfg.Node.AdminHosts, Page: web.Operator(), Stats: n.stats, Users: views.Explainer{Inspector: n.inspector(), Accounts: n.accounts, Places: n.store, Presence: &n.cfg.Presence}, Hub: n.hub,
		OpenReports: reports.Count,
	}, n.overview, prometheus.Gatherers{n.metrics, status.HealthGauge(n.overview)}, n.log, n.metrics)
	n.admin.server = edge.NewServer(admin, n.log)
	n.mode.forward(public, admin)
	return stopping(task.Start(context.Background(), own.Run, n.holds.Run)), nil
}

// record puts a batch into history, but that of a guest: it is acknowledged, and nothing
// of it is kept.
func (n *Node) record(b *model.Batch) {
	if b.User.Guest() {
		n.hub.Durable(b)
		return
	}
	n.writer.Record(b)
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
