package roomactor

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/sys/stack"
	"github.com/kith-nearby/kith/presence"
)

// hold is how long a message keeps an empty room running, before the room's own linger.
const hold = presence.Millis(10_000)

// Wrap returns the Core that runs an application's Core for a Driver. It calls newCore in its
// first Step, when the room is known, so that a failure names the room.
func Wrap(newCore func(id uint64, now time.Time) actors.Core, types Types, watch Watch) actors.Core {
	w := &wrapper{newCore: newCore, types: types, watch: watch, gate: new(Gate)}
	if g, ok := watch.(gated); ok {
		w.gate = g.Gate()
	}
	return w
}

type wrapper struct {
	newCore func(id uint64, now time.Time) actors.Core
	types   Types
	watch   Watch
	gate    *Gate
	owed    int // its share of gate.owed

	core                actors.Core
	permit              *permit // nil until RoomBegan
	vitals              *Vitals
	delivered, reported uint64
	skippable           bool // the latest Step was about a peer's message

	pending int             // cost of the requests without a Result
	wake    presence.Millis // the deadline once those are carried out
	busy    presence.Millis // as last reported
	handled uint64          // the last kept message
	unsaved bool            // the last save was refused
	overdue bool            // a save in the Step of the deadline was refused, and none has followed
}

// step is what one Step has asked of the room.
type step struct {
	report
	now      presence.Millis
	delivery *delivery
	exempt   bool  // from maxPending, since it ends a deadline or an erasure
	saved    bool  // a save was admitted
	acted    bool  // it has effects beyond the actor
	refused  error // the last refusal
	failed   bool  // a Fault was reported
}

// Release implements scratch.Releaser.
func (w *wrapper) Release() {
	w.owe(-w.owed)
	if r, ok := w.core.(scratch.Releaser); ok {
		r.Release()
	}
}

// Stopping implements actors.Stopper. The room no longer carries out requests.
func (w *wrapper) Stopping(now time.Time, out *actors.Outbox) {
	s, ok := w.core.(actors.Stopper)
	if !ok {
		return
	}
	s.Stopping(now, out)
	isRequest := func(e actors.Effect) bool { return e.Kind == actors.Call && forRoom(e.Value) }
	if i := slices.IndexFunc(out.Effects, isRequest); i >= 0 {
		text := fmt.Sprintf("%T: the room carries out no requests of Stopping; make them in an earlier Step", out.Effects[i].Value)
		w.watch.Report(w.vitals.Fail(millis(now), Refused, text))
		out.Effects = slices.DeleteFunc(out.Effects, isRequest)
	}
}

// PanicExcused keeps a panic from counting toward the restart limit if a peer's message caused
// it. That message is skipped, and otherwise one peer could stop the actor for all.
func (w *wrapper) PanicExcused() bool { return w.skippable }

// Step passes m to the Core, and its requests to the room.
func (w *wrapper) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	out.Packs = false // collect reads each effect
	if last, ok := m.(*LastStep); ok {
		w.lastStep(now, last, out)
		return
	}
	room := protocol.Room(model.RoomKey(out.Self.ID))
	d, fromRoom := m.(*delivery)
	if fromRoom && w.permit == nil {
		w.permit, w.vitals = d.permit, d.permit.vitals
		out.Monitor(room)
	}
	if down, _ := m.(*actors.Down); down != nil && down.Actor == room || !w.admits(now, d) {
		if out.Asker != 0 {
			out.Reply(out.Asker, Failure{})
		}
		out.Call(calls.Move)
		return
	}
	if out.Asker != 0 {
		w.owe(1) // before the check, so that the node either sees this Step or prevents it
		defer w.owe(-1)
		if w.gate.closed.Load() {
			out.Reply(out.Asker, Failure{})
			return
		}
	}
	s := step{now: millis(now), delivery: d}
	if fromRoom {
		m, s.exempt = w.accept(d, out), d.then != nil
	} else {
		s.delivery, s.busy = &delivery{}, s.now
	}
	first := len(out.Effects)
	if w.skippable = fromRoom && fromPeer(m); m != nil {
		w.run(now, m, out)
	}
	stop := w.collect(&s, first, out)
	if e, ok := m.(*actors.RoomEvent); ok && fromRoom && e.Type == actors.RoomEnded || w.core == nil {
		out.Stop()
		return
	}
	if w.complete(&s) {
		out.Send(room, new(s.report))
	}
	if stop {
		out.Stop()
	}
}

// admits reports whether the Core may step. d is nil unless the message is from the room.
func (w *wrapper) admits(now time.Time, d *delivery) bool {
	if w.permit == nil || !w.permit.valid(now) || d != nil && (d.permit != w.permit || d.seq != w.delivered+1) {
		return false
	}
	if d == nil {
		w.permit.current.Store(nil)
		return true
	}
	w.permit.current.Store(d)
	w.permit.begun.Store(d.seq)
	return w.permit.valid(now) // or the Driver may have read begun already, and deliver d again
}

// run is one Step of the Core. It does not recover, so that the host sees a panic where it happened.
func (w *wrapper) run(now time.Time, m actors.Message, out *actors.Outbox) {
	returned := false
	w.skippable = w.skippable || w.permit == nil && fromPeer(m)
	w.watch.Begin(w.vitals, m)
	defer func() {
		if w.watch.End(); !returned {
			w.panicked(millis(now), m)
		}
	}()
	if w.core == nil {
		w.core = w.newCore(out.Self.ID, now)
	}
	if w.core != nil {
		w.core.Step(now, m, out)
	} else {
		w.watch.Report(w.vitals.Fail(millis(now), Refused, "the kind's New returned nil"))
	}
	returned = true
}

func (w *wrapper) panicked(now presence.Millis, m actors.Message) {
	site, _, _ := strings.Cut(stack.OfPanic(), " ")
	text := fmt.Sprintf("the Step for %s panicked at %s", Describe(m), site)
	if w.skippable {
		text += "; the message is skipped"
	}
	if w.permit != nil {
		w.permit.explained.Store(true)
	}
	w.watch.Report(w.vitals.Fail(now, Panic, text))
}

// accept returns the message of d for the Core, or nil.
func (w *wrapper) accept(d *delivery, out *actors.Outbox) actors.Message {
	w.delivered, w.handled = d.seq, max(w.handled, d.n)
	switch m := d.message.(type) {
	case *actors.RoomBegan:
		w.wake = deadline(m.Wake)
	case *actors.RoomEvent:
		if m.Type == actors.DeadlinePassed && d.then.deadline != w.wake {
			return nil // the Core has replaced it, and that save is under way
		}
	case *actors.Result:
		w.pending -= d.done.cost
		w.owe(-len(d.done.replies))
		for _, e := range d.done.replies {
			reply(e, m.Err, out)
		}
	}
	return d.message
}

func reply(e actors.Effect, err error, out *actors.Outbox) {
	if err != nil {
		e.Value = Failure{err.Error()}
	}
	out.Reply(e.Ask, e.Value)
}

// collect moves the Core's requests, and the replies that follow them, from the effects to s.
// It removes Stop, and reports whether there was one.
func (w *wrapper) collect(s *step, first int, out *actors.Outbox) (stop bool) {
	full := w.pending > maxPending && !s.exempt
	all := out.Effects[first:]
	out.Effects = out.Effects[:first] // each effect is replaced by at most one
	defer func() { clear(all[len(out.Effects)-first:]) }()
	for _, e := range all {
		switch {
		case e.Kind == actors.Stop:
			return true
		case e.Kind == actors.Reply:
			w.reply(s, e, out)
		case e.Kind == actors.Call && forRoom(e.Value):
			w.request(s, e.Value, full, out)
		case e.Kind == actors.Timer, setsTimer(&e):
			if e.Kind == actors.Timer || e.Message != nil {
				s.busy = max(s.busy, millis(e.At))
			}
			out.Effects = append(out.Effects, e)
		case changesChildrenOrStash(&e): // a replay must rebuild them, since they ended with the previous life
			out.Effects = append(out.Effects, e)
		case e.Kind == actors.Call, (e.Kind == actors.Send || e.Kind == actors.Start) && e.To != out.Self:
			if !s.delivery.muted {
				s.acted, out.Effects = true, append(out.Effects, e)
			}
		default:
			out.Effects = append(out.Effects, e)
		}
	}
	return false
}

func setsTimer(e *actors.Effect) bool {
	_, keyed := e.Value.(calls.After)
	return keyed
}

func changesChildrenOrStash(e *actors.Effect) bool {
	switch e.Value.(type) {
	case calls.SpawnChild, calls.StopChild, calls.KillChild, calls.Stash, calls.Unstash:
		return true
	}
	return false
}

func (w *wrapper) reply(s *step, e actors.Effect, out *actors.Outbox) {
	var crosses bool
	if e.Value, crosses = w.types.portable(e.Value); !crosses {
		w.refuse(s, e.Value, errors.New("this answer reaches no other node; add its type to node.Options.Messages"))
	}
	if s.refused != nil || len(s.ops) == 0 {
		reply(e, s.refused, out)
		return
	}
	last := s.ops[len(s.ops)-1]
	last.replies = append(last.replies, e)
	w.owe(1)
}

func (w *wrapper) refuse(s *step, value any, err error) {
	s.failed = true
	w.watch.Report(w.vitals.Fail(s.now, Refused, fmt.Sprintf("%T: %v", value, err)))
}

// request adds a request to s, or answers it at once.
func (w *wrapper) request(s *step, request any, full bool, out *actors.Outbox) {
	save, saves := request.(actors.RoomSave)
	if s.delivery.muted && !saves {
		out.Send(out.Self, &actors.Result{Request: request})
		return
	}
	o, err := newOp(request)
	if full {
		err = actors.ErrRoomBacklog
	}
	if saves {
		w.unsaved = err != nil
		w.overdue = w.unsaved && (w.overdue || s.delivery.then != nil && s.delivery.then.deadline > 0)
	}
	if err != nil {
		s.refused = err
		w.refuse(s, request, err)
		out.Send(out.Self, &actors.Result{Request: request, Err: err})
		return
	}
	if saves {
		s.saved, o.handled, w.wake = true, w.handled, deadline(save.Wake)
	} else {
		s.acted = true
	}
	if o.send != nil && o.send.Key == "" && s.delivery.kept() {
		o.send.Key = replayKey(s.delivery.n, len(s.ops), o.send)
	}
	w.pending += o.cost
	s.ops = append(s.ops, o)
}

// complete adds what the Driver must learn about the delivery, and reports whether the report is worth sending.
func (w *wrapper) complete(s *step) bool {
	d := s.delivery
	switch then := d.then; {
	case then != nil:
		again := then.erased != "" && w.unsaved || then.deadline > 0 && (w.overdue || s.saved && w.wake == then.deadline)
		s.ops = append(s.ops, &op{deadline: then.deadline, erased: then.erased, again: again})
	case d.kept() && s.acted && !s.saved:
		s.ops = append(s.ops, &op{acted: d.n})
	}
	if d.last {
		s.handled = d.seq
	}
	if s.busy > w.busy {
		w.busy = s.busy + hold
	} else if len(s.ops) == 0 && !d.last && !s.failed {
		return false
	}
	w.reported++
	s.permit, s.seq, s.busy = w.permit, w.reported, w.busy
	return true
}
