package routing

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// orphan is a user whose home has died, and whom friends still see for the grace period.
// Only the user's own actor may tell friends a position, so a friend's new session would
// lack the user until some node resumes that actor.
type orphan struct {
	user presence.UserID
	home model.Instance
	// giveUp is when failed attempts are no longer repeated, unless another friend looks for the user.
	giveUp time.Time
}

const (
	// A failed rescue is repeated after rescuePause, for longer than the pause between a friend's lookups.
	rescuePause = time.Second
	rescueFor   = time.Minute
)

// maxOrphans bounds the queue. Users who do not fit are resumed when they reconnect, or
// when the next friend looks for them.
const maxOrphans = 1 << 16

// onlineUntil returns when the user of an entry goes offline, given that its home is gone.
func (r *Router) onlineUntil(e *model.Entry) presence.Millis {
	last := max(e.TS, e.Rested)
	if at, ok := r.Members.DiedAt(e.Node); ok {
		last = presence.Millis(r.cfg.Now().Add(-time.Since(at)).UnixMilli())
	}
	return max(e.Until, last+presence.Millis(r.cfg.Grace.Milliseconds()))
}

// resumable reports whether friends may still see the position in another instance's entry.
func (r *Router) resumable(e *model.Entry) bool {
	_, died := r.Members.DiedAt(e.Node)
	_, unburied, _ := r.Members.Find(e.Node)
	return e.Located && !r.isSelf(e.Node) && (died && unburied || r.onlineUntil(e) > presence.Millis(r.cfg.Now().UnixMilli()))
}

// reconstruct makes a checkpoint from a cache entry. History supplies the whole fix: the
// entry lacks speed and battery, and may hold only the centre of an area.
func (r *Router) reconstruct(ctx context.Context, user presence.UserID, e *model.Entry) *protocol.Checkpoint {
	c := &protocol.Checkpoint{Heard: max(e.TS, e.Rested), Still: e.Rested != 0, Tracked: e.Until != 0, Lasts: e.Lasts, Until: r.onlineUntil(e), Radius: e.Radius, CutOff: true}
	var page store.HistoryPage
	if !presence.IsSet(e.Accuracy) || !r.Busy() { // with an accuracy, the position is exact; waiting logins matter more than the rest
		page, _ = r.Store.Query(ctx, store.HistoryQuery{User: user, From: e.TS, Limit: 16}) // on an error, the entry must do
	}
	for i := range page.Rows {
		if fix := page.Rows[i].Fix; fix.TS == e.TS && (fix.At == e.At || presence.AreaGrid.Snap(fix.At) == e.At) {
			c.Fixes = []model.Fix{fix}
			return c
		}
	}
	if unset := presence.Unset(); presence.AreaGrid.Snap(e.At) != e.At {
		c.Fixes = []model.Fix{{At: e.At, TS: e.TS, Accuracy: e.Accuracy, Speed: unset, Heading: unset, Battery: unset}}
	}
	return c
}

// orphaned reports whether an entry is an orphan's, and if so queues the user for rescue.
func (r *Router) orphaned(user presence.UserID, e *model.Entry) bool {
	if m, known := r.Member(e.Node); m != nil || !known || !r.resumable(e) {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.queued[user] && len(r.queued) < maxOrphans {
		r.queued[user] = true
		r.orphans <- orphan{user, e.Node, time.Now().Add(rescueFor)}
	}
	return true
}

// rescue finds new homes for queued orphans until ctx ends.
func (r *Router) rescue(ctx context.Context) {
	for {
		byHome := map[model.Instance][]orphan{}
		for range max(1, len(r.orphans)) {
			select {
			case o := <-r.orphans:
				byHome[o.home] = append(byHome[o.home], o)
			case <-ctx.Done():
				return
			}
		}
		anyFailed := false
		for home, orphans := range byHome {
			failed := !r.tryRescue(ctx, home, orphans)
			r.endAttempt(orphans, failed)
			anyFailed = anyFailed || failed
		}
		if anyFailed && !task.Pause(ctx, rescuePause) {
			return
		}
	}
}

// tryRescue resumes the orphans of one home, and reports false if that has failed.
func (r *Router) tryRescue(ctx context.Context, home model.Instance, orphans []orphan) bool {
	if !r.Members.Stopped(ctx, home) {
		return true // it may be on the other side of a partition
	}
	users := make([]presence.UserID, len(orphans))
	for i, o := range orphans {
		users[i] = o.user
	}
	err := r.rehome(ctx, home, users)
	if err != nil && ctx.Err() == nil {
		r.cfg.Log.Warn("could not resume users of a dead node", "instance", home.String(), "err", err)
	}
	return err == nil
}

// endAttempt queues the orphans of a failed attempt again, and forgets the others.
func (r *Router) endAttempt(orphans []orphan, failed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range orphans {
		if failed && time.Now().Before(o.giveUp) {
			r.orphans <- o // it still counts in queued, so there is room
		} else {
			delete(r.queued, o.user)
		}
	}
}
