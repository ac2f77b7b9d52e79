package durable

import (
	"errors"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/life/calls"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/presence"
)

const (
	idleAfter = time.Minute
	dueAgain  = 5 * time.Second
	// maxCatchUp bounds the Dues that precede one message, because a Core may keep saving deadlines in the past.
	maxCatchUp = 100

	// The keys of the wrapper's timers.
	dueKey, idleKey, handoverKey = "\x00due", "\x00idle", "\x00handover"
)

// Kind describes a durable kind.
type Kind struct {
	Name    string
	New     func(id uint64, now time.Time) actors.Core
	Mailbox int // host.Spec.Mailbox; it also bounds the messages that wait for the load, and the effects that wait for a commit

	// Predecessors returns the addresses at which a copy may still be stopping after a move.
	Predecessors func(id uint64) []actors.Address
	// LastSaveFailed reports that a stopping copy has lost its last save, which no asker may notice.
	// It may be nil.
	LastSaveFailed func(id uint64, err error)
}

// Wake asks an actor to look at its row, which is due. It is answered with nil.
type Wake struct{ actors.Msg }

type (
	dueTimer  struct{ actors.Msg }
	idleTimer struct{ actors.Msg }
)

// Wrap returns the Core of one copy of a durable actor.
func (k *Kind) Wrap(uint64, time.Time) actors.Core { return &wrapper{kind: k} }

type wrapper struct {
	kind *Kind
	key  string      // "" until the first question
	core actors.Core // nil until the row is loaded
	row  row

	predecessors []actors.Address // the copies that the load waits for

	waiting  []letter // for the load
	closed   bool     // the Core takes no more Steps
	flushing bool     // a save was uncommitted after Stopping
	active   time.Time
	ticks    bool // the Core waits for the Tick of Outbox.Timer
	keeps    bool // the Core has left a request unanswered
}

// letter is a message for the Core.
type letter struct {
	asker   actors.Ask
	message actors.Message
	named   bool // it came as a life.Keyed
}

// bound is how much may wait before l is refused. Only a told message is certainly from outside an
// actor; the host bounds the questions from outside.
func (k *Kind) bound(l letter) int {
	switch {
	case k.Mailbox != 0:
		return k.Mailbox
	case l.named && l.asker == 0:
		return life.Unbounded.Outside
	}
	return life.Unbounded.Ceiling
}

// Release implements scratch.Releaser.
func (w *wrapper) Release() {
	if r, ok := w.core.(scratch.Releaser); ok {
		r.Release()
	}
}

// Step implements actors.Core.
func (w *wrapper) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	out.Packs = false // collect reads each effect
	switch m := m.(type) {
	case *life.Keyed:
		w.onQuestion(now, m, out)
	case *Commit:
		w.onCommit(now, m, out)
	case *Removed:
		w.onRemoved(m, out)
	case dueTimer:
		w.onDue(now, out)
	case idleTimer:
		w.onIdle(now, out)
	case handoverTimer:
		w.endHandover(now, out)
	default:
		if w.key == "" { // a Start has no key to load
			out.Call(calls.Fail{Err: errors.New("a durable actor is started by a Request to its Name, not by Start or Spawn")})
			return
		}
		if !w.notePredecessor(now, m, out) {
			w.accept(now, letter{asker: out.Asker, message: m}, out)
		}
	}
	w.commitNext(now, out)
}

// Stopping implements actors.Stopper. The runtime waits for the commits that are still to come.
func (w *wrapper) Stopping(now time.Time, out *actors.Outbox) {
	out.Packs = false
	if s, ok := w.core.(actors.Stopper); ok && !w.closed {
		first := len(out.Effects)
		s.Stopping(now, out)
		w.collect(now, first, out)
	}
	w.flushing = w.row.save != nil
	w.close(out)
	w.commitNext(now, out)
}

func (w *wrapper) onQuestion(now time.Time, m *life.Keyed, out *actors.Outbox) {
	if w.key == "" {
		w.key, w.active = m.Key, now
		w.beginHandover(now, out)
		setTimer(idleKey, now.Add(idleAfter), idleTimer{}, out)
	}
	_, wakes := m.Message.(*Wake)
	l := letter{out.Asker, m.Message, true}
	switch {
	case m.Key != w.key:
		out.Reply(out.Asker, errors.New("the key has the same hash as that of a running actor; choose another key"))
	case wakes && w.core != nil && !w.closed:
		w.row.confirm = true
		out.Reply(out.Asker, nil)
	case w.row.waitingEffects() > w.kind.bound(l):
		shed(l, out)
	default:
		w.accept(now, l, out)
	}
}

// accept delivers a message from outside, or keeps it until the row is loaded.
func (w *wrapper) accept(now time.Time, l letter, out *actors.Outbox) {
	switch {
	case w.closed:
		refuse(l.asker, life.ErrNoActor, out)
	case w.core != nil:
		w.catchUp(now, out) // the message may have overtaken the timer
		if w.active = now; w.closed {
			refuse(l.asker, life.ErrNoActor, out)
		} else {
			w.deliver(now, l, out)
		}
	case len(w.waiting) >= w.kind.bound(l):
		shed(l, out)
	default:
		w.waiting = append(w.waiting, l)
	}
}

// redeliverWaiting follows the load. Each message gets a Step of its own, so that a panic in one
// leaves the later ones to the next copy.
func (w *wrapper) redeliverWaiting(now time.Time, out *actors.Outbox) {
	w.catchUp(now, out) // if the Core stops, close refuses the waiting messages
	for _, l := range w.waiting {
		if _, wakes := l.message.(*Wake); wakes { // it has caused the load, which brought all that was due
			out.Reply(l.asker, nil)
			continue
		}
		if l.named {
			l.message = &life.Keyed{Key: w.key, Message: l.message}
		}
		out.Effects = append(out.Effects, actors.Effect{Kind: actors.Call, Value: calls.Redeliver{}, Message: l.message, Ask: l.asker})
	}
	w.waiting = nil
}

// catchUp delivers Due for a deadline that has passed, and for those that the Core saves in turn.
func (w *wrapper) catchUp(now time.Time, out *actors.Outbox) {
	for range maxCatchUp {
		if w.closed || !w.row.overdue(now) {
			return
		}
		w.onDue(now, out)
	}
}

// deliver is one Step of the Core.
func (w *wrapper) deliver(now time.Time, l letter, out *actors.Outbox) {
	if w.closed {
		return
	}
	if _, ticks := l.message.(*actors.Tick); ticks {
		w.ticks = false
	}
	asker, first := out.Asker, len(out.Effects)
	if out.Asker, out.Marked = l.asker, 0; w.keeps {
		l.message = life.Mark(l.message, out)
	}
	w.core.Step(now, l.message, out)
	answers := func(e actors.Effect) bool { return e.Kind == actors.Reply && e.Ask == l.asker }
	w.keeps = w.keeps || l.asker != 0 && !slices.ContainsFunc(out.Effects[first:], answers)
	w.collect(now, first, out)
	out.Asker = asker
}

func (w *wrapper) onLoaded(now time.Time, o *Outcome, out *actors.Outbox) {
	if w.closed {
		return
	}
	if w.core = w.kind.New(out.Self.ID, now); w.core == nil {
		w.fail(errors.New("the kind's New returned nil"), out)
		return
	}
	w.row.loaded(o)
	began := &actors.Began{Key: w.key, Tenure: o.Tenure, State: o.State, Users: o.Users}
	if o.Wake != 0 {
		began.Wake = time.UnixMilli(int64(o.Wake))
		setTimer(dueKey, began.Wake, dueTimer{}, out)
	}
	w.deliver(now, letter{message: began}, out)
	w.reportErased(now, o.Erased, out)
	w.redeliverWaiting(now, out)
}

func (w *wrapper) reportErased(now time.Time, erased []presence.PublicID, out *actors.Outbox) {
	for _, user := range erased {
		if w.row.lists(user) { // otherwise a save that omits the user is waiting
			w.deliver(now, letter{message: &actors.UserErased{User: user}}, out)
		}
	}
}

func (w *wrapper) onDue(now time.Time, out *actors.Outbox) {
	w.active, w.row.announced = now, true
	setTimer(dueKey, now.Add(dueAgain), dueTimer{}, out) // a save that changes Wake replaces it
	w.deliver(now, letter{message: &actors.Due{}}, out)
}

func (w *wrapper) onIdle(now time.Time, out *actors.Outbox) {
	if end := w.active.Add(idleAfter); end.After(now) {
		setTimer(idleKey, end, idleTimer{}, out)
		return
	}
	setTimer(idleKey, now.Add(idleAfter), idleTimer{}, out) // the runtime ignores Idle if the Core has timers
	if !w.ticks {
		out.Call(calls.Idle)
	}
}

// close ends the Core's Steps, and returns the questions that it has not seen.
func (w *wrapper) close(out *actors.Outbox) {
	w.closed = true
	for _, l := range w.waiting {
		refuse(l.asker, life.ErrNoActor, out)
	}
	w.waiting = nil
}

// fail crashes the copy, whose state in memory cannot be saved.
func (w *wrapper) fail(err error, out *actors.Outbox) {
	w.close(out)
	w.row.discard()
	w.row.failure = err
}

func refuse(asker actors.Ask, why error, out *actors.Outbox) {
	if asker != 0 {
		out.Reply(asker, life.Refusal{Err: why})
	}
}

// shed refuses a message because too many wait.
func shed(l letter, out *actors.Outbox) {
	refuse(l.asker, life.ErrBusy, out)
	out.Effects = append(out.Effects, actors.Effect{Kind: actors.Call, Value: calls.Shed{}, Message: l.message})
}

// setTimer is Outbox.After for a timer that does not keep the actor from being idle.
func setTimer(key string, at time.Time, m actors.Message, out *actors.Outbox) {
	out.Effects = append(out.Effects, actors.Effect{Kind: actors.Call, Value: calls.After{Key: key, Passive: true}, At: at, Message: m})
}
