package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/dbclock"
	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

const (
	dueEvery = time.Second // how often each node looks for rooms whose actor must run
	duePage  = 500
	dueLimit = 10 * time.Second // of one page
	// wakeBeforeEnd is how long before its end a room is started, so that its actor sees the end.
	wakeBeforeEnd = 5 * time.Second

	startWithin      = time.Minute // outlasts the takeover from a dead owner
	startBeforeClose = 2 * time.Second

	// maxInquiries bounds the concurrent lookups and questions to rooms, which share the
	// database and the host's open questions with users.
	maxInquiries   = 32
	inquiryTimeout = time.Second

	// settleWithin bounds the time for which the room actors of a draining node refuse questions.
	settleWithin, settlePoll = 1500 * time.Millisecond, 10 * time.Millisecond
)

// RoomStore is what room actors need of the store.
type RoomStore interface {
	store.RoomActors
	store.RoomLooks
	RoomMembers(ctx context.Context, key model.RoomKey, peers map[presence.UserID]uint64, now presence.Millis) ([]model.RoomMember, error)
	RoomMessages(context.Context, model.RoomKey) ([]*presence.RoomMessage, error)
	ResumeRoomActor(context.Context, roomactor.Load) (roomactor.Loaded, error)
	UpdateRoomActor(context.Context, roomactor.Save) error
	SaveRoomFault(context.Context, roomactor.Fault) error
	InspectRoomActor(context.Context, model.RoomKey) (size int, wake presence.Millis, last roomactor.Fault, err error)
	ClaimEndedRoom(ctx context.Context, kind string, endedBy, now, until presence.Millis) (roomactor.Ended, error)
}

// Rooms starts and finds the actors of the kinds with the scope Room.
type Rooms struct {
	// Owner returns the other node that owns a room, or 0. nil = there are no other nodes.
	Owner func(context.Context, presence.RoomID) (mesh.Node, error)

	store RoomStore
	host  func() *host.Host
	now   func() time.Time
	clock *dbclock.Clock // decides which rooms are due
	log   *slog.Logger

	kinds     map[string]actors.Kind
	listed    roomactor.Types
	inquiries chan struct{}
	directory directory
	gate      roomactor.Gate

	service atomic.Value // *account.Rooms; an atomic.Pointer would compile its promoted methods in each importer
	failures
	survey survey
}

// add returns a Spec whose actors are run, and restarted, by their rooms.
func (r *Rooms) add(spec host.Spec) host.Spec {
	r.kinds[spec.Name] = spec.Kind
	newCore := spec.New
	spec.Policy.Restart, spec.Policy.Init = host.Temporary, nil
	spec.Placer = &r.directory
	spec.New = func(uint64, time.Time) actors.Core { return roomactor.Wrap(newCore, r.listed, &watch{rooms: r}) }
	return spec
}

// Kind returns the number of a kind with the scope Room.
func (r *Rooms) Kind(name string) (actors.Kind, bool) {
	kind, ok := r.kinds[name]
	return kind, ok
}

// Connect provides the node's parts, and registers the handlers for the rooms' requests to the store.
func (r *Rooms) Connect(s *host.Services, db RoomStore, h func() *host.Host, now func() time.Time, log *slog.Logger) {
	r.store, r.host, r.now, r.log = db, h, now, log
	r.clock = dbclock.New(db, now)
	host.HandleCast(s, r.unattendedLog())
	host.HandleCall(s, func(ctx context.Context, l roomactor.Load) (roomactor.Loaded, error) {
		a, err := r.store.ResumeRoomActor(ctx, l)
		return a, tenureError(err)
	})
	host.HandleCall(s, func(ctx context.Context, s roomactor.Save) (any, error) {
		return nil, tenureError(r.store.UpdateRoomActor(ctx, s))
	})
	host.HandleCall(s, func(ctx context.Context, f roomactor.SaveFault) (any, error) {
		return nil, r.store.SaveRoomFault(ctx, f.Fault)
	})
	host.HandleCall(s, r.carryOut)
	host.HandleCast(s, r.report)
	host.HandleCall(s, func(ctx context.Context, f roomactor.Forget) (any, error) {
		return nil, r.store.ForgetErased(ctx, f.Room, f.User)
	})
}

func tenureError(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return roomactor.ErrTenure
	}
	return err
}

// Run wakes the rooms that are due, until ctx ends. It needs no lease: the room's pin decides
// between nodes that wake it together, and no deadline waits for a leader that is dead,
// draining or lacks the kind.
func (r *Rooms) Run(ctx context.Context) {
	if len(r.kinds) == 0 {
		return
	}
	var after model.RoomKey
	job.Job{
		Name: "room-actors", Failure: "cannot wake the room actors that are due; retrying",
		Every: dueEvery, Timeout: dueLimit, Due: job.DueIn(r.store, job.RoomActors, r.now),
	}.Run(ctx, r.log, func(ctx context.Context) (_ time.Duration, err error) {
		after, err = r.wakeDue(ctx, after)
		return job.AtOnceIf(after != 0), err
	})
}

// wakeDue handles one page, and returns where the next begins or 0.
func (r *Rooms) wakeDue(ctx context.Context, after model.RoomKey) (model.RoomKey, error) {
	if err := r.clock.Sync(ctx); err != nil {
		return 0, err
	}
	now := r.clock.Now()
	page, err := r.store.DueRooms(ctx, now, now+presence.Millis(wakeBeforeEnd.Milliseconds()), after, duePage)
	if err != nil {
		return 0, err
	}
	for _, due := range page {
		if _, ok := r.kinds[due.Kind]; !ok {
			continue
		}
		if _, err := r.wake(ctx, due.Key, &roomactor.Wake{Room: due.ID, Erased: due.Erased}); err != nil {
			return 0, err
		}
	}
	if len(page) < duePage {
		return 0, nil
	}
	return page[duePage-1].Key, nil
}

// wake sends m to a room's owner, or starts the room here if there is none.
func (r *Rooms) wake(ctx context.Context, key model.RoomKey, m *roomactor.Wake) (room actors.Address, err error) {
	if room = protocol.Room(key); r.Owner != nil {
		room.Node, err = r.Owner(ctx, m.Room)
	}
	switch {
	case err != nil:
	case room.Node != 0:
		r.host().Send(room, m)
	default:
		r.host().Start(room, m)
	}
	return room, err
}

// errNoKind is not retried.
var errNoKind = errors.New("the room has no kind that node.Options.Kinds lists with the scope Room")

// inquire wakes a room that by is in, and returns the address of its actor if that runs.
func (r *Rooms) inquire(ctx context.Context, id presence.RoomID, by presence.UserID) (actors.Address, error) {
	select {
	case r.inquiries <- struct{}{}:
		defer func() { <-r.inquiries }()
	case <-ctx.Done():
		return actors.Address{}, ctx.Err()
	}
	look, err := r.store.LookAtRoom(ctx, id, by, presence.Millis(r.now().UnixMilli()))
	if err != nil {
		return actors.Address{}, err
	}
	kind, ok := r.kinds[look.Kind]
	if !ok {
		return actors.Address{}, errNoKind
	}
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeout)
	defer cancel()
	room, err := r.wake(ctx, look.Key, &roomactor.Wake{Room: id})
	if err != nil {
		return actors.Address{}, err
	}
	actor := actors.Address{Kind: kind, Node: room.Node, ID: room.ID}
	return actor, r.confirm(ctx, id, actor)
}

// confirm asks a room whether its actor runs at an address. The room answers from memory.
func (r *Rooms) confirm(ctx context.Context, id presence.RoomID, actor actors.Address) error {
	room := actors.Address{Kind: protocol.RoomKind, Node: actor.Node, ID: actor.ID}
	running, err := r.host().Ask(ctx, room, func(actors.Ask) actors.Message { return &roomactor.Wake{Room: id} })
	ownerHasLeft := room.Node != 0 && errors.Is(err, host.ErrClosed)
	if ownerHasLeft || err == nil && running != true {
		return host.ErrNoActor
	}
	return err
}

// settle refuses further questions, and waits for the pending answers.
func (r *Rooms) settle(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	r.gate.Close()
	for !r.gate.Settled() && task.Pause(ctx, settlePoll) {
	}
}

// final reports whether a failure to find a room's actor would recur.
func final(err error) bool {
	return errors.Is(err, store.ErrNotFound) || errors.Is(err, errNoKind) || errors.Is(err, host.ErrClosed)
}

// start waits until find returns the address of a room's actor.
func start(ctx context.Context, within time.Duration, find func(context.Context) (actors.Address, error)) (actors.Address, error) {
	bounded, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for pause := life.NextPause(0); ; pause = life.NextPause(pause) {
		switch actor, err := find(bounded); {
		case err == nil || final(err):
			return actor, err
		case !task.Pause(bounded, pause):
			return actor, errors.Join(fmt.Errorf("the room's actor did not start; try again later: %w", err), ctx.Err())
		}
	}
}

// Ask implements node.Node.AskRoom.
func (r *Rooms) Ask(ctx context.Context, id presence.RoomID, m actors.Message) (any, error) {
	return r.ask(ctx, actors.NoKind, id, m)
}

// ask repeats only a question that the actor has not seen. With NoKind, the room may have any kind.
func (r *Rooms) ask(ctx context.Context, kind actors.Kind, id presence.RoomID, m actors.Message) (any, error) {
	if err := r.listed.CheckQuestion(m); err != nil {
		return nil, err
	}
	actor, known := r.directory.recent(id)
	for end := time.Now().Add(startWithin); ; task.Pause(ctx, life.NextPause(0)) {
		var err error
		if !known {
			actor, err = start(ctx, time.Until(end), func(ctx context.Context) (actors.Address, error) { return r.directory.locate(ctx, id) })
		}
		switch known = false; {
		case errors.Is(err, store.ErrNotFound):
			return nil, actors.ErrNoRoom
		case err != nil:
			return nil, r.explain(ctx, id, err)
		case kind != actors.NoKind && actor.Kind != kind:
			return nil, errOtherKind
		}
		answer, err := r.host().Exchange(ctx, actor, func(actors.Ask) actors.Message { return m })
		if err != nil {
			r.directory.forget(id)
		}
		switch failure, failed := answer.(roomactor.Failure); {
		case failed && !failure.Unseen():
			return nil, failure
		case !failed && err == nil:
			return answer, nil
		case !failed && !errors.Is(err, host.ErrNoActor):
			return nil, r.explain(ctx, id, err)
		}
	}
}

// BeforeClose starts the actor of a room that by is about to close, so that it sees the end.
// The room is closed even if that fails.
func (r *Rooms) BeforeClose(ctx context.Context, id presence.RoomID, by presence.UserID) {
	if len(r.kinds) > 0 {
		_, _ = start(ctx, startBeforeClose, func(ctx context.Context) (actors.Address, error) { return r.inquire(ctx, id, by) })
		r.directory.forget(id)
	}
}
