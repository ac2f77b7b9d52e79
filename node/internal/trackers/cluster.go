package trackers

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/node/internal/membership"
	"github.com/kith-nearby/kith/node/internal/routing"
	"github.com/kith-nearby/kith/node/internal/views"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

// maxRestorePause bounds the backoff between attempts to restore trackers.
const maxRestorePause = 5 * time.Second

var errHomeMayRun = errors.New("an unreachable node may still serve the user")

// Cluster shares the restoring of trackers among the nodes of a cluster.
type Cluster struct {
	Others *membership.Others
	Views  *views.Views
	Router func() *routing.Router
}

// Join makes t restore only this node's share. It must precede the first use of t.
func (t *Trackers) Join(c Cluster) { t.homes = c }

// watch restores trackers without a home at the start, and whenever a node has gone. Each node
// takes its share, so no lease has to expire first and no node ends up with all of them.
func (c Cluster) watch(ctx context.Context, t *Trackers) {
	var seen *cluster.View
	var retryAt time.Time // zero = nothing is left to do
	backoff := membership.Poll
	for task.Tick(ctx, membership.Poll) {
		view := c.Others.View()
		if seen == nil || view != seen && anyGone(seen, view) {
			retryAt, backoff = time.Now(), membership.Poll
		}
		seen = view
		if retryAt.IsZero() || time.Now().Before(retryAt) || !c.Router().Ready() {
			continue
		}
		retryAt = time.Time{}
		if err := t.restore(ctx, func(ctx context.Context, all []store.Tracker) error { return c.restoreShare(ctx, t, all) }); err != nil {
			t.log.Debug("some HTTP-only phones have not been restored yet", "err", err)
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
func (c Cluster) restoreShare(ctx context.Context, t *Trackers, all []store.Tracker) error {
	all = slices.DeleteFunc(all, func(t store.Tracker) bool { return c.Router().Fallback(t.User) != 0 })
	ids := make([]presence.UserID, len(all))
	for i := range all {
		ids[i] = all[i].User
	}
	found, silent, err := c.Views.InspectAll(ctx, ids)
	if err != nil {
		return err
	}
	if len(silent) > 0 {
		return fmt.Errorf("no response from %s", strings.Join(silent, ", "))
	}
	all = slices.DeleteFunc(all, func(tracker store.Tracker) bool {
		_, served := found[tracker.User]
		return served
	})
	if len(all) > 0 && !c.Others.SeesAllNodes(ctx) {
		return errHomeMayRun
	}
	return spread.Do(len(all), restorers, func(i int) error { return t.restoreOne(ctx, &all[i]) })
}

// claim makes this node the home of a tracker's user, unless another node is.
func (c Cluster) claim(ctx context.Context, t *Trackers, id presence.UserID) (bool, error) {
	u, err := t.store.UserByID(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return c.Router().Claim(ctx, id, u.Public)
}
