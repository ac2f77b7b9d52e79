package actorstest

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// seat is the life.Runtime of an actor. Each actor of an added kind has one.
type seat struct {
	life.Life
	w       *World
	address actors.Address
	alarm   int // the number of its current setting

	ends    bool // the current Step has ended the Core
	why     actors.ExitReason
	retired bool
	keeps   bool      // the Core has left a request unanswered
	held    []*letter // for the next life of a retired actor
}

func (w *World) seat(of actors.Address) *seat {
	if w.seats[of] == nil {
		s, strategy := &seat{w: w, address: of}, life.OneForOne
		if k := w.kinds[of.Kind]; k != nil {
			strategy = life.Strategy(k.Strategy)
		}
		s.Init(s, of, strategy)
		w.seats[of] = s
	}
	return w.seats[of]
}

func (s *seat) apply(e *actors.Effect) {
	if err := s.Apply(s.w.local(s.address), e); err != nil {
		s.w.crashed(s.address, err)
		s.ends, s.why = true, actors.Panicked
	}
}

// settle follows each Step.
func (s *seat) settle() {
	if s.ends {
		s.ends = false
		s.End(s.why)
	} else if s.Unsettled() {
		s.Settle()
	}
}

func (s *seat) Step(l life.Letter) { s.w.hand(s.address, &letter{ask: l.Asker}, l.Message) }

func (s *seat) Return(l life.Letter) {
	if q := s.w.questions[l.Asker]; q != nil {
		q.handed = false
	}
	_, named := l.Message.(*life.Keyed)
	s.hold(&letter{message: l.Message, ask: l.Asker, start: named})
}

// hold keeps a letter for the actor's next life, or refuses it.
func (s *seat) hold(l *letter) {
	if l.start || len(s.held) > 0 {
		s.held = append(s.held, l)
	} else {
		s.w.refuse(s.address, l, life.ErrNoActor)
	}
}

func (s *seat) Shed(actors.Message) {}

func (s *seat) RunStopHook() {
	if hook, ok := s.w.cores[s.address].(actors.Stopper); ok {
		s.w.stepAs(stopHook{Stopper: hook}, s.address, stopHook{})
	}
}

// stopHook runs a Core's Stopping as a Step. It is also that Step's message in the trace.
type stopHook struct {
	actors.Msg
	actors.Stopper
}

func (h stopHook) Step(now time.Time, _ actors.Message, out *actors.Outbox) { h.Stopping(now, out) }

func (s *seat) Retire() {
	s.retired = true
	s.w.disarm(s.address)
	s.w.failQuestions(s.address)
}

func (s *seat) Exit(why actors.ExitReason, moved bool) {
	w, core := s.w, s.w.cores[s.address]
	w.remove(why, moved, s.address)
	if parent, ok := s.Parent(); ok {
		w.signalTo(s.address, parent, s.Farewell())
	} else {
		w.supervise(s.address, core, why)
	}
	for _, l := range s.held {
		w.deliverLetter(s.address, l)
	}
}

func (s *seat) Signal(to actors.Address, signal life.Signal) { s.w.signalTo(s.address, to, signal) }

// signalTo carries a signal. It stays on one node, so it is never lost or overtaken.
func (w *World) signalTo(from, to actors.Address, signal life.Signal) {
	_, starts := signal.(*life.Birth)
	if starts {
		w.parents[to] = from
	}
	w.carryInOrder(from, to, &letter{message: signal, start: starts})
}

func (s *seat) Alarm(at time.Time) {
	s.alarm++
	w, alarm := s.w, s.alarm
	// As on a host, an alarm for the past takes some time, so that an actor cannot stop the clock.
	w.background(max(w.global(s.address, at).Sub(w.Now), time.Millisecond), func() {
		if s.alarm == alarm && w.seats[s.address] == s {
			w.deliverLetter(s.address, &letter{message: life.Ring})
		}
	})
}

func (s *seat) ChildKind(number actors.Kind) (string, *life.Policy, error) {
	k := s.w.kinds[number]
	if k == nil || k.durable {
		return "", nil, fmt.Errorf("SpawnChild: kind %d must be given to World.Add, and must not be durable", number)
	}
	return k.Name, &k.supervisor.Policy, nil
}

func (s *seat) Restarted(actors.Address) {}

func (s *seat) Killing(actors.Kind, int32) {}

func (s *seat) Exceeded(child actors.Address) {
	s.w.crashed(s.address, s.w.kinds[child.Kind].escalate(child))
}

// related reports whether one of two actors is the parent of the other.
func (w *World) related(a, b actors.Address) bool {
	parentOfA, aIsChild := w.parents[a]
	parentOfB, bIsChild := w.parents[b]
	return aIsChild && parentOfA == b || bIsChild && parentOfB == a
}
