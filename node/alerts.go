package node

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/node/alerts"
	"github.com/kith-nearby/kith/internal/node/live"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/work/task"
)

// openRecorder precedes the actors, so that it stores their last observations when the node stops.
func (n *Node) openRecorder(context.Context) (closer, error) {
	n.alerts.Recorder = alerts.NewRecorder(alerts.Config{
		Store: n.store, Now: n.now, Log: n.log, Postgres: n.cfg.Store.Postgres(), KeepArrivals: n.cfg.Presence.KeepArrivals, Grace: n.cfg.Presence.OfflineGrace,
		Rules: store.AlertRules{Mutual: n.cfg.Presence.Mutual, Push: n.pushPort() != nil, MaxWaiting: webhook.MaxWaiting},
		Stored: func(ctx context.Context) {
			n.common.Webhooks.Wake()
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_ = n.common.Changes.Sync(ctx) // otherwise a later poll delivers it
		},
		StoredSOS: n.prompter.Prompt,
	}, n.metrics)
	var jobs []func(context.Context)
	for _, q := range n.alerts.Queues() {
		n.metrics.MustRegister(q.Dropped)
		jobs = append(jobs, q.Job(n.log))
	}
	return n.queueing(n.alerts.Flush, jobs...), nil
}

func (n *Node) openAlerts(context.Context) (closer, error) {
	n.alerts.Store, n.alerts.Host, n.alerts.Visible = n.store, n.host, n.views.Nearby
	n.alerts.InspectAll, n.alerts.Screen = n.views.InspectAll, n.holds.ScreenRecalled
	n.histories.DeleteArrivals = n.alerts.DeleteArrivals
	if n.cfg.Presence.Far {
		n.alerts.Visible = live.Far{Host: n.host}.Friends
	}
	stop := n.whenNotifying(func() func() { return n.common.Election.Lead("silences", n.alerts.WatchSilences(n.accounts)) })
	expire := func(ctx context.Context) { n.alerts.ExpireArrivals(ctx, n.common.Keeping) }
	stopCrossings := n.common.Election.Lead("crossings", n.alerts.ConfirmCrossings())
	stopExpiry := task.Start(context.Background(), expire, n.alerts.RepairSOS, n.alerts.TellSOSSeen)
	return n.flushing(func() { stopExpiry(); stopCrossings(); stop() }, func(ctx context.Context) error {
		n.host.SendAll(protocol.UserKind, &protocol.Closing{})
		return n.alerts.FlushSOSSeen(ctx)
	}), nil
}
