// Package lastknown keeps the last known positions of users in the store.
package lastknown

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
)

const (
	maxQueuedPositions = 1 << 17
	positionBatch      = 500
	positionPause      = 20 * time.Millisecond // between writes, so that they come in groups
	positionRetry      = time.Second
	positionExpiry     = 10 * time.Minute // between deletions, at most
)

// Positions writes, reads and expires last known positions. Beyond maxQueuedPositions,
// updates are dropped, and friends keep an older position.
type Positions struct {
	store store.LastKnown
	keep  time.Duration // 0 = off; what is stored is deleted
	now   func() time.Time
	log   *slog.Logger
	wake  chan struct{}
	turn  chan struct{} // holds a token during a flush

	areas areaChanges

	mu      sync.Mutex
	queue   []*presence.LastKnown
	dropped int
}

// New returns the positions in db, which expire after keep.
func New(db store.LastKnown, keep time.Duration, now func() time.Time, log *slog.Logger) *Positions {
	return &Positions{store: db, keep: keep, now: now, log: log, wake: make(chan struct{}, 1), turn: make(chan struct{}, 1)}
}

// Start writes and expires positions until stop is called.
func (k *Positions) Start() (stop func()) { return task.Start(context.Background(), k.expire, k.write) }

// Connect lets the users' actors save and read.
func (k *Positions) Connect(services *host.Services, users *user.Config) {
	users.LastKnown = k.keep
	host.HandleCast(services, k.save)
	host.HandleCall(services, k.read)
}

// Collect asks all users for their unsaved positions, before the actors stop.
func (k *Positions) Collect(ctx context.Context, h *host.Host) {
	if k.keep == 0 {
		return
	}
	all, _ := h.Sample(ctx, 1<<30) // on failure, friends keep an older position
	for _, id := range all {
		h.Send(actors.User(id), &actors.SaveLastKnown{})
	}
}

// save queues an update. It never blocks.
func (k *Positions) save(update *presence.LastKnown) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.queue) < maxQueuedPositions {
		k.queue = append(k.queue, update)
	} else {
		k.dropped++
	}
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// read writes the queue first, so that a friend who has just begun to hide is up to date.
func (k *Positions) read(ctx context.Context, r *actors.ReadLastKnown) ([]presence.Sighting, error) {
	if r.Held != nil && !k.areas.outdate(r.Viewer, r.Held) {
		return nil, nil
	}
	if err := k.Flush(ctx); err != nil {
		return nil, err
	}
	return k.store.LastKnown(ctx, r.Viewer, r.Since, presence.Millis(k.now().UnixMilli()))
}

func (k *Positions) write(ctx context.Context) {
	for failing := false; ; {
		if !failing {
			select {
			case <-k.wake:
			case <-ctx.Done():
				return
			}
		}
		err, pause := k.Flush(ctx), positionPause
		if err != nil && !failing && ctx.Err() == nil {
			k.log.Warn("cannot store last known positions; retrying", "err", err)
		}
		if failing = err != nil; failing {
			pause = positionRetry
		}
		if !task.Pause(ctx, pause) {
			return
		}
	}
}

// Flush writes what is queued now. Updates stay in the queue until they are stored.
func (k *Positions) Flush(ctx context.Context) error {
	select {
	case k.turn <- struct{}{}:
		defer func() { <-k.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	k.mu.Lock()
	all, dropped := k.queue, k.dropped
	k.dropped = 0
	k.mu.Unlock()
	if dropped > 0 {
		k.log.Warn("last known positions were dropped because the database is behind", "count", dropped)
	}
	for some := range slices.Chunk(all, positionBatch) {
		if err := k.store.SaveLastKnown(ctx, some); err != nil {
			return err
		}
		k.mu.Lock()
		if k.queue = k.queue[len(some):]; len(k.queue) == 0 {
			k.queue = nil
		}
		k.mu.Unlock()
	}
	return nil
}

// expire deletes expired positions, starting at once. Reads do not depend on it.
func (k *Positions) expire(ctx context.Context) {
	pause := positionExpiry
	if k.keep > 0 {
		pause = min(max(k.keep/2, time.Second), pause)
	}
	for {
		err := k.store.ExpireLastKnown(ctx, presence.Millis(k.now().Add(-k.keep).UnixMilli()))
		if err != nil && ctx.Err() == nil {
			k.log.Warn("cannot delete expired last known positions; retrying later", "err", err)
		}
		if !task.Pause(ctx, pause) {
			return
		}
	}
}
