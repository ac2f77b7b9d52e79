package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// maxRestorePause bounds the backoff between attempts to restore trackers.
const maxRestorePause = 5 * time.Second

var errHomeMayRun = errors.New("an unreachable node may still serve the user")

// watchTrackers restores trackers without a home at the start, and whenever a node has gone. Each node
// takes its share, so no lease has to expire first and no node ends up with all of them.
func (n *Node) watchTrackers(ctx context.Context) {
	var seen *cluster.View
	var retryAt time.Time // zero = nothing is left to do
	backoff := membersPoll
	for pauseFor(ctx, membersPoll) {
		view := n.others.members.View()
		if seen == nil || view != seen && anyGone(seen, view) {
			retryAt, backoff = time.Now(), membersPoll
		}
		seen = view
		if retryAt.IsZero() || time.Now().Before(retryAt) || n.ready.NotReady() != "" {
			continue
		}
		retryAt = time.Time{}
		if err := n.restore(ctx, n.restoreShare); err != nil {
			n.log.Debug("some HTTP-only phones have not been restored yet", "err", err)
			retryAt, backoff = time.Now().Add(backoff), min(2*backoff, maxRestorePause)
		}
	}
}

// anyGone reports whether a node has stopped serving between two views, which reassigns its share.
func anyGone(before, now *cluster.View) bool {
	return slices.ContainsFunc(now.Others, func(m cluster.Member) bool {
		was := before.Of(m.Instance)
		return (!m.Here() || m.Draining) && (was == nil || was.State != m.State || was.Draining != m.Draining)
	})
}

// restoreShare restores those trackers that fall to this node and have no actor anywhere.
func (n *Node) restoreShare(ctx context.Context, all []store.Tracker) error {
	all = slices.DeleteFunc(all, func(t store.Tracker) bool { return n.router.Fallback(t.User) != 0 })
	ids := make([]presence.UserID, len(all))
	for i := range all {
		ids[i] = all[i].User
	}
	found, silent, err := n.views().find(ctx, ids)
	if err != nil {
		return err
	}
	if len(silent) > 0 {
		return fmt.Errorf("no response from %s", strings.Join(silent, ", "))
	}
	homeless := sync.OnceValue(func() bool { return n.seesAllNodes(ctx) })
	return spread.Do(len(all), restorers, func(i int) error {
		if _, served := found[all[i].User]; served {
			return nil
		}
		if !homeless() {
			return errHomeMayRun
		}
		return n.restoreOne(ctx, &all[i])
	})
}

// claimTracker makes this node the home of a tracker's user, unless another node is.
func (n *Node) claimTracker(ctx context.Context, id presence.UserID) (bool, error) {
	if n.others == nil {
		return true, nil
	}
	u, err := n.store.UserByID(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return n.router.Claim(ctx, id, u.Public)
}
