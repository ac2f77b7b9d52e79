package host

import (
	"cmp"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// Restart says after which exits the supervisor starts an actor again.
type Restart uint8

// The restart types, as in OTP.
const (
	Temporary Restart = iota + 1 // never
	Transient                    // after a panic
	Permanent                    // after a panic or a Stop
)

// ErrCrashLoop refuses a message that would start an actor which has exceeded its restart limit.
// The error that Policy.Escalate receives wraps it.
var ErrCrashLoop = life.ErrCrashLoop

// Policy says how each actor of a kind is supervised. The zero value restarts an actor after a
// panic, up to 5 times per minute; see WithDefaults. Durations are real time, regardless of Config.Now.
//
// A child is supervised by its parent: it restarts with its first message instead of Init's, by
// the clock of Config.Now, and crashes its parent instead of cooling down.
type Policy struct {
	Restart Restart
	// Init returns the first message after a restart. previous is the
	// Core that ended, or nil if the constructor panicked. nil = actors.Begin.
	Init func(previous actors.Core) actors.Message

	// Backoff delays a restart. It doubles with each failure in Window, up to MaxBackoff
	// (0 = it stays constant). A starting message restarts the actor at once, and follows
	// the message of Init.
	Backoff, MaxBackoff time.Duration

	// An actor that fails more than MaxRestarts times in Window is stopped: even starting
	// messages are refused. This also applies to Temporary actors.
	MaxRestarts int
	Window      time.Duration
	// Cooldown is how long that actor stays stopped. 0 = 30 s, or with Escalate until the host closes.
	Cooldown time.Duration
	// Escalate is told of it, and must not block. nil = nothing else is affected.
	Escalate func(error)
}

// WithDefaults returns the policy that applies. Restart defaults to Transient, and Window to a minute.
// Unless Escalate or Cooldown says what follows a first failure, MaxRestarts defaults to 5. Without
// Escalate, Cooldown defaults to 30 s. If no duration or limit is set, the backoff is 0.1 to 1 s,
// and a Temporary actor has no limit.
func (p Policy) WithDefaults() Policy {
	if unset := p.MaxRestarts == 0 && p.Backoff|p.MaxBackoff|p.Window|p.Cooldown == 0; unset {
		if p.Restart == Temporary && p.Escalate == nil {
			return p
		}
		p.Backoff, p.MaxBackoff, p.MaxRestarts = 100*time.Millisecond, time.Second, defaultRestarts
	}
	p.Restart, p.Window = cmp.Or(p.Restart, Transient), cmp.Or(p.Window, time.Minute)
	if p.Escalate == nil && p.Cooldown == 0 {
		p.MaxRestarts, p.Cooldown = cmp.Or(p.MaxRestarts, defaultRestarts), 30*time.Second
	}
	return p
}

const defaultRestarts = 5

func (p *Policy) validate() error {
	switch {
	case p.Restart > Permanent:
		return errors.New("the restart type must be Temporary, Transient or Permanent")
	case p.MaxRestarts < 0 || min(p.Backoff, p.MaxBackoff, p.Window, p.Cooldown) < 0:
		return errors.New("the policy has a negative value")
	}
	return nil
}

func (p *Policy) rules() life.Policy {
	return life.Policy{
		AfterPanic: p.Restart > Temporary, AfterStop: p.Restart == Permanent,
		Backoff: p.Backoff, MaxBackoff: p.MaxBackoff, MaxRestarts: p.MaxRestarts, Window: p.Window, Cooldown: p.Cooldown,
	}
}

// supervisor runs a kind's life.Supervisor in real time, for all goroutines.
type supervisor struct {
	h      *Host
	kind   *kind
	looped atomic.Bool // an actor has exceeded MaxRestarts at some time
	failed atomic.Bool // state has records

	mu    sync.Mutex
	state life.Supervisor
}

func (s *supervisor) init(h *Host, k *kind) {
	s.h, s.kind = h, k
	s.state = life.Supervisor{
		Policy: k.Policy.rules(), Init: k.Policy.Init, OnLimit: k.Policy.Escalate,
		SendersRestore: k.traits.SendersRestore, After: s.after,
	}
}

// Unsupervise ends the supervision of a kind and cancels pending restarts. Call it before
// asking Permanent actors to stop.
func (h *Host) Unsupervise(kind actors.Kind) {
	if h.kinds[kind] == nil {
		return
	}
	s := &h.kinds[kind].supervisor
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state.Close()
}

// exited handles the end of an actor, before another can start at its address.
func (s *supervisor) exited(id uint64, core actors.Core, why actors.ExitReason) {
	if !s.state.Counts(core, why) {
		return
	}
	who := s.kind.address(id)
	s.mu.Lock()
	exceeded := s.state.Fail(time.Now(), who, core)
	s.failed.Store(true)
	if exceeded {
		s.looped.Store(true)
	}
	s.mu.Unlock()
	if !exceeded {
		return
	}
	if skipped, speak := s.h.faults.lines.Allow(subject{"loop", s.kind.Kind}, s.h.clock.now()); speak {
		s.h.log.Error("actor stopped after repeated crashes", "actor", s.h.name(who), "cooldown", s.state.Cooldown, "more", skipped)
	}
	_ = s.escalate(id)
}

// escalate reports that an actor has exceeded its restart limit, and returns that as an error.
func (s *supervisor) escalate(id uint64) error {
	s.h.metrics.crashLoops.WithLabelValues(s.kind.Name).Inc()
	return s.state.Escalate(s.h.name(s.kind.address(id)))
}

// after is life.Supervisor.After.
func (s *supervisor) after(who actors.Address, d time.Duration, expire func() bool) (cancel func()) {
	timer := time.AfterFunc(d, func() {
		s.mu.Lock()
		due := expire()
		s.failed.Store(len(s.state.Records) > 0)
		s.mu.Unlock()
		if due {
			s.h.send(who, delivery{who.ID, &control{Message: &life.Restart{}, start: true, system: true}}, true)
		}
	})
	return func() { timer.Stop() }
}

// refuses reports whether an actor is stopped for exceeding MaxRestarts.
func (s *supervisor) refuses(id uint64) bool {
	if !s.looped.Load() {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.Refuses(s.kind.address(id))
}

// admit decides whether m may start an actor.
func (s *supervisor) admit(id uint64, m actors.Message) (life.Admission, bool) {
	if !s.failed.Load() {
		_, scheduled := m.(*life.Restart)
		return life.Admission{}, !scheduled
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	a, ok := s.state.Admit(s.kind.address(id), m)
	if a.Restarted {
		s.kind.restarts.Inc()
	}
	return a, ok
}
