// Package trackers remembers the devices that report over HTTP, and restores their users after a restart.
package trackers

import (
	"context"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/database"
	"github.com/kith-nearby/kith/internal/node/holds"
	"github.com/kith-nearby/kith/internal/node/routing"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/internal/work/spread"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxTracked   = 1 << 16 // users whose last report is still to be written
	trackedBatch = 1000    // reports written or read at a time
	restorers    = 8       // users who are restored at a time
)

// Trackers keeps who reports over HTTP. Such a device does not notice a restart of the
// node, and its user would be out of sight until its next message: a quarter of an hour
// for a phone at rest.
//
// It implements ports.Phones. It reads the store, so it is right after a restart and on
// any node that becomes the user's home.
type Trackers struct {
	Queue     *backlog.Writer[store.Tracker] // each user's last report
	NoHistory bool                           // fixes are not stored, so the newest in history is not the device's last
	Holds     *holds.Table

	store database.DB
	*dropLog
	host    *hosting.Host
	homes   homes
	stale   time.Duration
	now     func() time.Time
	log     *slog.Logger
	stopped chan []presence.UserID

	restored atomic.Pointer[presence.Millis] // when a backup was last restored; nil = not read yet
}

// New returns the trackers of a single node.
func New(db database.DB, h *hosting.Host, stale time.Duration, now func() time.Time, log *slog.Logger) *Trackers {
	t := &Trackers{
		store: db, dropLog: newDropLog(db), host: h, stale: stale, now: now, log: log, homes: alone{},
		stopped: make(chan []presence.UserID, 1),
	}
	t.Queue = backlog.New(backlog.Config[store.Tracker]{
		Name: "trackers", Limit: maxTracked, Batch: trackedBatch, Pause: time.Second,
		Key: func(t store.Tracker) any { return t.User },
		Write: func(ctx context.Context, all []store.Tracker) error {
			return db.SaveTrackers(ctx, t.homes.stamp(ctx, all))
		},
	})
	return t
}

// homes decides which node restores a user.
type homes interface {
	watch(context.Context, *Trackers)
	claim(context.Context, *Trackers, presence.UserID) (bool, error)
	// stamp returns reports with their users' homes. It does not modify its argument.
	stamp(context.Context, []store.Tracker) []store.Tracker
	moved(presence.UserID, routing.Home)
	// flush writes the changes of homes that are pending.
	flush(context.Context) error
}

type alone struct{}

func (alone) claim(context.Context, *Trackers, presence.UserID) (bool, error) { return true, nil }

func (alone) stamp(_ context.Context, all []store.Tracker) []store.Tracker { return all }

func (alone) moved(presence.UserID, routing.Home) {}

func (alone) flush(context.Context) error { return nil }

func (alone) watch(ctx context.Context, t *Trackers) {
	if err := t.restore(ctx, t.restoreAll); err != nil && ctx.Err() == nil {
		t.log.Warn("could not restore HTTP-only phones; they will reappear with their next report", "err", err)
	}
}

// Run shows again who was here before a restart, and writes dropped points, until ctx ends.
func (t *Trackers) Run(ctx context.Context) {
	defer task.Start(ctx, func(ctx context.Context) { t.homes.watch(ctx, t) })()
	task.Every(time.Second, t.flush)(ctx)
}

// Flush writes what is pending.
func (t *Trackers) Flush(ctx context.Context) error {
	t.flush(ctx)
	if err := t.Queue.Flush(ctx); err != nil {
		return err
	}
	return t.homes.flush(ctx)
}

// Note takes what a device has reported over HTTP. Beyond maxTracked it is left out.
func (t *Trackers) Note(b *model.Batch) {
	if len(b.Fixes) == 0 {
		return
	}
	ts := b.Fixes[0].TS
	for i := range b.Fixes {
		ts = max(ts, b.Fixes[i].TS)
	}
	t.Queue.Add(store.Tracker{User: b.User, Device: b.Device, TS: ts, Heard: presence.Millis(b.Received / 1000), Rests: b.Rests, Every: b.Every})
}

// Moved takes the new home of a user who has reported over HTTP. It never blocks.
func (t *Trackers) Moved(user presence.UserID, to routing.Home) { t.homes.moved(user, to) }

// previous returns the last report of a user over HTTP, or the zero value.
func (t *Trackers) previous(ctx context.Context, user presence.UserID) (store.Tracker, error) {
	if last, known := t.Queue.Find(user); known {
		return last, nil
	}
	all, err := t.store.Trackers(ctx, 0, user-1, 1)
	if err != nil || len(all) == 0 || all[0].User != user {
		return store.Tracker{}, err
	}
	return all[0], nil
}

// restore passes the trackers that are not stale yet to do, in batches.
func (t *Trackers) restore(ctx context.Context, do func(context.Context, []store.Tracker) error) error {
	now, stale := presence.Millis(t.now().UnixMilli()), presence.Millis(t.stale.Milliseconds())
	since := now - max(stale, model.LongestLasts)
	for after := presence.UserID(0); ; {
		all, err := t.store.Trackers(ctx, since, after, trackedBatch)
		if err != nil || len(all) == 0 {
			return err
		}
		after = all[len(all)-1].User
		if err := do(ctx, slices.DeleteFunc(all, t.isStale)); err != nil {
			return err
		}
	}
}

// isStale reports whether a report is too old to show its user.
func (t *Trackers) isStale(last store.Tracker) bool {
	now, stale := presence.Millis(t.now().UnixMilli()), presence.Millis(t.stale.Milliseconds())
	return now >= model.StaleAt(last.Heard, stale, model.Lasts(last.Every))
}

// Stopped hands users whose actors this node has stopped to RestoreStopped. Calls must not overlap.
func (t *Trackers) Stopped(users []presence.UserID) {
	select {
	case earlier := <-t.stopped:
		users = append(users, earlier...)
	default:
	}
	t.stopped <- users
}

// RestoreStopped restores the trackers among users whose actors this node has stopped, until ctx ends.
func (t *Trackers) RestoreStopped(ctx context.Context) {
	for {
		select {
		case users := <-t.stopped:
			slices.Sort(users)
			restore := func(ctx context.Context, all []store.Tracker) error {
				return t.restoreAll(ctx, slices.DeleteFunc(all, func(t store.Tracker) bool {
					_, found := slices.BinarySearch(users, t.User)
					return !found
				}))
			}
			for t.restore(ctx, restore) != nil && task.Pause(ctx, maxRestorePause) {
			}
		case <-ctx.Done():
			return
		}
	}
}

func (t *Trackers) restoreAll(ctx context.Context, all []store.Tracker) error {
	return spread.Do(len(all), restorers, func(i int) error { return t.restoreOne(ctx, &all[i]) })
}

// restoreOne replays a tracker's last fix from history. If another device leads, the actor
// corrects the position before friends see it.
func (t *Trackers) restoreOne(ctx context.Context, last *store.Tracker) error {
	page, err := t.store.Query(ctx, store.HistoryQuery{User: last.User, From: last.TS, Limit: trackedBatch})
	if err != nil || page.Next != "" {
		return err
	}
	if fix := lastOf(page.Rows, last.Device); fix != nil {
		b := &model.Batch{User: last.User, Device: last.Device, Fixes: []model.Fix{*fix}, Received: presence.Micros(last.Heard) * 1000, Rests: last.Rests, Every: last.Every}
		if home, err := t.homes.claim(ctx, t, last.User); !home {
			return err
		}
		to := protocol.User(last.User)
		_ = t.host.Admit(ctx, to)
		m := user.NewReport(t.Holds.Screen(b))
		m.Heard = last.Heard
		t.host.Start(to, m)
	}
	return nil
}
