package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/peer"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/registry"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/webhook"
)

// auditCall compares stored views with the actors on the receiver.
const auditCall peer.Call[[]webhook.Check, webhook.Missing] = "audit"

// membersPoll is how often background jobs look for changes of the membership.
const membersPoll = 250 * time.Millisecond

// openAudit connects the webhooks' auditor with the other nodes.
func (n *Node) openAudit(context.Context) (func(context.Context) error, error) {
	if n.common.election == nil {
		return nothing, nil
	}
	stop := func() {}
	if n.others != nil {
		auditCall.Handle(n.others.peers, n.answerAudit)
		stop = startJob(context.Background(), n.watchForAudit)
	}
	leave := n.common.residents.offer(n)
	return func(context.Context) error {
		leave()
		stop()
		return nil
	}, nil
}

// answerAudit serves auditCall.
func (n *Node) answerAudit(ctx context.Context, checks []webhook.Check) (webhook.Missing, error) {
	found, err := auditHost(ctx, n.host, checks)
	n.common.webhooks.Sought(found)
	return found, err
}

// homeOf names a member in the store. Boot is random, so it stays unique if Redis loses the epochs.
func homeOf(m *cluster.Member) store.Home {
	if m.Legacy {
		return 0
	}
	return store.Home(xxhash.Sum64String(string(m.Boot)) | 1)
}

func rosterOf(view *cluster.View, complete bool) *webhook.Roster {
	roster := &webhook.Roster{Complete: complete}
	for i := range view.Others {
		m := &view.Others[i]
		// A process that has registered again is still responsible for the views of its former life.
		switch process := view.Process(m.Instance); {
		case m.Here(), process != nil && process.Here():
			roster.Running = append(roster.Running, homeOf(m))
		case m.State == registry.Goodbye:
			roster.Left = append(roster.Left, homeOf(m))
		}
	}
	return roster
}

// watchForAudit keeps the roster up to date. If this node may have been taken for dead, its
// users may have been reported gone, and publish their views again. That is so after it was
// frozen, and when members return that it could not confirm as stopped.
func (n *Node) watchForAudit(ctx context.Context) {
	grace := n.cfg.Presence.OfflineGrace
	was, complete, sure := n.others.members.View(), false, time.Now()
	for last := time.Now(); n.common.webhooks.Any() && pauseFor(ctx, membersPoll); {
		view := n.others.members.View()
		frozen := time.Since(last) > membersPoll+peer.Timeout+grace
		rejoined := slices.ContainsFunc(was.Others, func(m cluster.Member) bool {
			now := view.Process(m.Instance)
			return m.State == registry.Dead && view != was && now != nil && now.Here()
		})
		if frozen || rejoined && time.Since(sure) > grace/2 {
			n.common.residents.PublishAll()
		}
		last = time.Now()
		if complete = complete && view == was || n.seesAllNodes(ctx); complete {
			sure = last
		}
		n.common.residents.roster.Store(rosterOf(view, complete))
		was = view
	}
}

// audit implements webhook.Cluster.Audit.
func (n *Node) audit(ctx context.Context, checks []webhook.Check) (found webhook.Missing, complete bool) {
	found, err := auditHost(ctx, n.host, checks)
	if n.others == nil || len(found) == len(checks) {
		return found, err == nil
	}
	replies, silent := auditCall.AskAll(ctx, n.others.peers, checks)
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
	ctx, cancel := context.WithTimeout(ctx, peer.Timeout)
	defer cancel()
	rows, ok := n.place.living(ctx)
	view := n.others.members.View()
	return ok && !slices.ContainsFunc(rows, func(row registry.Row) bool {
		m := view.Process(row.Instance)
		return row.Instance.Name != n.cfg.Node.Name && (m == nil || !m.Here()) && !membership{n}.Stopped(ctx, row.Instance)
	})
}

func auditHost(ctx context.Context, h *host.Host, checks []webhook.Check) (webhook.Missing, error) {
	found := webhook.Missing{}
	var mu sync.Mutex
	return found, spread.Do(len(checks), viewAskers, func(i int) error {
		c := &checks[i]
		answer, err := h.Ask(ctx, actors.User(c.User), func(ask actors.Ask) actors.Message {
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
