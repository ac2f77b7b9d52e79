package stage

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// process is one run of a node.
type process struct {
	s    *Stage
	id   uint64
	at   int // its slot
	slot *slot
	// Where it is reached; a slot may move.
	addresses registry.Addresses
	rng       *rand.Rand
	workload  *workload

	born, died time.Time // died zero = it lives
	frozen     bool
	thaws      time.Time

	standing registry.Standing
	phased   time.Time       // when its phase last changed
	lives    []registry.Life // that it has been; the last is the present one

	stopping bool // SIGTERM has come
	restart  time.Duration
	asked    map[actors.Ask]func()
	left     bool      // said goodbye in gossip
	failed   bool      // a command failed after SIGTERM
	beat     time.Time // when Redis last had a beat of it
	watch    watch

	countdown int // commands until it dies; 0 = it does not
	after     bool
	again     time.Duration
	broken    int // 1 + how many items of its next Reap are carried out before it dies; 0 = it does not
}

func (p *process) address(k actors.Kind) actors.Address { return actors.Address{Kind: k, ID: p.id} }

func (p *process) all() []actors.Address {
	return []actors.Address{p.address(protocol.InstanceKind), p.address(protocol.ReaperKind), p.address(protocol.LedgerKind), p.address(workloadKind)}
}

func (p *process) alive() bool { return p.died.IsZero() }

// runs says whether it does anything.
func (p *process) runs() bool { return p.died.IsZero() && !p.frozen }

// now is the time by its own clock.
func (p *process) now() time.Time { return p.slot.clock.At(p.s.World.Now) }

func (p *process) String() string { return fmt.Sprintf("%s/%d", p.slot.name, p.id) }

// life is the one that it leads now; zero before it has registered.
func (p *process) life() registry.Life {
	if len(p.lives) == 0 {
		return registry.Life{}
	}
	return p.lives[len(p.lives)-1]
}

// launch starts a process in a slot.
func (s *Stage) launch(at int, second bool) {
	if !second && s.running(at) != nil {
		return
	}
	p := &process{
		s: s, id: uint64(len(s.procs) + 1), at: at, slot: s.slots[at], addresses: s.slots[at].addresses, born: s.World.Now,
		rng: rand.New(rand.NewPCG(s.rng.Uint64(), 2)), asked: map[actors.Ask]func(){},
	}
	s.procs = append(s.procs, p)
	s.note("start %v", p)
	s.Tally.add("process started")
	s.World.Wear(p.slot.clock, p.all()...)
	s.gossip.join(p)
	s.World.Start(p.address(protocol.LedgerKind), &protocol.Stood{})
	s.World.Start(p.address(workloadKind), &actors.Begin{})
	s.World.Start(p.address(protocol.ReaperKind), &actors.Begin{})
	s.World.Start(p.address(protocol.InstanceKind), &actors.Begin{})
}

// running is the process of a slot that was started last and lives, or nil.
func (s *Stage) running(at int) *process {
	for i := len(s.procs) - 1; i >= 0; i-- {
		if p := s.procs[i]; p.at == at && p.alive() {
			return p
		}
	}
	return nil
}

// end ends a process at once, and starts another after a while; 0 = never.
func (s *Stage) end(p *process, again time.Duration) {
	if !p.alive() {
		return
	}
	s.note("end %v %v", p, p.life().Instance)
	s.World.Crash(p.all()...)
	p.died, p.frozen = s.World.Now, false
	s.judge.died(p)
	if again > 0 {
		s.disturb(again + 10*time.Second)
		s.World.After(again, func() { s.launch(p.at, false) })
	}
}

func (s *Stage) freeze(p *process, d time.Duration) {
	if !p.runs() {
		return
	}
	p.frozen, p.thaws = true, s.World.Now.Add(d)
	p.watch.listed = time.Time{}
	s.note("freeze %v for %v", p, d)
	s.World.Freeze(p.all()...)
	s.disturb(d)
	at := p.thaws
	s.World.After(d, func() {
		if p.thaws == at {
			s.thaw(p)
		}
	})
}

func (s *Stage) thaw(p *process) {
	if !p.alive() || !p.frozen {
		return
	}
	s.note("thaw %v", p)
	p.frozen, p.thaws = false, s.World.Now
	s.disturb(3 * s.cfg.Heartbeat) // it may find that it has to end
	if p.stopping {
		s.disturb(s.farewell() + p.restart)
	}
	s.World.Thaw(p.all()...)
	s.gossip.thawed(p)
}

// rouse lets go of a process, as if whatever held it had ended just now.
func (s *Stage) rouse(p *process) {
	s.Tally.add("roused at its claim")
	for _, o := range s.server.outages {
		if o.kind == Cut && o.node == p.at {
			o.until = s.World.Now
		}
	}
	s.thaw(p)
}

// stand hears how an instance stands.
func (s *Stage) stand(from actors.Address, standing *registry.Standing) {
	p := s.procs[from.ID-1]
	was := p.standing
	if p.standing.Phase != standing.Phase {
		p.phased = p.s.World.Now
	}
	p.standing = *standing
	s.Tally.add("standing " + standing.Phase.String())
	if standing.Lost {
		s.Tally.add("standing lost")
	}
	if standing.Epoch != 0 && standing.Life != p.life() {
		p.lives = append(p.lives, standing.Life)
		s.judge.newLife(p)
		s.gossip.meta(p)
	}
	s.judge.stood(p, &was)
	s.World.Send(p.address(protocol.LedgerKind), &protocol.Stood{Standing: *standing})
	if standing.Exit && !was.Exit {
		s.Tally.add("standing exit")
		again := time.Duration(0)
		if standing.Phase != registry.Fenced {
			again = 2 * time.Second
		}
		s.disturb(2 * time.Second)
		s.World.After(time.Second, func() { s.term(p, again) })
	}
}

// watch sees the answers to Retire.
func (s *Stage) watch(from actors.Address, e *actors.Effect) {
	if e.Kind != actors.Reply {
		return
	}
	p := s.procs[from.ID-1]
	if then := p.asked[e.Ask]; then != nil {
		delete(p.asked, e.Ask)
		s.World.After(0, then)
	}
}

// The deadlines of a node that ends.
const (
	drainFor  = 10 * time.Second
	resignFor = 10 * time.Second
	goodbye   = time.Second
)

// farewell is how long a graceful end may take.
func (s *Stage) farewell() time.Duration { return drainFor + 2*resignFor + s.cfg.TTL }

// term is SIGTERM: the node drains, deletes its rows, retires its reaper and its
// instance, leaves gossip and ends.
func (s *Stage) term(p *process, again time.Duration) {
	if !p.alive() || p.stopping {
		return
	}
	p.stopping, p.restart = true, again
	s.note("SIGTERM %v", p)
	s.disturb(s.farewell() + again)
	s.World.Send(p.address(protocol.InstanceKind), &protocol.Drain{})
	next := sync.OnceFunc(func() {
		if p.alive() {
			s.retire(p)
		}
	})
	s.ask(p, protocol.LedgerKind, next)
	s.later(p, drainFor, next)
}

// later does f after d of p's running time.
func (s *Stage) later(p *process, d time.Duration, f func()) {
	s.World.After(d, func() {
		if p.frozen {
			s.later(p, p.thaws.Sub(s.World.Now)+time.Millisecond, f)
			return
		}
		if p.alive() {
			f()
		}
	})
}

func (s *Stage) retire(p *process) {
	instanceNext := sync.OnceFunc(func() {
		s.ask(p, protocol.InstanceKind, func() {
			s.judge.retired(p)
			s.gossip.leave(p)
			s.later(p, goodbye, func() {
				s.Tally.add("graceful end")
				s.end(p, p.restart)
			})
		})
	})
	s.ask(p, protocol.ReaperKind, instanceNext)
	s.later(p, resignFor, instanceNext)
}

func (s *Stage) ask(p *process, kind actors.Kind, then func()) {
	ask := actors.Ask(len(p.asked)+1) + actors.Ask(kind)*100
	p.asked[ask] = then
	s.World.Send(p.address(kind), &protocol.Retire{Ask: ask})
}
