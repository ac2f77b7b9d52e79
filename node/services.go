package node

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/account"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/gateway/admin"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/audit"
	"github.com/kith-nearby/kith/internal/node/auth"
	"github.com/kith-nearby/kith/internal/node/changes"
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/node/lastknown"
	"github.com/kith-nearby/kith/internal/node/leads"
	"github.com/kith-nearby/kith/internal/node/status"
	"github.com/kith-nearby/kith/internal/node/trackers"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/work/task"
)

func (n *Node) openLeads(context.Context) (closer, error) {
	n.leads = leads.NewWriter(n.store)
	return n.writing(n.leads.Dropped, n.leads.Flush, n.leads.Job(n.log)), nil
}

func (n *Node) openLastKnown(context.Context) (closer, error) {
	n.lastKnown = lastknown.New(n.store, jobs.PeriodsOf(&n.cfg).LastKnown, n.now, n.log)
	q := n.lastKnown.Queue
	expire := func(ctx context.Context) { n.lastKnown.Expire(ctx, n.common.Keeping) }
	return n.writing(q.Dropped, q.Flush, q.Job(n.log), expire), nil
}

func (n *Node) openRoomPositions(context.Context) (closer, error) {
	q := lastknown.NewRoomQueue(n.store)
	n.lastKnown.Rooms = q
	return n.writing(q.Dropped, q.Flush, q.Job(n.log)), nil
}

// openAccounts builds the services around the actors as a single node needs them, lets the mode
// extend them, and starts the first.
func (n *Node) openAccounts(context.Context) (_ closer, err error) {
	n.views = views.New(n.host, n.common.Names, n.Instance)
	n.keys = account.NewKeys(n.store, n.now)
	n.trackers = trackers.New(n.store, n.host, n.cfg.Presence.StaleAfter, n.now, n.log)
	n.trackers.NoHistory = !n.cfg.History.Stored()
	n.holds.Now, n.holds.StaleAfter, n.trackers.Holds = n.now, n.cfg.Presence.StaleAfter, &n.holds
	n.holds.Observe = n.ready.Choices.Note
	n.accounts = &account.Accounts{
		Store: n.store, Names: n.common.Names, AutoCreate: n.cfg.Auth.AutoCreate, Mutual: n.cfg.Presence.Mutual, Grace: n.cfg.Presence.OfflineGrace,
		Tell: n.host.Send, TellRooms: func(m actors.Message) { n.host.Send(protocol.AllRooms, m) }, Now: n.now,
		InspectAll: n.views.InspectAll, InspectUsers: n.views.InspectUsers, Inspect: n.views.Inspect, NoClientFriends: !n.cfg.Auth.AllowsClientFriends(),
	}
	n.changes = &changes.Applier{
		Log: n.common.Changes, Store: n.store, Host: n.host, Hub: n.hub, Accounts: n.accounts, Keys: n.keys, Last: n.lastKnown, Queued: n.common.Webhooks.Wake,
		Stopped: n.trackers.Stopped, Alerts: n.alerts.Recorder, Now: n.now, Others: changes.Alone{Pace: n.cfg.Presence.FixInterval},
	}
	n.accounts.Committed, n.auditor = n.changes.Committed, audit.Single{Host: n.host}
	n.overview = n.mode.wireServices(status.Overview{
		Host: n.host, Ready: n.ready, Version: n.opt.Version, Instance: n.Instance, URL: n.PublicURL, Stop: n.askStop, Actors: n.app.Counts,
		Config: &n.cfg, Usage: func() ports.Usage { return admin.UsageOf(n.stats) }, Findings: func() []ports.Finding { return admin.FindingsOf(n.stats) },
	})
	if n.auth, err = auth.New(&n.cfg, n.log); err != nil {
		return nil, err
	}
	n.auth = n.auth.WithStoredUsers(auth.Stored(n.store))
	n.tokens = auth.NewMonitor(n.auth, &n.cfg, n.now)
	n.ready.Work.Tokens = n.tokens
	n.views.Refusals, n.views.Holds = edge.RefusalsOf(n.auth), &n.holds
	return n.writing(n.accounts.Metrics(), n.accounts.Flush, func(ctx context.Context) { n.accounts.Keep(ctx, n.log) }), nil
}

// openChanges applies the change log to this node's actors and sockets. It precedes the parts
// that start actors: an actor then either reads a change from the store, or is told of it.
func (n *Node) openChanges(context.Context) (closer, error) {
	n.metrics.MustRegister(n.common.Changes.Metrics()...)
	stopRestoring := task.Start(context.Background(), n.trackers.RestoreStopped)
	cancel := n.changes.Follow()
	return stopping(func() {
		cancel()
		stopRestoring()
	}), nil
}

func (n *Node) openFence(context.Context) (closer, error) {
	return stopping(n.changes.WatchPauses(n.fence, n.log, n.metrics)), nil
}

func (n *Node) openTrackers(context.Context) (closer, error) {
	return n.writing(n.trackers.Queue.Dropped, n.trackers.Flush, n.trackers.Queue.Job(n.log), n.trackers.Run), nil
}

func (n *Node) openAudit(context.Context) (closer, error) {
	if n.common.Election == nil {
		return nothing, nil
	}
	return stopping(n.common.Residents.Offer(n.auditor)), nil
}

func (n *Node) inspector() views.Inspector { return views.Inspector{Views: n.views, Store: n.store} }

func (n *Node) openStats(context.Context) (closer, error) {
	n.stats = admin.StartStats(admin.StatsConfig{
		Instance: func() string { return n.Instance().String() }, Version: n.opt.Version, Ready: n.ready, Users: n.inspector(), Queues: views.Queues(), Now: n.now,
		Every: n.opt.probe.StatsEvery, Problem: n.ready.Problem,
	}, n.metrics, n.log)
	return stopping(n.stats.Close), nil
}

// roomSilence is how long a room keeps a peer whose actor has stopped reporting.
func (n *Node) roomSilence() time.Duration {
	return protocol.RoomCheck + protocol.RoomPatience + n.cfg.Presence.OfflineGrace
}

// openRooms starts the room service and its background jobs.
func (n *Node) openRooms(ctx context.Context) (closer, error) {
	n.rooms = &account.Rooms{Accounts: n.accounts, Ask: n.host.Ask, Page: n.PublicURL, Actors: &n.app.Rooms}
	n.app.Rooms.Command(n.rooms)
	job, err := n.mode.roomJob(ctx)
	if err != nil {
		return nil, err
	}
	return stopping(n.common.Election.Lead("rooms", job)), nil
}
