package app

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/presence"
)

const (
	// endedEvery is how often a node looks for ended rooms with a pending deadline. It is also
	// the time that a room's owner has to record that it has delivered the deadline.
	endedEvery = 5 * time.Second
	// claimFor is how long the other nodes leave such a room alone.
	claimFor = time.Minute
)

// RunEnded delivers the deadlines of rooms that ended while no node served them, until ctx ends.
func (r *Rooms) RunEnded(ctx context.Context) {
	if len(r.kinds) == 0 {
		return
	}
	job.Job{
		Name: "ended-rooms", Failure: "cannot deliver the deadlines of ended rooms; retrying",
		Every: endedEvery, Due: job.DueIn(r.store, job.RoomEnds, r.now), Timeout: time.Hour,
	}.Run(ctx, r.log, func(ctx context.Context) (_ time.Duration, failed error) {
		for kind := range r.kinds {
			err := r.finishOne(ctx, kind)
			for err == nil {
				err = r.finishOne(ctx, kind)
			}
			if !errors.Is(err, store.ErrNotFound) {
				failed = err
			}
		}
		return job.NextTick, failed
	})
}

// finishOne runs the actor of one ended room. It returns store.ErrNotFound if there is none.
func (r *Rooms) finishOne(ctx context.Context, kind string) error {
	ctx, cancel := context.WithTimeout(ctx, claimFor/2)
	defer cancel()
	if err := r.clock.Sync(ctx); err != nil {
		return err
	}
	now := r.clock.Now()
	e, err := r.store.ClaimEndedRoom(ctx, kind, now-presence.Millis(endedEvery.Milliseconds()), now, now+presence.Millis(claimFor.Milliseconds()))
	if err != nil || e.Loaded.Wake <= 0 {
		return err
	}
	if err := r.describe(ctx, &e); err != nil {
		return err
	}
	actor := actors.Address{Kind: r.kinds[kind], ID: uint64(e.Room.Key)}
	end := &roomactor.LastStep{Stop: true}
	defer func() { r.host().Send(actor, end) }()
	ended, ok := r.runEpilogue(ctx, actor, &e)
	if !ok { // the actor's failure was reported, and a later claim tries again
		return nil
	}
	e.Loaded.Wake = 0
	load := roomactor.Load{Room: e.Room.Key, Tenure: e.Tenure}
	if err = r.store.UpdateRoomActor(ctx, roomactor.Save{Load: load, Seq: 1, Saved: e.Loaded.Saved, SameState: true}); err == nil {
		end = ended
	}
	return err
}

func (r *Rooms) describe(ctx context.Context, e *roomactor.Ended) error {
	members, err := r.store.RoomMembers(ctx, e.Room.Key, nil, r.millis())
	if err != nil {
		return err
	}
	for i := range members {
		m := &members[i]
		if m.User == e.Room.Owner {
			m.Role = presence.OwnerRole
		}
		e.Members = append(e.Members, presence.RoomPeer{User: m.Public, Name: m.Name, Role: m.Role})
	}
	if e.Room.Keep {
		e.Messages, err = r.store.RoomMessages(ctx, e.Room.Key)
	}
	return err
}

// runEpilogue reports whether the actor has handled its deadline, and returns its last message.
func (r *Rooms) runEpilogue(ctx context.Context, actor actors.Address, e *roomactor.Ended) (end *roomactor.LastStep, ok bool) {
	steps, end := e.Epilogue()
	for i := 0; i < len(steps); i++ {
		if i == 0 {
			r.host().Start(actor, &roomactor.LastStep{})
		}
		step := steps[i]
		switch _, err := r.host().Exchange(ctx, actor, func(actors.Ask) actors.Message { return step }); {
		case errors.Is(err, host.ErrStopped) && step.Skippable():
			steps, i = slices.Delete(steps, i, i+1), -1
		case err != nil:
			return nil, false
		}
	}
	return end, true
}
