package trackers

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/domain/trackerhome"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

var errHomeMayRun = errors.New("an unreachable node may still serve the user")

// watch restores the trackers of nodes that have gone. Each node takes its share, so no lease has
// to expire first and no node ends up with all of them. A tracker names its former home until it
// has another, so a sweep that is interrupted or uses an old view leaves its work to the next.
func (c Cluster) watch(ctx context.Context, t *Trackers) {
	defer task.Start(ctx, c.moves.Job(t.log))()
	defer task.Start(ctx, func(ctx context.Context) { c.runRecalls(ctx, t) })()
	var seen *cluster.View
	var s schedule
	for task.Tick(ctx, membership.Poll) {
		if view := c.Others.View(); view != seen {
			seen = view
			s.follow(time.Now(), rosterOf(view))
		}
		hasShare := s.roster.from < s.roster.to
		if !hasShare || time.Now().Before(s.due) || !c.Router().Ready() {
			continue
		}
		left, err := c.sweep(ctx, t, &s.roster)
		if err != nil {
			t.log.Debug("some HTTP-only phones have not been restored yet", "err", err)
		}
		s.swept(time.Now(), left, err)
	}
}

// sweep settles this node's share of the trackers of all homes that have gone, and reports
// whether there were such homes.
func (c Cluster) sweep(ctx context.Context, t *Trackers, r *roster) (left bool, failed error) {
	homes, err := t.store.HomesOfTrackers(ctx)
	if err != nil {
		return false, err
	}
	for _, home := range homes {
		if !r.runs(home) {
			left = true
			failed = cmp.Or(c.sweepHome(ctx, t, r, home), failed)
		}
	}
	return left, failed
}

func (c Cluster) sweepHome(ctx context.Context, t *Trackers, r *roster, home store.Home) (failed error) {
	for rest := (trackerhome.Range{Home: home, From: r.from, To: r.to}); ; {
		page, err := t.store.TrackersIn(ctx, rest, trackedBatch)
		if err != nil || len(page) == 0 {
			return cmp.Or(err, failed)
		}
		if err = c.settle(ctx, t, r, page); errors.Is(err, errHomeMayRun) {
			return err
		}
		failed = cmp.Or(err, failed) // one user must not hold up the later pages
		if len(page) < trackedBatch {
			return failed
		}
		rest.After = page[len(page)-1].User
		rest.From = trackerhome.Slot(rest.After)
	}
}

// settle restores the trackers that have no actor anywhere, and stores a running home for all.
func (c Cluster) settle(ctx context.Context, t *Trackers, r *roster, page []store.Tracker) error {
	homes, err := c.restore(ctx, t, slices.DeleteFunc(slices.Clone(page), t.isStale))
	if err != nil {
		return err
	}
	var moves []trackerhome.Move
	view := c.Others.View()
	for _, tracker := range page {
		home, online := homes[tracker.User]
		move, shown := moveTo(view, tracker.User, home)
		switch {
		case online && !shown: // the next sweep will know the node
			continue
		case online:
			// The cache may have an earlier session than the row, which must not keep its old home.
			move.Session = max(move.Session, tracker.Session)
		default:
			// An offline user needs a running home too, or every sweep would read the row again.
			move = trackerhome.Move{User: tracker.User, Home: r.self, Session: tracker.Session}
		}
		if move.Home != tracker.Home {
			moves = append(moves, move)
		}
	}
	if len(moves) == 0 {
		return nil
	}
	return t.store.MoveTrackers(ctx, moves)
}

// restore gives an actor to those of the users who have none, and returns the homes of all.
func (c Cluster) restore(ctx context.Context, t *Trackers, all []store.Tracker) (map[presence.UserID]routing.Home, error) {
	homes, err := c.Router().Homes(ctx, usersOf(all))
	if err != nil {
		return nil, err
	}
	defer c.requestRecalls(ctx, maps.Clone(homes)) // the users without a home come first
	homeless := slices.DeleteFunc(all, func(tracker store.Tracker) bool {
		_, served := homes[tracker.User]
		return served
	})
	if len(homeless) == 0 {
		return homes, nil
	}
	if !c.Others.SeesAllNodes(ctx) {
		return nil, errHomeMayRun
	}
	if err := t.restoreAll(ctx, homeless); err != nil {
		return nil, err
	}
	restored, err := c.Router().Homes(ctx, usersOf(homeless)) // another node may have claimed some first
	maps.Copy(homes, restored)
	return homes, err
}

func usersOf(all []store.Tracker) []presence.UserID {
	users := make([]presence.UserID, len(all))
	for i := range all {
		users[i] = all[i].User
	}
	return users
}
