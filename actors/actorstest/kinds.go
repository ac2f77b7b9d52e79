package actorstest

import (
	"cmp"
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/sys/stack"
)

// kind is a kind that was given to Add.
type kind struct {
	host.Spec
	supervisor life.Supervisor
	durable    bool
}

// Add registers a kind, whose actors then run as on a node: with their Policy, timers, requests,
// children, Calls and Track. With isDurable, the kind
// has the scope node.Durable, and a database in memory. Mailboxes have no bound.
func (w *World) Add(spec host.Spec, isDurable bool) {
	p := spec.Policy.WithDefaults()
	policy := life.Policy{
		AfterPanic: p.Restart != host.Temporary, AfterStop: p.Restart == host.Permanent,
		Backoff: p.Backoff, MaxBackoff: p.MaxBackoff, MaxRestarts: p.MaxRestarts, Window: p.Window, Cooldown: p.Cooldown,
	}
	if spec.Name = cmp.Or(spec.Name, spec.Kind.String()); isDurable {
		wrapped := &durable.Kind{Name: spec.Name, New: spec.New, Mailbox: spec.Mailbox}
		wrapped.Predecessors = func(id uint64) []actors.Address { return w.predecessors(actors.Address{Kind: spec.Kind, ID: id}) }
		spec.New, policy.AfterPanic, policy.AfterStop = wrapped.Wrap, false, false
	}
	supervisor := life.Supervisor{Policy: policy, Init: p.Init, OnLimit: p.Escalate, After: w.restartAfter}
	if old := w.kinds[spec.Kind]; old != nil { // a kind that is added again keeps its pending restarts
		supervisor.Records = old.supervisor.Records
	}
	w.kinds[spec.Kind] = &kind{Spec: spec, supervisor: supervisor, durable: isDurable}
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
				if hook := w.kinds[who.Kind].OnPanic; hook != nil {
					hook(who.ID, v)
				}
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

// spawn starts an actor of an added kind with l, or disposes of l.
func (w *World) spawn(to actors.Address, l *letter) {
	var admission life.Admission
	k, first := w.kinds[to.Kind], l.message
	birth, isChild := l.message.(*life.Birth)
	if isChild {
		if w.cores[birth.Parent] == nil { // its node has died meanwhile
			return
		}
		first = birth.First
	} else {
		var admitted bool
		if admission, admitted = k.supervisor.Admit(to, first); !admitted {
			w.refuse(to, l, host.ErrCrashLoop)
			return
		}
	}
	var core actors.Core
	returned := w.guard(to, func() {
		first = k.supervisor.First(admission, first)
		core = k.New(to.ID, w.local(to))
	})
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
		if !admission.Pending {
			w.hand(to, l, first)
			return
		}
		w.step(to, first)
		l.start = false
		w.deliverLetter(to, l)
	}
}

// supervise handles the end of an actor without a parent.
func (w *World) supervise(who actors.Address, core actors.Core, why actors.ExitReason) {
	k := w.kinds[who.Kind]
	if k == nil || !k.supervisor.Counts(core, why) {
		return
	}
	if k.supervisor.Fail(w.Now, who, core) {
		_ = k.escalate(who)
	}
}

func (w *World) coolsDown(who actors.Address) bool {
	k := w.kinds[who.Kind]
	return k != nil && !k.durable && k.supervisor.Refuses(who)
}

func (k *kind) escalate(who actors.Address) error {
	return k.supervisor.Escalate(fmt.Sprintf("%s:%d", k.Name, who.ID))
}

// restartAfter is life.Supervisor.After. A cancelled timer stays in flight, and does nothing.
func (w *World) restartAfter(who actors.Address, d time.Duration, expire func() bool) (cancel func()) {
	w.background(d, func() {
		if expire() {
			w.deliverLetter(who, &letter{message: &life.Restart{}, start: true})
		}
	})
	return func() {}
}
