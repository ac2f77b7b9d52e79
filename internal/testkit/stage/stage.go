package stage

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/actorstest"
	"github.com/kith-nearby/kith/actors/instance"
	"github.com/kith-nearby/kith/actors/ledger"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/internal/testkit/worldtest"
	"github.com/kith-nearby/kith/presence"
)

// workloadKind is the kind of the actor that takes the messages for a node's users and rooms.
const workloadKind = protocol.RoomKind

var start = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// Stage is a cluster in one test.
type Stage struct {
	Plan  *Plan
	Redis *registrytest.Redis
	World *worldtest.World
	Tally Tally // what has happened
	Exact bool  // note when each life is gone, which costs time; set before Run

	cfg    registry.Config
	rng    *rand.Rand
	procs  []*process // all there ever were; a process's number is its place + 1
	slots  []*slot
	server serverState
	gossip gossip
	judge  judge
	town   town
	redisC *actorstest.Clock

	busy     bool      // the part in which things go wrong
	unsettle time.Time // until when something was wrong
	failure  string
}

// slot is a machine on which one process runs at a time, unless somebody starts
// a second.
type slot struct {
	name      string
	clock     *actorstest.Clock
	addresses registry.Addresses
	sick      int
	moves     int // how often it has changed its addresses
}

// New returns the cluster of a plan before its first second.
func New(p *Plan) *Stage {
	s := &Stage{Plan: p, Tally: Tally{}, cfg: Configs[p.Config], busy: true}
	if s.cfg.Heartbeat == 0 {
		s.cfg = registry.Default()
	}
	w := worldtest.NewWorld(p.Seed, start)
	s.World, s.rng = w, w.Rand
	w.Factory, w.Do, w.Stand, w.Watch = s.make, s.do, s.stand, s.watch
	w.Route = func(from, to actors.Address) actors.Address {
		if to.Kind == protocol.UserKind {
			to.Kind = workloadKind
		}
		return actors.Address{Kind: to.Kind, ID: from.ID}
	}
	s.town.peers = map[model.RoomKey][]protocol.RollPeer{}
	s.Redis = registrytest.NewRedis(s.cfg)
	if p.has(Failover) {
		s.Redis.Remember(64)
	}
	s.redisC = w.NewClock(time.Duration(s.rng.Int64N(int64(2*time.Hour)))-time.Hour, 1)
	s.Redis.OnWrite = s.judge.wrote
	s.judge.begin(s)
	s.gossip.begin(s)
	for i := range p.Nodes {
		s.addSlot(i)
	}
	return s
}

func (s *Stage) addSlot(i int) {
	offset, rate := time.Duration(0), 1.0
	if s.Plan.Skew {
		offset, rate = time.Duration(s.rng.Int64N(int64(2*time.Hour)))-time.Hour, 0.9+0.2*s.rng.Float64()
	}
	name := string(rune('a' + i))
	s.slots = append(s.slots, &slot{
		name: name, clock: s.World.NewClock(offset, rate),
		addresses: registry.Addresses{Public: "http://" + name, Gossip: name + ":7946"},
	})
}

// Run plays the plan, and then lets everything come to rest. It returns what is
// wrong, or "".
func (s *Stage) Run() string {
	for i := range s.slots {
		delay := time.Duration(s.rng.Int64N(int64(3 * time.Second)))
		s.World.After(delay, func() { s.launch(i, false) })
	}
	for _, f := range s.Plan.Faults {
		s.World.After(f.At, func() { s.happen(f) })
	}
	s.World.After(time.Second, s.second)
	if s.Exact {
		s.tenth()
	}
	end := start.Add(s.Plan.Length)
	for s.World.Now.Before(end) && s.failure == "" {
		s.World.RunFor(min(20*time.Second, end.Sub(s.World.Now)))
	}
	s.busy = false
	s.rest()
	return s.failure
}

// rest lets all faults end, and then as long pass as it may take until nothing is
// left to do. Then all must be well.
func (s *Stage) rest() {
	for s.settle(); s.failure == "" && !s.quiet(); {
		s.settle() // the last may have found only now that it has to end
	}
	if s.failure == "" {
		s.judge.end()
		s.judge.count()
	}
}

// settle waits for the end of all faults, and sees to it that somebody is there.
func (s *Stage) settle() {
	for s.failure == "" && s.World.Now.Before(s.unsettle) {
		s.World.RunFor(min(20*time.Second, s.unsettle.Sub(s.World.Now)))
	}
	if !slices.ContainsFunc(s.procs, (*process).alive) {
		s.launch(0, false) // somebody must be there to clean up
	}
	s.unsettle = s.World.Now
	s.judge.settled = s.World.Now
}

// quiet lets as long pass as it may take; false if it was disturbed.
func (s *Stage) quiet() bool {
	end := s.World.Now.Add(s.quietFor())
	// Most histories end once all is well; the others go on, so that what comes
	// late is seen too.
	early := s.World.Now.Add(s.cfg.Stale + 2*s.cfg.Confirm)
	for s.failure == "" && s.World.Now.Before(end) {
		s.World.RunFor(20 * time.Second)
		if s.unsettle.After(s.judge.settled) {
			return false
		}
		if s.Plan.Seed%4 != 0 && s.World.Now.After(early) && s.failure == "" && s.judge.well() {
			break
		}
	}
	return true
}

// quietFor is how long it may take until all that is dead is gone: U until those
// of whom gossip knows nothing may be judged, G after the last outage, the brake
// for one after the other, two sweeps, and T.
func (s *Stage) quietFor() time.Duration {
	return s.cfg.Unknown + s.cfg.Grace + 3*s.cfg.Within() + 3*s.cfg.Confirm + 30*time.Second
}

// second is what happens each second.
func (s *Stage) second() {
	s.redisTime()
	s.gossip.second()
	s.judge.second()
	s.World.After(time.Second, s.second)
}

func (s *Stage) redisTime() {
	s.Redis.Now = presence.Millis(s.redisC.At(s.World.Now).UnixMilli())
}

// disturb notes that something is wrong until d from now.
func (s *Stage) disturb(d time.Duration) {
	if at := s.World.Now.Add(d); at.After(s.unsettle) {
		s.unsettle = at
	}
}

// fail notes the first thing that is wrong.
func (s *Stage) fail(invariant, format string, args ...any) {
	if s.failure == "" && s.judge.trying {
		s.failure = format
	} else if s.failure == "" {
		s.failure = fmt.Sprintf("invariant %s at %v: ", invariant, s.World.Now.Sub(start).Truncate(time.Millisecond)) + fmt.Sprintf(format, args...)
		s.note("FAILED %s", s.failure)
	}
}

// note writes a line of the trace.
func (s *Stage) note(format string, args ...any) {
	if s.World.Tracing {
		s.World.Trace = append(s.World.Trace, s.World.Now.Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
	}
}

func (s *Stage) make(to actors.Address, _ time.Time) actors.Core {
	p := s.procs[to.ID-1]
	switch to.Kind {
	case protocol.InstanceKind:
		return instance.New(&instance.Config{Config: s.cfg, Name: p.slot.name, Addresses: p.addresses}, p.rng)
	case protocol.ReaperKind:
		cfg := reaper.Default()
		cfg.Config = s.cfg
		return reaper.New(&cfg, rand.New(rand.NewPCG(p.rng.Uint64(), 1)))
	case protocol.LedgerKind:
		return ledger.NewShared(&s.cfg, func(model.Instance) (mesh.Node, bool) { return 1, true })
	}
	p.workload = &workload{s: s, p: p}
	return p.workload
}

// Tally counts what has happened, by name.
type Tally map[string]int

func (t Tally) add(name string) { t[name]++ }

// Add adds what others counted.
func (t Tally) Add(others Tally) {
	for name, n := range others {
		t[name] += n
	}
}

func (t Tally) String() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(t)) {
		fmt.Fprintf(&b, "%9d %s\n", t[name], name)
	}
	return b.String()
}
