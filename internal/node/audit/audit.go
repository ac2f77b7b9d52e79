package audit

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
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/peer"
	"github.com/kith-nearby/kith/internal/node/views"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/webhook"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// auditCall compares stored views with the actors on the receiver.
const auditCall peer.Call[[]webhook.Check, webhook.Missing] = "audit"

// Auditor is a node that can audit for the whole deployment: Single or *Member.
type Auditor interface {
	start() (stop func())
	audit(context.Context, []webhook.Check) (found webhook.Missing, complete bool)
	home(last store.Home) store.Home
	roster() webhook.Roster
}

// Single is a node without peers.
type Single struct{ Host *hosting.Host }

func (Single) start() func()                   { return func() {} }
func (Single) home(last store.Home) store.Home { return last }
func (Single) roster() webhook.Roster          { return webhook.Roster{Complete: true} }

func (s Single) audit(ctx context.Context, checks []webhook.Check) (webhook.Missing, bool) {
	found, err := auditHost(ctx, s.Host, checks)
	return found, err == nil
}

// Member is a node of a cluster.
type Member struct {
	Host      *hosting.Host
	Others    *membership.Others
	Webhooks  *webhook.Webhooks
	Residents *Residents
	Grace     time.Duration
}

// start connects the webhooks' auditor with the other nodes.
func (n *Member) start() (stop func()) {
	auditCall.Handle(n.Others.Peers, n.answerAudit)
	return task.Start(context.Background(), n.watchForAudit)
}

func (n *Member) roster() webhook.Roster { return *n.Residents.roster.Load() }

func (n *Member) home(last store.Home) store.Home {
	if self := &n.Others.View().Self; self.Boot != "" {
		return homeOf(self)
	}
	return last
}

// answerAudit serves auditCall.
func (n *Member) answerAudit(ctx context.Context, checks []webhook.Check) (webhook.Missing, error) {
	found, err := auditHost(ctx, n.Host, checks)
	n.Webhooks.Sought(found)
	return found, err
}

// homeOf names a member in the store. Boot is random, so it stays unique if Redis loses the epochs.
func homeOf(m *cluster.Member) store.Home {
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
func (n *Member) watchForAudit(ctx context.Context) {
	was, complete, sure := n.Others.View(), false, time.Now()
	for last := time.Now(); n.Webhooks.Any() && task.Tick(ctx, membership.Poll); {
		view := n.Others.View()
		frozen := time.Since(last) > membership.Poll+peer.Timeout+n.Grace
		rejoined := slices.ContainsFunc(was.Others, func(m cluster.Member) bool {
			now := view.Process(m.Instance)
			return m.State == registry.Dead && view != was && now != nil && now.Here()
		})
		if frozen || rejoined && time.Since(sure) > n.Grace/2 {
			n.Residents.PublishAll()
		}
		last = time.Now()
		if complete = complete && view == was || n.Others.SeesAllNodes(ctx); complete {
			sure = last
		}
		n.Residents.roster.Store(rosterOf(view, complete))
		was = view
	}
}

// audit implements webhook.Cluster.Audit.
func (n *Member) audit(ctx context.Context, checks []webhook.Check) (found webhook.Missing, complete bool) {
	found, err := auditHost(ctx, n.Host, checks)
	if len(found) == len(checks) {
		return found, err == nil
	}
	replies, silent := auditCall.AskAll(ctx, n.Others.Peers, checks)
	for _, reply := range replies {
		for user, missing := range reply {
			if other, twice := found[user]; twice { // the user is changing homes
				missing = slices.DeleteFunc(missing, func(friend presence.UserID) bool { return !slices.Contains(other, friend) })
			}
			found[user] = missing
		}
	}
	return found, err == nil && len(silent) == 0 && (len(found) == len(checks) || !n.Others.Holding() && n.Others.SeesAllNodes(ctx))
}

func auditHost(ctx context.Context, h *hosting.Host, checks []webhook.Check) (webhook.Missing, error) {
	found := webhook.Missing{}
	var mu sync.Mutex
	return found, spread.Do(len(checks), views.Askers, func(i int) error {
		c := &checks[i]
		answer, err := h.Ask(ctx, protocol.User(c.User), func(ask actors.Ask) actors.Message {
			return &protocol.Review{Ask: ask, Near: c.Friends, Spare: c.Spare, Session: c.Session, ListMissing: true}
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
