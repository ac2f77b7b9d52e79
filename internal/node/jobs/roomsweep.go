package jobs

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/node/liveness"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

// RoomSweep ends the visits in rooms that no node serves, which remain when a node dies
// with a room and all its peers. A room that is served ends such visits itself.
type RoomSweep struct {
	Store    store.Database
	Place    *liveness.Place
	Now      func() time.Time
	Log      *slog.Logger
	unserved map[model.RoomKey]store.Roster // at the previous pass
}

// Run makes one pass per interval until ctx ends.
func (s *RoomSweep) Run(ctx context.Context, interval time.Duration) {
	job.Job{
		Name: "room-sweep", Failure: "rooms: could not free the seats in abandoned rooms; will retry", Every: interval, First: interval, Timeout: time.Hour,
	}.Run(ctx, s.Log, func(ctx context.Context) (time.Duration, error) {
		err := s.Pass(ctx)
		if err != nil {
			s.unserved = nil // the retry comes too soon to be a second look
		}
		return interval, err
	})
}

// Pass ends the visits that the previous pass found, unless their room was served since.
func (s *RoomSweep) Pass(ctx context.Context) error {
	previous := s.unserved
	s.unserved = map[model.RoomKey]store.Roster{}
	if s.Place.Paused() {
		return nil // Redis may be down, and then no room is served
	}
	rooms, err := s.Store.OccupiedRooms(ctx)
	if err != nil {
		return err
	}
	for key, id := range rooms {
		reply, err := s.Place.Do(ctx, registry.ReadRoom{Room: id, Stale: presence.Millis(s.Place.Stale.Milliseconds())})
		if err != nil {
			return err
		}
		if row, _ := reply.(registry.RoomRow); row.Owner != (model.Instance{}) && !row.Hidden {
			continue
		}
		roster, err := s.Store.Roster(ctx, key, presence.Millis(s.Now().UnixMilli()))
		if was, seen := previous[key]; err == nil && seen && was.Tenure == roster.Tenure {
			err = s.Store.Absent(ctx, key, was.Present)
		}
		if err != nil && !errors.Is(err, store.ErrNotFound) {
			return err
		}
		s.unserved[key] = roster
	}
	return nil
}
