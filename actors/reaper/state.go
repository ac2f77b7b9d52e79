package reaper

import (
	"math/rand/v2"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// State is the Core of a node's reaper.
type State struct {
	cfg  *Config
	rand *rand.Rand

	stood  registry.Standing // how the own instance stands
	begun  bool              // Begin has come
	asks   []actors.Ask      // Retire has come: who waits for the end…
	leave  time.Time         // …which comes then, whatever Redis says
	wall   time.Time         // the host's time of the last Step…
	now    time.Time         // …and the same without steps back
	wakeAt time.Time         // when the next Tick is due, by the host's time

	ops    []op
	cycle  cycle
	lag    time.Duration // how late this cycle began
	lease  lease
	grace  time.Time // G ends
	sample sample

	subjects  []*subject // by instance
	graves    []grave    // deaths that gossip has shown, by life
	view      registry.View
	votes     []registry.Vote
	rivals    map[string][]registry.Life // who is alive in gossip, by name
	latest    map[string]uint64          // the registry's epoch of each name
	complete  bool                       // our gossip shows every instance that beats
	selfBeats bool                       // the last List had the own instance, well
	overfull  bool                       // there were more instances than MaxInstances
	stepped   time.Time                  // when a clock was last seen to step

	claims []model.Instance // to be claimed in this cycle
	held   int              // by the brake, of those
	brake  limiter
	steady steadiness
	job    *job
	sweep  *sweep
	swept  time.Time // when the last sweep began
	sweeps uint64

	counts    counts
	purged    Purged
	purgeLeft int // what the purge, and the sweep, may issue in this cycle
	sweepLeft int
}

// New returns the reaper of a node, which does nothing before a Begin and a
// Stood with Serving. Tokens of the lease come from rand.
func New(cfg *Config, rand *rand.Rand) *State { return &State{cfg: cfg, rand: rand} }

var _ actors.Core = (*State)(nil)

// turn is one Step.
type turn struct {
	*State
	out *actors.Outbox
}

// Step handles one message.
func (s *State) Step(now time.Time, m actors.Message, out *actors.Outbox) {
	t := turn{State: s, out: out}
	t.follow(now)
	t.giveUp()
	t.distrust()
	switch m := m.(type) {
	case *actors.Begin:
		t.begun = true
	case *protocol.Stood:
		t.onStood(m)
	case *protocol.Done:
		t.onDone(m)
	case *actors.Tick:
		t.wakeAt = time.Time{}
	case *protocol.Retire:
		t.onRetire(m)
	case *protocol.Inspect:
		t.onInspect(m)
	default:
		protocol.Count(out, protocol.Unhandled, 1)
	}
	t.proceed()
}

// follow takes the host's time. It may be set back; what was waited for then
// counts on from where it was.
func (t *turn) follow(now time.Time) {
	if t.wall.IsZero() {
		t.now = now
	} else {
		t.now = t.now.Add(max(0, now.Sub(t.wall)))
	}
	if now.Before(t.wall) {
		t.wakeAt = time.Time{}
	}
	t.wall = now
}

// proceed begins whatever is due and may be begun.
func (t *turn) proceed() {
	if t.asks != nil {
		t.retire()
		return
	}
	if !t.begun || !t.serving() {
		return
	}
	if t.cycle.step == idle && !t.now.Before(t.cycle.due) {
		t.startCycle()
	}
	if t.lease.leading && t.cycle.proven {
		t.ask()
		t.nextClaim()
		t.purge()
		t.sweepOn()
	}
	t.rearm()
}

// rearm asks for the earliest Tick that is needed.
func (t *turn) rearm() {
	next := t.now.Add(t.cfg.Lease)
	if t.cycle.step == idle && t.now.Before(t.cycle.due) {
		next = t.cycle.due
	}
	for i := range t.ops {
		at := t.ops[i].at
		if !t.ops[i].gone.IsZero() {
			at = t.ops[i].gone
		}
		if at = at.Add(t.cfg.patience()); at.Before(next) {
			next = at
		}
	}
	if t.lease.leading && t.lease.until.Before(next) {
		next = t.lease.until
	}
	if at := t.wall.Add(max(0, next.Sub(t.now))); t.wakeAt.IsZero() || !at.Equal(t.wakeAt) {
		t.wakeAt = at
		t.out.Timer(at)
	}
}

func (s *State) serving() bool { return s.stood.Phase == registry.Serving && s.stood.Name != "" }

// onStood takes in how the instance stands. Another life begins with nothing.
func (t *turn) onStood(m *protocol.Stood) {
	was := t.stood
	t.stood = m.Standing
	if was.Life != t.stood.Life {
		t.stepDown(false)
		*t.State = State{
			cfg: t.cfg, rand: t.rand, begun: t.begun, stood: t.stood, asks: t.asks, leave: t.leave,
			wall: t.wall, now: t.now, ops: t.abandoned(), counts: t.counts,
		}
		return
	}
	if !t.serving() {
		if t.yield(); t.lease.leading || t.lease.token != "" {
			t.stepDown(true)
		}
	}
	if t.stood.Lost && !was.Lost {
		t.startGrace()
	}
}

// onRetire begins to give back the lease.
func (t *turn) onRetire(m *protocol.Retire) {
	if t.asks == nil {
		t.stepDown(true)
		t.leave = t.now.Add(t.cfg.patience())
	}
	t.asks = append(t.asks, m.Ask)
}

// retire goes on with that. An acquisition under way must be answered first,
// since commands may overtake each other.
func (t *turn) retire() {
	if t.lease.owed != "" && t.now.Before(t.leave) {
		next := t.leave
		if again := t.lease.tried.Add(t.cfg.Deadline()); !t.free(slotLease) {
			// Its answer, or giving it up, leads here again.
		} else if !t.now.Before(again) {
			t.lease.tried = t.now
			t.do(slotLease, registry.Resign{Token: t.lease.owed})
		} else if again.Before(next) {
			next = again
		}
		t.out.Timer(t.wall.Add(next.Sub(t.now)))
		return
	}
	for _, ask := range t.asks {
		t.out.Reply(ask, true)
	}
	t.out.Stop()
}
