package node

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/spread"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	maxTracked   = 1 << 16 // users whose last report is still to be written
	trackedBatch = 1000    // reports written or read at a time
	restorers    = 8       // users who are restored at a time
)

// trackers keeps who reports over HTTP. Such a device does not notice a restart of the
// node, and its user would be out of sight until its next message: a quarter of an hour
// for a phone at rest.
type trackers struct {
	store store.Store
	drops *dropLog

	mu   sync.Mutex
	news map[presence.UserID]store.Tracker
}

// openTrackers shows again who was here before a restart, and keeps who is here now.
func (n *Node) openTrackers(context.Context) (func(context.Context) error, error) {
	n.trackers = &trackers{store: n.store, drops: newDropLog(n.store.(store.DroppedPoints)), news: map[presence.UserID]store.Tracker{}}
	ctx, stop := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() {
		if n.others != nil {
			n.watchTrackers(ctx)
		} else if err := n.restore(ctx, n.restoreAll); err != nil && ctx.Err() == nil {
			n.log.Warn("could not restore HTTP-only phones; they will reappear with their next report", "err", err)
		}
	})
	work.Go(func() { n.trackers.keep(ctx) })
	return func(ctx context.Context) error {
		stop()
		work.Wait()
		if n.killed.Load() {
			return nil
		}
		n.trackers.drops.flush(ctx)
		return n.trackers.write(ctx)
	}, nil
}

// note takes what a device has reported over HTTP. Beyond maxTracked it is left out.
func (t *trackers) note(b *presence.Batch) {
	if len(b.Fixes) == 0 {
		return
	}
	ts := b.Fixes[0].TS
	for i := range b.Fixes {
		ts = max(ts, b.Fixes[i].TS)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, known := t.news[b.User]; known || len(t.news) < maxTracked {
		t.news[b.User] = store.Tracker{User: b.User, Device: b.Device, TS: ts, Heard: presence.Millis(b.Received / 1000), Rests: b.Rests, Every: b.Every}
	}
}

// keep writes each second what is new. What cannot be written is left out: the next
// message of the device brings it again.
func (t *trackers) keep(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			_ = t.write(ctx)
			t.drops.flush(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// previous returns the last report of a user over HTTP, or the zero value.
func (t *trackers) previous(ctx context.Context, user presence.UserID) (store.Tracker, error) {
	t.mu.Lock()
	last, known := t.news[user]
	t.mu.Unlock()
	if known {
		return last, nil
	}
	all, err := t.store.Trackers(ctx, 0, user-1, 1)
	if err != nil || len(all) == 0 || all[0].User != user {
		return store.Tracker{}, err
	}
	return all[0], nil
}

func (t *trackers) write(ctx context.Context) error {
	t.mu.Lock()
	all := slices.Collect(maps.Values(t.news))
	t.mu.Unlock()
	defer t.forget(all) // until then, previous would find older rows in the store
	for some := range slices.Chunk(all, trackedBatch) {
		if err := t.store.SaveTrackers(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

func (t *trackers) forget(all []store.Tracker) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, one := range all {
		if t.news[one.User] == one {
			delete(t.news, one.User)
		}
	}
}

// restore passes the trackers that are not stale yet to do, in batches.
func (n *Node) restore(ctx context.Context, do func(context.Context, []store.Tracker) error) error {
	now, stale := presence.Millis(n.now().UnixMilli()), presence.Millis(n.cfg.Presence.StaleAfter.Milliseconds())
	since := now - max(stale, presence.LongestLasts)
	for after := presence.UserID(0); ; {
		all, err := n.store.Trackers(ctx, since, after, trackedBatch)
		if err != nil || len(all) == 0 {
			return err
		}
		after = all[len(all)-1].User
		all = slices.DeleteFunc(all, func(t store.Tracker) bool { return now >= presence.StaleAt(t.Heard, stale, presence.Lasts(t.Every)) })
		if err := do(ctx, all); err != nil {
			return err
		}
	}
}

// restoreStopped restores the trackers among users whose actors this node has stopped, until ctx ends.
func (n *Node) restoreStopped(ctx context.Context, stopped <-chan []presence.UserID) {
	for {
		select {
		case users := <-stopped:
			slices.Sort(users)
			restore := func(ctx context.Context, all []store.Tracker) error {
				return n.restoreAll(ctx, slices.DeleteFunc(all, func(t store.Tracker) bool {
					_, found := slices.BinarySearch(users, t.User)
					return !found
				}))
			}
			for n.restore(ctx, restore) != nil && pauseFor(ctx, maxRestorePause) {
			}
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) restoreAll(ctx context.Context, all []store.Tracker) error {
	return spread.Do(len(all), restorers, func(i int) error { return n.restoreOne(ctx, &all[i]) })
}

// restoreOne replays a tracker's last fix from history. If another device leads, the actor
// corrects the position before friends see it.
func (n *Node) restoreOne(ctx context.Context, t *store.Tracker) error {
	page, err := n.store.Query(ctx, store.HistoryQuery{User: t.User, From: t.TS, Limit: trackedBatch})
	if err != nil || page.Next != "" {
		return err
	}
	if last := lastOf(page.Rows, t.Device); last != nil {
		b := &presence.Batch{User: t.User, Device: t.Device, Fixes: []presence.Fix{*last}, Received: presence.Micros(t.Heard) * 1000, Rests: t.Rests, Every: t.Every}
		if home, err := n.claimTracker(ctx, t.User); !home {
			return err
		}
		to := actors.User(t.User)
		_ = n.host.Admit(ctx, to)
		m := user.NewReport(b)
		m.Heard = t.Heard
		n.host.Start(to, m)
	}
	return nil
}
