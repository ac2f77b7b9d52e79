package instance

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// State is the Core of this process in the registry.
type State struct {
	cfg  *Config
	rand *rand.Rand

	phase registry.Phase
	life  registry.Life // while Fenced the last one; zero before the first
	until time.Time     // see registry.Standing; zero unless Serving
	begun time.Time     // zero before Begin

	boot  registry.Boot // of the life to be registered
	tried bool          // Redis may have registered boot

	last     attempt
	doubt    time.Time // see began
	due      time.Time // when the next command is to go
	failures int       // in a row
	wake     time.Time // when the next Tick is due; zero = none

	acked  time.Time       // start of the last acknowledged attempt; zero = never
	heard  time.Time       // when its answer came
	stored presence.Millis // the same by Redis TIME, at which it was carried out
	seq    uint64          // count of beats, as Redis has it
	marker string          // of the data that answered last; "" = not known
	server string          // the same of the server

	lost     bool // Lost is to be said when next Serving
	draining bool
	nudged   bool // since the last acknowledged attempt
	exited   bool // Exit has been said, and holds until the next acknowledged one
	namesake bool // another process has the name

	farewell farewell
	counts   Counts
}

// New returns the Core of a process that nobody has registered. It does nothing
// before Begin. Boot ids, markers and jitter come from rand.
func New(cfg *Config, rand *rand.Rand) *State { return &State{cfg: cfg, rand: rand} }

var _ actors.Core = (*State)(nil)

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	if s.phase == registry.Retired {
		return
	}
	turn := turn{State: s, now: now, out: out}
	turn.expire()
	switch m := m.(type) {
	case *protocol.Done:
		turn.onDone(m)
	case *actors.Tick:
		s.wake = time.Time{}
	case *actors.Begin:
		turn.onBegin()
	case *protocol.Nudged:
		turn.onNudged()
	case *protocol.Drain:
		turn.onDrain()
	case *protocol.Retire:
		turn.onRetire(m)
	case *protocol.Inspect:
		turn.onInspect(m)
	default:
		protocol.Count(out, protocol.Unhandled, 1)
	}
	turn.proceed()
}

// turn is one Step: the state, the time, and where effects go.
type turn struct {
	*State
	now time.Time
	out *actors.Outbox
}

// reached says whether at has come, by either clock.
func (t *turn) reached(at time.Time) bool { return registry.Reached(t.now, at) }

// proceed does all that is due, whatever the message was.
func (t *turn) proceed() {
	if t.phase == registry.Retired || t.begun.IsZero() {
		return
	}
	t.giveUp()
	if t.farewell.begun {
		t.giveBack()
	} else {
		t.considerExit()
		t.next()
	}
	if t.phase != registry.Retired {
		t.rearm()
	}
}

// next asks Redis the next thing, once it is due.
func (t *turn) next() {
	switch {
	case t.last.open || t.namesake || !t.reached(t.due):
	case t.registered():
		t.beat()
	default:
		t.register()
	}
}

// registered says whether there is a life that may be written.
func (s *State) registered() bool {
	return s.phase == registry.Serving || s.phase == registry.Paused
}

// standing is how the instance stands, without Lost, which is said once.
func (s *State) standing() registry.Standing {
	return registry.Standing{Life: s.life, Phase: s.phase, Until: s.until, Draining: s.draining, Exit: s.exited}
}

// stand tells the node and the reaper.
func (t *turn) stand(s registry.Standing) {
	protocol.Stand(t.out, &s)
	t.out.Send(protocol.Reaper, &protocol.Stood{Standing: s})
}

// rearm asks for a Tick at the earliest time at which something may be due. The
// host waits for a time of day, so the time left is what counts: the wall clock
// may have been set since.
func (t *turn) rearm() {
	left := time.Duration(math.MaxInt64)
	consider := func(at time.Time) {
		left = min(left, at.Sub(t.now), at.Round(0).Sub(t.now.Round(0)))
	}
	if t.last.open {
		consider(t.last.start.Add(patience * t.cfg.Deadline()))
	} else if !t.namesake {
		consider(t.due)
	}
	if t.phase == registry.Serving {
		consider(t.until)
	}
	if t.mayExit() {
		consider(t.exitAt())
	}
	if t.farewell.begun {
		consider(t.farewell.quit)
	}
	if left == math.MaxInt64 {
		return
	}
	if at := t.now.Add(left); !at.Equal(t.wake) {
		t.wake = at
		t.out.Timer(at)
	}
}
