package actorstest

import (
	"cmp"
	"fmt"
	"reflect"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/durable"
	"github.com/kith-nearby/kith/internal/life"
	"github.com/kith-nearby/kith/internal/stack"
)

// kind is a kind that was given to Add.
type kind struct {
	host.Spec
	policy  life.Policy
	durable bool
}

// Add registers a kind, whose actors then run as on a node: with their Policy, timers, requests,
// children, Calls and Track. A zero Policy is the default of node.Kind. With isDurable, the kind
// has the scope node.Durable, and a database in memory. Mailboxes have no bound.
func (w *World) Add(spec host.Spec, isDurable bool) {
	p := &spec.Policy
	k := &kind{durable: isDurable, policy: life.Policy{
		AfterPanic: p.Restart != host.Temporary, AfterStop: p.Restart == host.Permanent,
		Backoff: p.Backoff, MaxBackoff: p.MaxBackoff, MaxRestarts: p.MaxRestarts, Window: p.Window, Cooldown: p.Cooldown,
	}}
	if reflect.ValueOf(spec.Policy).IsZero() {
		k.policy = life.Default
	}
	if spec.Name = cmp.Or(spec.Name, spec.Kind.String()); isDurable {
		wrapped := &durable.Kind{Name: spec.Name, New: spec.New, Mailbox: cmp.Or(spec.Mailbox, host.Default().Mailbox)}
		wrapped.Predecessors = func(id uint64) []actors.Address { return w.predecessors(actors.Address{Kind: spec.Kind, ID: id}) }
		spec.New, k.policy.AfterPanic, k.policy.AfterStop = wrapped.Wrap, false, false
	}
	k.Spec, w.kinds[spec.Kind] = spec, k
}

// Serve sets the handler of the Calls of added kinds. Each Result arrives within Faults.Delay.
func (w *World) Serve(handle func(request any) (any, error)) { w.serve = handle }

func (w *World) call(from actors.Address, e *actors.Effect) {
	request, added := e.Value, w.kinds[from.Kind] != nil
	_, asks := request.(actors.Request)
	switch commit, commits := request.(*durable.Commit); {
	case commits:
		w.commit(from, commit)
	case asks && len(w.kinds) == 0: // the test answers it
	case life.Handles(request):
		w.seat(from).apply(e)
	case added:
		result := &actors.Result{Request: request, Err: host.ErrNoService}
		if w.serve != nil {
			result.Value, result.Err = w.serve(request)
		}
		w.post(from, w.life[from], result, w.delay())
	}
}

// guard runs f, which belongs to an actor, and reports whether it has returned. Only the panics of
// added kinds are recovered.
func (w *World) guard(who actors.Address, f func()) (returned bool) {
	if w.kinds[who.Kind] != nil {
		defer func() {
			if v := recover(); v != nil {
				w.crashed(who, fmt.Errorf("panic: %v, at %s", v, stack.OfPanic()))
			}
		}()
	}
	f()
	return true
}

func (w *World) crashed(who actors.Address, err error) {
	k := w.kinds[who.Kind]
	if k == nil {
		panic(fmt.Sprintf("actorstest: actor %v crashed: %v", who, err))
	}
	w.Crashes = append(w.Crashes, fmt.Errorf("actor %s:%d: %w", k.Name, who.ID, err))
}

// record is a life.Record with its timer.
type record struct {
	life.Record
	previous actors.Core // for Policy.Init
	timer    int         // the number of its current setting
}

// restart asks for the start that a supervisor has scheduled.
type restart struct{ actors.Begin }

// spawn starts an actor of an added kind with l, or disposes of l.
func (w *World) spawn(to actors.Address, l *letter) {
	var first actors.Message
	k, pending := w.kinds[to.Kind], false
	birth, isChild := l.message.(*life.Birth)
	if isChild && w.cores[birth.Parent] == nil { // its node has died meanwhile
		return
	} else if isChild {
		first = birth.First
	} else if first, pending = w.admit(to, l); first == nil {
		return
	}
	var core actors.Core
	returned := w.guard(to, func() { core = k.New(to.ID, w.local(to)) })
	switch {
	case core == nil && isChild && returned:
		w.signalTo(to, birth.Parent, birth.Failed(actors.NoActor))
	case core == nil && isChild:
		w.signalTo(to, birth.Parent, birth.Failed(actors.Panicked))
	case core == nil:
		if !returned {
			w.supervise(to, nil, actors.Panicked)
		}
		w.refuse(to, l, host.ErrNoActor)
	default:
		w.life[to]++
		w.cores[to] = core
		if s := w.seat(to); isChild {
			s.Adopt(birth)
		}
		if l.monitor != nil {
			l.monitor.attached = true
		}
		if !pending {
			w.hand(to, l, first)
			return
		}
		w.step(to, first)
		l.start = false
		w.deliverLetter(to, l)
	}
}

// admit returns the first message of an actor without a parent, or nil if it must not start. If
// pending is set, l follows that message.
func (w *World) admit(to actors.Address, l *letter) (first actors.Message, pending bool) {
	k, r := w.kinds[to.Kind], w.records[to]
	_, scheduled := l.message.(*restart)
	if r == nil {
		r = &record{}
	}
	restarted, ok := r.Admit(scheduled)
	if !ok {
		w.refuse(to, l, host.ErrCrashLoop)
		return nil, false
	}
	if restarted {
		w.schedule(to, r, k.policy.Window)
	}
	switch {
	case !restarted || !k.policy.AfterPanic:
		return l.message, false
	case k.Policy.Init != nil:
		return k.Policy.Init(r.previous), !scheduled
	}
	return &actors.Begin{}, !scheduled
}

// supervise handles the end of an actor without a parent.
func (w *World) supervise(who actors.Address, core actors.Core, why actors.ExitReason) {
	k := w.kinds[who.Kind]
	if k == nil || k.policy.Window == 0 || why == actors.Stopped && !k.policy.AfterStop {
		return
	}
	if w.records[who] == nil {
		w.records[who] = &record{}
	}
	r := w.records[who]
	r.previous = core
	r.timer++
	if after, set := r.Fail(w.Now, &k.policy); set {
		w.schedule(who, r, after)
	}
	if r.Stopped {
		_ = k.escalate(who)
	}
}

func (k *kind) escalate(who actors.Address) error {
	err := fmt.Errorf("%w: actor %s:%d", host.ErrCrashLoop, k.Name, who.ID)
	if k.Policy.Escalate != nil {
		k.Policy.Escalate(err)
	}
	return err
}

func (w *World) schedule(who actors.Address, r *record, after time.Duration) {
	r.timer++
	k, timer := w.kinds[who.Kind], r.timer
	w.background(after, func() {
		switch {
		case r.timer != timer:
		case r.Expire(&k.policy):
			w.schedule(who, r, k.policy.Window)
			w.deliverLetter(who, &letter{message: &restart{}, start: true})
		default:
			delete(w.records, who)
		}
	})
}
