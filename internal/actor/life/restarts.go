package life

import (
	"fmt"
	"slices"
	"time"

	"github.com/kith-nearby/kith/actors"
)

// Policy is the part of host.Policy that decides whether and when an actor restarts.
type Policy struct {
	AfterPanic, AfterStop bool
	Backoff, MaxBackoff   time.Duration
	MaxRestarts           int
	Window, Cooldown      time.Duration
}

// Restarts reports whether an exit calls for a restart. An actor that could not start counts as crashed.
func (p *Policy) Restarts(why actors.ExitReason) bool {
	if why == actors.Stopped {
		return p.AfterStop
	}
	return p.AfterPanic
}

// Failures holds the times of an actor's recent failures, at most Policy.MaxRestarts.
type Failures []time.Time

// Add records a failure. It returns the wait before the restart, or reports that the limit is
// exceeded and forgets all failures.
func (f *Failures) Add(now time.Time, p *Policy) (backoff time.Duration, exceeded bool) {
	recent := slices.IndexFunc(*f, func(at time.Time) bool { return now.Sub(at) < p.Window })
	if recent < 0 {
		recent = len(*f)
	}
	if *f = append((*f)[recent:], now); len(*f) > p.MaxRestarts {
		*f = nil
		return 0, true
	}
	backoff = p.Backoff
	for n := len(*f); n > 1 && 0 < backoff && backoff < p.MaxBackoff; n-- {
		backoff += min(backoff, p.MaxBackoff-backoff)
	}
	return backoff, false
}

// Supervisor applies a Policy to the actors of one kind that have no parent. It only knows actors
// that failed recently, so a healthy actor costs it no memory.
//
// The runtime serializes the calls that use Records. Counts and Escalate never do.
type Supervisor struct {
	Policy
	Init    func(previous actors.Core) actors.Message // host.Policy.Init
	OnLimit func(error)                               // host.Policy.Escalate
	// SendersRestore lets a starting message replace the message of Init, instead of following it.
	SendersRestore bool
	// After calls expire after d. If that returns true, the runtime starts the actor with a
	// *Restart. A call of expire after cancel does nothing.
	After func(who actors.Address, d time.Duration, expire func() bool) (cancel func())

	Records map[actors.Address]*Record
	closed  bool
}

// Record holds an actor's recent failures. Its timer either restarts the actor or deletes the Record.
type Record struct {
	failures Failures
	down     bool        // it has not started since its last failure
	stopped  bool        // it has exceeded MaxRestarts
	previous actors.Core // for Init
	timer    int         // the number of its current setting
	cancel   func()
}

// Restart is the starting message of a scheduled restart. The Core never receives it.
type Restart struct{ actors.Begin }

// Counts reports whether an exit is a failure, which the runtime must pass to Fail. core is nil if
// the actor could not start.
func (s *Supervisor) Counts(core actors.Core, why actors.ExitReason) bool {
	failed := why == actors.Panicked || why == actors.Stopped && s.AfterStop
	if !failed || s.Window == 0 {
		return false
	}
	c, ok := core.(interface{ PanicExcused() bool }) // see package roomactor
	return !ok || !c.PanicExcused()
}

// Fail records a failure and schedules what follows it. If the actor has exceeded its limit, the
// runtime must call Escalate.
func (s *Supervisor) Fail(now time.Time, who actors.Address, core actors.Core) (exceeded bool) {
	if s.closed {
		return false
	}
	if s.Records == nil {
		s.Records = map[actors.Address]*Record{}
	}
	r := s.Records[who]
	if r == nil {
		r = &Record{}
		s.Records[who] = r
	}
	r.down = true
	if s.Init != nil {
		r.previous = core
	}
	backoff, exceeded := r.failures.Add(now, &s.Policy)
	r.stopped = exceeded
	switch {
	case exceeded && s.Cooldown == 0: // it stays stopped
		r.disarm()
	case exceeded:
		s.schedule(who, r, s.Cooldown)
	case s.AfterPanic:
		s.schedule(who, r, backoff)
	default: // no restart follows, but the failure counts for a Window
		s.schedule(who, r, s.Window)
	}
	return exceeded
}

// Escalate reports that the named actor, which may be a child, has exceeded its limit.
func (s *Supervisor) Escalate(name string) error {
	err := fmt.Errorf("%w: actor %s failed %d times within %v", ErrCrashLoop, name, s.MaxRestarts+1, s.Window)
	if s.OnLimit != nil {
		s.OnLimit(err)
	}
	return err
}

// Refuses reports whether an actor is stopped for exceeding its limit.
func (s *Supervisor) Refuses(who actors.Address) bool {
	r := s.Records[who]
	return r != nil && r.stopped
}

// Admission says how an actor starts.
type Admission struct {
	Restarted bool // it starts for the first time since a failure
	Pending   bool // the starting message must follow the first message
	usesInit  bool
	previous  actors.Core
}

// Admit decides whether m may start an actor.
func (s *Supervisor) Admit(who actors.Address, m actors.Message) (a Admission, ok bool) {
	_, scheduled := m.(*Restart)
	r := s.Records[who]
	if r == nil || !r.down {
		// A scheduled restart is obsolete if a message has started the actor since its failure.
		return a, !scheduled
	}
	if r.stopped {
		return a, false
	}
	_, begins := m.(*actors.Begin)
	replacesInit := s.SendersRestore || begins && s.Init == nil
	pending := !scheduled && s.AfterPanic && !replacesInit
	a = Admission{Restarted: true, Pending: pending, usesInit: scheduled || pending, previous: r.previous}
	r.down, r.previous = false, nil
	s.schedule(who, r, s.Window)
	return a, true
}

// First returns the first message of an actor that m starts. It runs the application's Init, so
// the runtime must treat a panic as one of the constructor.
func (s *Supervisor) First(a Admission, m actors.Message) actors.Message {
	switch {
	case !a.usesInit:
		return m
	case s.Init != nil:
		return s.Init(a.previous)
	}
	return &actors.Begin{}
}

// Close ends the supervision, and cancels pending restarts.
func (s *Supervisor) Close() {
	s.closed = true
	for _, r := range s.Records {
		r.disarm()
	}
	clear(s.Records)
}

// schedule replaces r's timer.
func (s *Supervisor) schedule(who actors.Address, r *Record, d time.Duration) {
	r.disarm()
	timer := r.timer
	r.cancel = s.After(who, d, func() bool { return r.timer == timer && s.expire(who, r) })
}

// expire handles r's timer, and reports whether a restart is due.
func (s *Supervisor) expire(who actors.Address, r *Record) bool {
	r.stopped = false
	due := r.down && s.AfterPanic
	if due {
		s.schedule(who, r, s.Window)
	} else {
		delete(s.Records, who)
	}
	return due
}

func (r *Record) disarm() {
	r.timer++
	if r.cancel != nil {
		r.cancel()
	}
}
