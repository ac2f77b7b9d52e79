package host

import (
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/scratch"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// shard runs many Cores of one kind from one mailbox, as a scheduler of the BEAM runs many processes.
// That of a Registered kind is a protoactor actor. All but the fields that say otherwise belong to its turn.
type shard struct {
	h         *Host
	kind      *kind
	number    int // among the shards of its kind
	place     int // among all shards
	directory directory
	wheel     timingWheel
	rounds    []*round
	local     backlog     // what its Cores send to each other
	reported  int         // length of local that box knows
	away      []*chunk    // what they send to others, by place; nil = nothing
	touched   []int       // places that have a chunk in away
	beyond    remoteBatch // what they send to other nodes
	starting  int         // the route that holds a start which has not left, see leaveBy
	starts    bool        // local may hold a start of an application's actor
	watches   startWatches
	out       *actors.Outbox // the worker's, if it has one
	worker    *worker        // of the current turn; nil if the kind is Registered
	now       *time.Time     // the worker's, if it has one
	tick      uint64
	batch     [deliveryRun]delivery // taken from local
	ahead     [64]candidate         // of the next deliveries, see warm
	latest    candidate             // the previous receiver, which a burst has again
	wanted    [64]bool              // whether their Cores want another stage
	warmers   bool                  // a Core here has been a Warmer
	cold      bool                  // no reading ahead any more
	lapse     time.Time             // see port.Fencer
	seats     map[uint32]*shardSeat // by record, of the actors that have an extension

	box      mailbox       // any goroutine
	running  atomic.Int64  // any goroutine may read
	timers   atomic.Int64  // any goroutine may read
	due      atomic.Uint64 // tick of its next timer; the pulse reads it
	kicked   atomic.Bool   // a kick is on its way; the pulse and the turn set it
	stopping atomic.Bool   // the host closes
	ended    chan struct{}
}

const (
	// localPerDelivery bounds what local messages a delivery from outside waits
	// for; localPerTurn, what is run before others get what this turn sent them.
	localPerDelivery = 64
	localPerTurn     = 4096
	// deliveryRun is how many deliveries of one queue are made in a row, for reading ahead.
	deliveryRun   = 128
	timersPerTurn = 1024
	yieldDepth    = 4 * chunkSize
	// keepEffects is how long an Outbox may stay between Steps: 0.4 MB.
	keepEffects = 4096
)

func newShard(h *Host, k *kind, number int) *shard {
	s := &shard{h: h, kind: k, number: number, place: len(h.shards) + number, ended: make(chan struct{})}
	s.box.bounds = &bounds{kind: k, limit: k.limit, lossless: k.lossless, low: k.low}
	if k.traits.Registered {
		s.box.process, s.out = new(process), &actors.Outbox{Self: k.address(0), LastID: firstID()}
		s.out.Shared, s.now = new(scratch.Shared), new(time.Time)
	} else {
		s.box.owner = s
	}
	s.due.Store(never)
	return s
}

// Receive is protoactor's way in.
func (s *shard) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *chunk:
		outdated := s.outdated()
		*s.now = s.h.clock.now()
		handled := s.turn(m, outdated)
		s.box.baton.effort = int32(handled)
	case *actor.Stopped:
		s.end()
	}
}

// work implements owner.
func (s *shard) work(w *worker, c *chunk) (handled int, ended bool) {
	if s.stopping.Load() {
		s.box.hold(c.items[:c.n])
		c.free()
		s.end()
		return 0, true
	}
	s.worker, s.out, s.now = w, &w.out, &w.now
	w.beginStep()
	w.out.Self.Kind = s.kind.Kind
	return s.turn(c, nil), false
}

// stepTime returns the time for a Step. For Brief ones, a reading of the clock would stall their overlapping cache misses.
func (s *shard) stepTime() time.Time {
	if s.worker != nil {
		s.worker.beginStep()
	} else if !s.kind.traits.Brief {
		*s.now = s.h.clock.now()
	}
	return *s.now
}

// turn works through c, and through what its Cores send each other meanwhile.
func (s *shard) turn(c *chunk, outdated []transit.Delivery) (handled int) {
	if s.worker == nil || s.wheel.Len() > 0 {
		s.tick = s.h.clock.passed(*s.now)
	}
	for _, d := range outdated {
		s.deliver(delivery{d.To.ID, d.Message}, 0)
	}
	handled = s.drainStarts()
	handled += s.wakeDue()
	for some := range slices.Chunk(c.items[:c.n], deliveryRun) {
		s.deliverAll(some)
		handled += len(some) + s.drain(len(some)*localPerDelivery)
	}
	handled += s.drain(localPerTurn)
	done := c.n
	c.free()
	s.flushAll()
	if s.worker == nil {
		s.h.collect(&s.out.Counts)
		s.h.metrics.turns.Observe(float64(handled))
	}
	s.publish()
	more := s.local.len() - s.reported
	s.reported += more
	s.box.settle(done, more)
	s.h.idle.signal()
	return handled
}

// publish tells the pulse when the next timer is due, and comes back at once if
// there is more to do now.
func (s *shard) publish() {
	due := uint64(never)
	if s.wheel.Len() > 0 {
		due, _ = s.wheel.Next()
	}
	for _, r := range s.rounds {
		if tick, ok := r.next(); ok {
			due = min(due, tick)
		}
	}
	// An atomic store costs far more than a load, and most turns change none of these.
	if n := int64(s.wheel.Len()); s.timers.Load() != n {
		s.timers.Store(n)
	}
	if s.due.Load() != due {
		s.due.Store(due)
	}
	if s.kicked.Load() {
		s.kicked.Store(false)
	}
	if s.local.len() > 0 || due <= s.tick {
		s.kick()
	} else {
		s.h.pulse.set(due)
	}
}

// kick makes the shard take a turn. Any goroutine may.
func (s *shard) kick() {
	if s.kicked.CompareAndSwap(false, true) {
		s.box.post(delivery{}, true)
	}
}

// wakeDue runs the timers that are due, and the sweeps.
func (s *shard) wakeDue() (handled int) {
	for handled < timersPerTurn {
		i, ok := s.wheel.Expire(s.tick)
		if !ok {
			break
		}
		s.step(i, s.directory.at(i), tick)
		handled += 1 + s.drain(localPerDelivery)
	}
	for _, round := range s.rounds {
		for n := round.due(s.tick); n > 0 && handled < timersPerTurn; n-- {
			i := round.step()
			handled++
			if r := s.directory.at(i); r.core != nil && round.includes(r) {
				s.step(i, r, round.message)
				handled += s.drain(localPerDelivery)
			}
		}
	}
	s.rounds = slices.DeleteFunc(s.rounds, (*round).over)
	return handled
}

// sweepWith sends m to all actors here, spread over pace ticks.
func (s *shard) sweepWith(m actors.Message, pace uint64, grouped bool) {
	i := slices.IndexFunc(s.rounds, func(r *round) bool { return reflect.TypeOf(r.message) == reflect.TypeOf(m) })
	if i < 0 {
		i = len(s.rounds)
		s.rounds = append(s.rounds, &round{})
	}
	r := s.rounds[i]
	r.message, r.last, r.grouped = m, s.directory.last, grouped
	r.begin(s.directory.used, s.tick, pace)
}

// drain ends early once it has added to a flood, so that the shard pauses soon.
func (s *shard) drain(most int) (handled int) {
	for handled < most && s.local.len() > 0 {
		if handled += s.drainRun(most - handled); s.worker != nil && s.worker.flood.added > 0 {
			break
		}
	}
	return handled
}

// drainStarts delivers the starts of earlier turns. The next chunk may hold a message from somebody
// who has learnt the address of such an actor.
func (s *shard) drainStarts() (handled int) {
	if !s.starts {
		return 0
	}
	s.starts = false
	for earlier := s.local.len(); handled < earlier; {
		handled += s.drainRun(earlier - handled)
	}
	return handled
}

func (s *shard) drainRun(most int) (handled int) {
	if s.local.len() == 1 {
		s.deliver(s.local.pop(), 0)
		return 1
	}
	some := s.batch[:min(most, s.local.len(), deliveryRun)]
	for i := range some {
		some[i] = s.local.pop()
	}
	s.deliverAll(some)
	clear(some)
	return len(some)
}

// deliver spares the search for the actor if guess is its record. Any other guess is ignored.
func (s *shard) deliver(d delivery, guess candidate) {
	if len(s.seats) > 0 && s.kind.killed.Load() > 0 {
		s.obeyKill(d.id)
	}
	if c, ok := d.msg.(*control); ok {
		s.control(d.id, c)
		return
	}
	if d.msg == nil {
		return
	}
	i, r := uint32(guess-1), s.directory.record(guess)
	if r == nil || r.id != d.id || r.core == nil {
		i, r = s.directory.find(d.id)
	}
	if r == nil {
		s.h.lose(s.kind.address(d.id), d.msg, noActor)
		return
	}
	s.latest = candidate(i + 1)
	s.step(i, r, d.msg)
}

func (s *shard) control(id uint64, c *control) {
	if c.do != nil {
		c.do()
		return
	}
	i, r := s.directory.find(id)
	if r == nil && c.start {
		s.start(id, c)
		return
	}
	switch {
	case r == nil && c.system:
		if d, ok := s.h.missed(c.Message); ok {
			s.send(d.To, d.Message, false) // behind the Down of an actor that has just ended
		}
		return
	case r == nil:
		s.h.dropControl(s.kind.address(id), c, noActor)
		return
	case (c.system || len(s.seats) > 0) && s.extended(i, id, c):
		return
	case c.ask != 0 && s.h.passesBarrier(c):
		return
	case c.incarnation != 0 && c.incarnation != r.incarnation:
		s.h.dropControl(s.kind.address(id), c, staleFor)
		return
	case c.system && s.h.intercept(s.kind.address(id), c.Message):
		return
	}
	s.out.Asker = c.ask
	s.step(i, r, untracked(c.Message))
}

func (s *shard) start(id uint64, c *control) {
	if s.directory.full() {
		s.h.dropControl(s.kind.address(id), c, noFactory)
		return
	}
	core, first, pending := s.h.spawn(s.kind, id, s.stepTime(), c)
	if core == nil {
		return
	}
	s.running.Add(1)
	if !s.warmers {
		_, s.warmers = core.(port.Warmer)
	}
	i, r := s.directory.add(id, core)
	if birth, ok := c.Message.(*life.Birth); ok {
		s.seat(i).Adopt(birth)
	}
	if !pending {
		s.out.Asker = c.ask
		s.step(i, r, first)
		return
	}
	s.step(i, r, first)
	if _, r = s.directory.find(id); r == nil {
		s.h.dropControl(s.kind.address(id), c, noFactory)
		return
	}
	s.control(id, c)
}

func (s *shard) step(i uint32, r *record, m actors.Message) { s.stepAs(r.core, i, r, m) }

// stepAs runs a Step of the actor with record i. core is its Core, or its stop hook.
func (s *shard) stepAs(core actors.Core, i uint32, r *record, m actors.Message) {
	ends, why := s.run(core, i, r, m)
	if s.out.Asker != 0 {
		s.h.asks.handed(s.out.Asker)
		if s.out.Asker = 0; !s.kind.traits.Private {
			s.seat(i).keeps = true
		}
	}
	s.out.Reset()
	if cap(s.out.Effects) > keepEffects {
		s.out.Effects = nil
	}
	if !ends {
		return
	}
	if x := s.extension(i); x != nil {
		x.ended(why)
	} else {
		s.remove(i, why, nil)
	}
}

// run is one Step and its effects, and says whether the actor ends with it.
func (s *shard) run(core actors.Core, i uint32, r *record, m actors.Message) (ends bool, why actors.ExitReason) {
	returned := false
	defer func() {
		if !returned { // cheaper than recover
			ends, why = true, actors.Panicked
			s.h.panicked(recover(), r.core, s.kind.address(r.id), m)
		}
	}()
	s.out.Self.ID = r.id
	if s.worker != nil {
		s.worker.beginStep()
		s.worker.effort += 2
		keeps := s.out.Asker != 0 && s.seats[i] != nil && s.seats[i].keeps
		m = s.worker.prepare(s.kind, m, keeps)
	} else if !s.kind.traits.Brief {
		s.stepTime()
	}
	core.Step(*s.now, m, s.out)
	ends, why = s.apply(i, r)
	returned = true
	return ends, why
}

// remove takes an actor out. x is its extension, or nil.
func (s *shard) remove(i uint32, why actors.ExitReason, x *extension) {
	s.wheel.Cancel(i)
	r := *s.directory.at(i)
	s.directory.remove(i)
	s.running.Add(-1)
	if s.kind.traits.Private { // the seat of any other actor knows whether it has questions
		s.h.asks.stopped(s.kind.address(r.id))
	}
	for _, d := range s.h.exited(s.kind, r.id, r.core, why, x) {
		s.send(d.To, d.Message, false)
	}
}

// end is the last thing that a shard does: all its actors are gone.
func (s *shard) end() {
	left := s.box.finish()
	s.h.dropAll(s.kind.Kind, left, afterStop)
	s.h.drop(afterStop, s.local.len())
	s.box.settle(len(left), -s.reported)
	if !s.kind.traits.Plain {
		s.each(func(_ uint32, r *record) { release(r.core) })
	}
	s.directory, s.wheel, s.local, s.rounds, s.seats = directory{}, timingWheel{}, backlog{}, nil, nil
	clear(s.ahead[:])
	s.out, s.worker = nil, nil
	s.running.Store(0)
	s.timers.Store(0)
	close(s.ended)
}
