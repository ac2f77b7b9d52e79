// Package lastknown keeps the last known positions of users in the store.
package lastknown

import (
	"context"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/actors/user"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/jobs"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/backlog"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	maxQueuedPositions = 1 << 17
	positionBatch      = 500
	positionPause      = 20 * time.Millisecond  // between writes, so that they come in groups
	roomPause          = 250 * time.Millisecond // longer, because on SQLite these writes delay changes of accounts
	positionExpiry     = 10 * time.Minute       // between deletions, at most
)

// Store is the part of the store that Positions needs.
type Store interface {
	store.LastKnown
	// LastKnownOrWithheld adds a Sighting without a Position for each friend whose position is withheld.
	LastKnownOrWithheld(ctx context.Context, viewer presence.UserID, since, now presence.Millis) ([]model.Sighting, error)
}

// Positions writes, reads and expires last known positions. Beyond maxQueuedPositions,
// updates are dropped, and friends keep an older position.
type Positions struct {
	Queue *backlog.Writer[*model.LastKnown]
	Rooms *backlog.Writer[*model.KeptPosition] // from NewRoomQueue

	store  Store
	keep   time.Duration // 0 = off; what is stored is deleted, unless another node keeps it
	now    func() time.Time
	log    *slog.Logger
	shares shareChanges
}

// New returns the positions in db, which expire after keep.
func New(db Store, keep time.Duration, now func() time.Time, log *slog.Logger) *Positions {
	return &Positions{store: db, keep: keep, now: now, log: log, Queue: backlog.New(backlog.Config[*model.LastKnown]{
		Name: "last_known", Limit: maxQueuedPositions, Batch: positionBatch, Pause: positionPause, Write: db.SaveLastKnown,
	})}
}

// Connect lets the users' actors save and read.
func (k *Positions) Connect(services *host.Services, users *user.Config) {
	users.LastKnown, users.SpareWrites = k.keep, k.newSpareWrites()
	host.HandleCast(services, func(update *model.LastKnown) { k.Queue.Add(update) })
	host.HandleCast(services, func(update *model.KeptPosition) { k.Rooms.Add(update) })
	host.HandleCall(services, k.read)
}

// NewRoomQueue returns the queue for members' last positions in kept rooms.
func NewRoomQueue(db store.KeptRooms) *backlog.Writer[*model.KeptPosition] {
	return backlog.New(backlog.Config[*model.KeptPosition]{
		Name: "room_positions", Limit: maxQueuedPositions, Batch: positionBatch, Pause: roomPause, Write: db.SaveRoomPositions,
		Key: func(p *model.KeptPosition) any { return [2]uint64{uint64(p.Room), uint64(p.User)} },
	})
}

// Collect asks all users for their unsaved positions, also those in rooms, before the actors stop.
func (k *Positions) Collect(ctx context.Context, h *hosting.Host) {
	all, _ := h.Sample(ctx, 1<<30) // on failure, friends keep an older position
	for _, id := range all {
		h.Send(protocol.User(id), &protocol.SaveLastKnown{})
	}
}

// read writes the queue first, so that a friend who has just begun to hide is up to date.
func (k *Positions) read(ctx context.Context, r *protocol.ReadLastKnown) ([]model.Sighting, error) {
	if r.Held != nil && !k.shares.outdate(r.Viewer, r.Held) {
		return nil, nil
	}
	if err := k.Queue.Flush(ctx); err != nil {
		return nil, err
	}
	return k.store.LastKnownOrWithheld(ctx, r.Viewer, r.Since, presence.Millis(k.now().UnixMilli()))
}

// Expire deletes expired positions, starting at once, until ctx ends. Reads do not depend on it.
// It spares those that another node keeps.
func (k *Positions) Expire(ctx context.Context, keeping *jobs.Keeping) {
	pause := positionExpiry
	if k.keep > 0 {
		pause = min(max(k.keep/2, time.Second), pause)
	}
	j := job.Job{Name: "last-known", Failure: "cannot delete expired last known positions; retrying later", Every: pause, First: job.AtOnce}
	j.Run(ctx, k.log, func(ctx context.Context) (time.Duration, error) {
		longest, err := keeping.Longest(ctx)
		if err != nil {
			return pause, err
		}
		keep := max(k.keep, longest.LastKnown)
		return pause, k.store.ExpireLastKnown(ctx, presence.Millis(k.now().Add(-keep).UnixMilli()))
	})
}
