package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
	"github.com/kith-nearby/kith/webhook"
)

// auditCall compares stored views with the actors on the receiver.
const auditCall peerCall[[]webhook.Check, webhook.Missing] = "audit"

// membersPoll is how often background jobs look for changes of the membership.
const membersPoll = 250 * time.Millisecond

// openAudit lets the webhooks' auditor reach this node's users, wherever it runs.
func (n *Node) openAudit(context.Context) (func(context.Context) error, error) {
	if n.common.election == nil {
		return nothing, nil
	}
	stop := func() {}
	if n.others != nil {
		auditCall.handle(n.others, n.auditLocal)
		stop = startJob(context.Background(), n.watchForAudit)
	}
	leave := n.common.residents.offer(n)
	return func(context.Context) error {
		leave()
		stop()
		return nil
	}, nil
}

// watchForAudit requests an audit when the membership changes. If this node may have been
// taken for dead, its users may have been reported gone, and publish their views again.
func (n *Node) watchForAudit(ctx context.Context) {
	was := n.others.members.View()
	for last := time.Now(); n.common.webhooks.Any() && pauseFor(ctx, membersPoll); last = time.Now() {
		view := n.others.members.View()
		if view != was {
			n.common.webhooks.Shaken()
		}
		frozen := time.Since(last) > membersPoll+n.cfg.Presence.OfflineGrace+n.cfg.Presence.FixInterval/2
		rejoined := view != was && slices.ContainsFunc(was.Others, func(m cluster.Member) bool {
			now := view.Of(m.Instance)
			return m.State == registry.Dead && now != nil && now.Here()
		})
		if frozen || rejoined {
			n.common.residents.PublishAll()
		}
		was = view
	}
}

// audit implements webhook.Cluster.Audit.
func (n *Node) audit(ctx context.Context, checks []webhook.Check) (found webhook.Missing, complete bool) {
	found, err := n.auditLocal(ctx, checks)
	if n.others == nil || len(found) == len(checks) {
		return found, err == nil
	}
	replies, silent := auditCall.askAll(ctx, n.others, checks)
	for _, reply := range replies {
		for user, missing := range reply {
			if other, twice := found[user]; twice { // the user is changing homes
				missing = slices.DeleteFunc(missing, func(friend presence.UserID) bool { return !slices.Contains(other, friend) })
			}
			found[user] = missing
		}
	}
	return found, err == nil && len(silent) == 0 && (len(found) == len(checks) || n.seesAllNodes(ctx))
}

// seesAllNodes reports whether gossip shows every node that is running according to Redis.
// Beyond a partition, a node that gossip has given up still serves its users.
func (n *Node) seesAllNodes(ctx context.Context) bool {
	if n.ready.NotReady() != "" {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	rows, ok := n.place.living(ctx)
	view := n.others.members.View()
	return ok && !slices.ContainsFunc(rows, func(row registry.Row) bool {
		m := view.Process(row.Instance)
		return row.Instance.Name != n.cfg.Node.Name && (m == nil || !m.Here()) && !n.router.stopped(ctx, row.Instance)
	})
}

func (n *Node) auditLocal(ctx context.Context, checks []webhook.Check) (webhook.Missing, error) {
	found := webhook.Missing{}
	var mu sync.Mutex
	return found, spread.Do(len(checks), viewAskers, func(i int) error {
		c := &checks[i]
		answer, err := n.host.Ask(ctx, actors.User(c.User), func(ask actors.Ask) actors.Message {
			return &actors.Review{Ask: ask, Near: c.Friends, Spare: c.Spare, Session: c.Session, ListMissing: true}
		})
		if errors.Is(err, host.ErrNoActor) || errors.Is(err, host.ErrStopped) {
			return nil
		}
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			found[c.User], _ = answer.([]presence.UserID)
		}
		return err
	})
}
