package app

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/roomactor"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/throttle"
	"github.com/kith-nearby/kith/presence"
)

const (
	slowStep = 5 * time.Second
	// logGroups is the number of groups of rooms. Each may log one line per second, kind and
	// cause, so that one failing room hides few others.
	logGroups = 16
)

// failures logs and counts the failures of room actors, and answers inspections.
type failures struct {
	name    string                        // of this node
	view    *atomic.Pointer[cluster.View] // holds nil on a single node
	counter *prometheus.CounterVec
	lines   throttle.Lines[lineKey]
}

type lineKey struct {
	kind, cause string
	group       model.RoomKey
}

// Observe provides the node's name, and registers the metric of failures.
func (r *Rooms) Observe(name string, reg prometheus.Registerer) {
	r.name, r.counter = name, prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "kith_room_actor_failures_total", Help: "Panics, refused requests, slow Steps and overflows of room actors.",
	}, []string{"kind", "cause"})
	reg.MustRegister(r.counter)
	for kind := range r.kinds {
		for _, cause := range []string{roomactor.Panic, roomactor.Refused, roomactor.Slow, roomactor.Overflow} {
			r.counter.WithLabelValues(kind, cause)
		}
	}
}

func (r *Rooms) report(f roomactor.Fault) {
	r.counter.WithLabelValues(f.Kind, f.Cause).Inc()
	if skipped, speak := r.lines.Allow(lineKey{f.Kind, f.Cause, f.Key % logGroups}, r.now()); speak {
		r.log.Warn("a room actor has failed", "room", f.Room, "kind", f.Kind, "cause", f.Cause, "err", f.Text, "more", skipped)
	}
}

func (r *Rooms) millis() presence.Millis { return presence.Millis(r.now().UnixMilli()) }

// watch implements roomactor.Watch. Its timer runs only during a Step.
type watch struct {
	rooms  *Rooms
	vitals *roomactor.Vitals
	timer  *time.Timer
}

func (w *watch) Begin(v *roomactor.Vitals, m actors.Message) {
	r, about := w.rooms, roomactor.Describe(m) // the Core may change m
	w.vitals = v
	v.Since.Store(int64(r.millis()))
	w.timer = time.AfterFunc(slowStep, func() {
		r.report(v.Fail(r.millis(), roomactor.Slow, fmt.Sprintf("the Step for %s has run for %v; do slow work in a Call", about, slowStep)))
	})
}

func (w *watch) End() {
	w.timer.Stop()
	w.vitals.Since.Store(0)
}

func (w *watch) Gate() *roomactor.Gate { return &w.rooms.gate }

func (w *watch) Report(f roomactor.Fault) { w.rooms.report(f) }

// InspectActor implements ports.RoomActors. If the owner does not answer, the result has only what is stored.
func (r *Rooms) InspectActor(ctx context.Context, room *model.Room) (info ports.RoomActorInfo, err error) {
	var last roomactor.Fault
	if info.StateBytes, info.Deadline, last, err = r.store.InspectRoomActor(ctx, room.Key); errors.Is(err, store.ErrNotFound) {
		return info, ports.ErrNotInRoom
	} else if err != nil {
		return info, fmt.Errorf("%w: %w", ports.ErrUnavailable, err)
	}
	ctx, cancel := context.WithTimeout(ctx, inquiryTimeout)
	defer cancel()
	to := protocol.Room(room.Key)
	if r.Owner != nil {
		to.Node, _ = r.Owner(ctx, room.ID) // without Redis, only this node is asked
	}
	answer, _ := r.host().Ask(ctx, to, func(actors.Ask) actors.Message { return &roomactor.Inspect{} })
	status, served := answer.(roomactor.Status)
	if v := r.view.Load(); to.Node != 0 && v != nil && v.Find(to.Node) != nil {
		info.Node = v.Find(to.Node).Name
	} else if served {
		info.Node = r.name
	}
	if status.Fault.At >= last.At {
		last = status.Fault
	}
	info.Running, info.Step = status.Running, status.Step
	info.FailedAt, info.Cause, info.Failure = last.At, last.Cause, last.Text
	return info, nil
}

// explain adds the room's id to an error of Ask, and the actor's failure if it is recent.
func (r *Rooms) explain(ctx context.Context, id presence.RoomID, err error) error {
	err = fmt.Errorf("room %s: %w", id, err)
	select {
	case r.inquiries <- struct{}{}:
		defer func() { <-r.inquiries }()
	default:
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), explainWithin)
	defer cancel()
	look, unread := r.store.LookAtRoom(ctx, id, store.Operator, r.millis())
	if unread != nil || look.Kind == "" {
		return err
	}
	info, _ := r.InspectActor(ctx, &look.Room)
	if info.Failure == "" || info.Step == 0 && r.millis()-info.FailedAt > presence.Millis(2*startWithin.Milliseconds()) {
		return err
	}
	return fmt.Errorf("%w; its actor's last failure: %s", err, info.Failure)
}

// explainWithin bounds the time by which explain can outlast its caller's context.
const explainWithin = 250 * time.Millisecond
