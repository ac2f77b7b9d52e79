package host

import (
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

// lone is an actor with a mailbox of its own. All but box belongs to its turn.
type lone struct {
	port.Origin
	h     *Host
	core  actors.Core // nil until the first message
	alarm uint32      // its place among the alarms, plus one; 0 = none yet
	set   uint32      // number of the timer it set last
	last  bool        // the turn ends with this Step
	done  bool
	why   actors.ExitReason // once done
	seat  *loneSeat         // nil = it has no extension

	box mailbox // any goroutine
}

// outboxes are lent for a turn, so that an idle actor holds none.
var outboxes = sync.Pool{New: func() any { return &actors.Outbox{LastID: firstID()} }}

// Receive is protoactor's way in.
func (o *lone) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *chunk:
		if o.turn(m); o.done {
			c.Stop(c.Self())
		}
	case *actor.Stopped:
		o.stopped()
	}
}

// stopped follows the turn that left the actor done.
func (o *lone) stopped() {
	o.gone(true)
	o.box.tally.done.Add(1)
	o.h.idle.signal()
}

func (o *lone) turn(work *chunk) {
	var now stepClock
	now.reset(&o.h.clock)
	out := outboxes.Get().(*actors.Outbox)
	out.Self = o.Address
	handled := 0
	o.done = o.done || o.h.hurry.Load()
	for handled < work.n && !o.done {
		o.last = handled == work.n-1
		o.deliver(now.next(), work.items[handled], out)
		handled++
	}
	if o.done {
		o.box.hold(work.items[handled:work.n])
		o.box.tally.posted.Add(1) // Quiesce waits for gone, which may send Down
	}
	work.free()
	o.box.baton.effort = int32(handled)
	o.h.collect(&out.Counts)
	if cap(out.Effects) <= keepEffects {
		outboxes.Put(out)
	}
	o.box.settle(handled, 0)
	o.h.idle.signal()
}

func (o *lone) deliver(now time.Time, d delivery, out *actors.Outbox) {
	m := d.msg
	switch c, _ := m.(*control); {
	case c != nil && c.do != nil:
		c.do()
		return
	case o.core == nil && (c == nil || !c.start): // it has overtaken the starting message
		o.h.dropDelivery(o.Kind, d, noActor)
		return
	case c == nil:
	case o.core == nil:
		o.start(now, c, out)
		return
	case (c.system || o.seat != nil) && o.extended(now, c, out):
		return
	case c.alarm != 0 && c.alarm != o.set: // replaced while its Tick was on its way
		return
	case c.incarnation != 0 && c.incarnation != o.Incarnation:
		o.h.dropControl(o.Address, c, staleFor)
		return
	case c.system && o.h.intercept(o.Address, c.Message):
		return
	default:
		m, out.Asker = untracked(c.Message), c.ask
	}
	o.step(o.core, now, m, out)
}

// start makes the Core, and delivers the starting message.
func (o *lone) start(now time.Time, c *control, out *actors.Outbox) {
	core, first, pending := o.h.spawn(o.h.kinds[o.Kind], o.ID, now, c)
	if o.core, o.done = core, core == nil; o.done {
		return
	}
	if birth, ok := c.Message.(*life.Birth); ok {
		o.seated(now, out).Adopt(birth)
	}
	if !pending {
		out.Asker = c.ask
		o.step(core, now, first, out)
		return
	}
	last := o.last
	o.last = false
	o.step(core, now, first, out)
	if o.last = last; o.done {
		o.h.dropControl(o.Address, c, noFactory)
		return
	}
	o.deliver(now, delivery{o.ID, c}, out)
}

// step runs a Step of the actor. core is its Core, or its stop hook.
func (o *lone) step(core actors.Core, now time.Time, m actors.Message, out *actors.Outbox) {
	ends, why := o.run(core, now, m, out)
	out.Reset()
	if out.Asker != 0 {
		o.h.asks.handed(out.Asker)
		out.Asker = 0
	}
	switch {
	case !ends:
	case o.seat != nil:
		o.seated(now, out).ended(why)
	default:
		o.done, o.why = true, why
	}
}

// run is one Step and its effects, and says whether the actor ends with it.
func (o *lone) run(core actors.Core, now time.Time, m actors.Message, out *actors.Outbox) (ends bool, why actors.ExitReason) {
	var remote remoteBatch
	defer func() {
		if v := recover(); v != nil {
			ends, why = true, actors.Panicked
			o.h.panicked(v, o.core, o.Address, m)
			remote.flush(o.h)
		}
	}()
	core.Step(now, m, out)
	ends, why = o.apply(now, out, &remote)
	remote.flush(o.h)
	return ends, why
}

// remoteBatch collects what a Step sends to other nodes, so that a message for many actors stays one item.
type remoteBatch []transit.Delivery

func (r *remoteBatch) flush(h *Host) {
	if all := *r; len(all) > 0 {
		*r = nil
		h.sendAway(all)
	}
}

func (o *lone) apply(now time.Time, out *actors.Outbox, remote *remoteBatch) (ends bool, why actors.ExitReason) {
	var watches startWatches
	for k := range out.Effects {
		var b *baton
		if o.last && k == len(out.Effects)-1 {
			b = &o.box.baton
		}
		switch e := &out.Effects[k]; e.Kind {
		case actors.Send, actors.Start:
			if o.h.mutes(o.Kind, e) {
				continue
			}
			to, m, start := o.h.place(e.To), e.Message, e.Kind == actors.Start
			if to.Node != e.To.Node {
				to = o.extension().place(to, e.To)
			}
			if e.Tracked {
				m = track(o.Origin, e)
			}
			switch {
			case start && !o.h.traits[o.Kind].Plain && watches.has(out.Effects[k:]):
				remote.flush(o.h)
				watches.start(o.h, direct{o.h}, o.Address, to, m, out.Effects[k:])
			case to.Node == 0:
				_ = o.h.sendWith(b, to, delivery{to.ID, starting(m, start)}, start)
			default:
				if *remote == nil {
					*remote = make(remoteBatch, 0, len(out.Effects)-k)
				}
				*remote = append(*remote, transit.Delivery{To: to, Message: m, Start: start})
			}
		case actors.Reply:
			if d, ok := o.h.reply(out, e); ok {
				_ = o.h.sendWith(b, d.To, delivery{d.To.ID, d.Message}, false)
			}
		case actors.Monitor, actors.Demonitor:
			if d, ok := o.h.monitor(o.Address, e); ok && d.To.Node == 0 {
				o.h.sendSignals(d)
			} else if ok {
				*remote = append(*remote, d)
			}
		case actors.Timer:
			o.arm(e.At)
		case actors.Stop:
			return true, actors.Stopped
		default:
			if e.Kind != actors.Call || !o.h.extends(o.Kind, e.Value) {
				o.h.apply(o.Origin, e)
				continue
			}
			remote.flush(o.h) // a request must not overtake these
			x := o.seated(now, out)
			x.baton = b
			survives := x.call(now, e)
			if x.baton = nil; !survives {
				return true, actors.Panicked
			}
			ends = x.Unsettled()
		}
	}
	return ends, leaving
}

func (o *lone) arm(at time.Time) {
	if o.alarm == 0 {
		o.alarm = o.h.alarms.add(alarm{box: &o.box}) + 1
	}
	if o.set++; o.set == 0 {
		o.set = 1
	}
	due := o.h.clock.due(at, o.h.clock.now())
	o.h.alarms.set(o.alarm-1, o.set, due)
	o.h.pulse.set(due)
}

// gone ends the actor once protoactor has let go of its name. What came for it
// meanwhile goes to a new life if it asks for one (revive), else it is dropped.
func (o *lone) gone(revive bool) {
	if o.alarm != 0 {
		o.h.alarms.remove(o.alarm - 1)
	}
	k := o.h.kinds[o.Kind]
	if o.core != nil {
		o.h.sendSignals(o.h.exited(k, o.ID, o.core, o.why, o.extension())...)
		o.core = nil
	}
	next, dropped, left := o.h.lones.replace(o, revive && !k.refuses(o.ID))
	why := noActor
	if o.h.closing.Load() {
		why = afterStop
	}
	for _, d := range dropped {
		if c, ok := d.msg.(*control); ok && c.start && k.supervisor.refuses(o.ID) {
			o.h.dropControl(o.Address, c, crashLoop)
		} else {
			o.h.dropDelivery(o.Kind, d, why)
		}
	}
	o.box.settle(left, 0)
	if next != nil {
		o.h.spawnLone(next)
	}
	o.h.lones.running.Done()
	o.h.idle.signal()
}

// lones are the actors outside the shards, by address.
type lones struct {
	h       *Host
	running sync.WaitGroup
}

const lonesStripes = 64

type loneStripe struct {
	mu   sync.RWMutex
	all  map[uint64]*lone
	last uint32   // incarnation
	_    [28]byte // a cache line for each stripe
}

func (l *lones) stripe(a actors.Address) *loneStripe {
	return &l.h.kinds[a.Kind].stripes[mix(a.ID)%lonesStripes]
}

func (l *lones) find(a actors.Address) *lone {
	if a.Node != 0 || l.h.kinds[a.Kind] == nil {
		return nil
	}
	s := l.stripe(a)
	s.mu.RLock()
	o := s.all[a.ID]
	s.mu.RUnlock()
	return o
}

// findOrAdd returns the actor, made if there is none; nil once the host closes.
// A new one can be posted to at once, and runs after spawnLone.
func (l *lones) findOrAdd(a actors.Address) (o *lone, added bool) {
	s := l.stripe(a)
	s.mu.Lock()
	defer s.mu.Unlock()
	if o := s.all[a.ID]; o != nil {
		return o, false
	}
	o = l.addLocked(s, a)
	return o, o != nil
}

func (l *lones) addLocked(s *loneStripe, a actors.Address) *lone {
	// Close finishes an application's queued work, which may start actors.
	if l.h.quitting.Load() || l.h.traits[a.Kind].EndsAtClose && l.h.closing.Load() {
		return nil
	}
	if s.last++; s.last == 0 {
		s.last = 1
	}
	o := &lone{h: l.h, Origin: port.Origin{Address: a, Incarnation: s.last}}
	k := l.h.kinds[a.Kind]
	o.box.tally, o.box.lean = &k.tally, true
	o.box.limit, o.box.low = k.Mailbox, k.Mailbox/4
	if s.all == nil {
		s.all = map[uint64]*lone{}
	}
	s.all[a.ID] = o
	l.running.Add(1)
	k.running.Add(1)
	return o
}

// replace takes o out. From the first starting message on, what is left in its
// mailbox passes to a new actor, in order, before anybody else can reach that.
func (l *lones) replace(o *lone, revive bool) (next *lone, dropped []delivery, left int) {
	s := l.stripe(o.Address)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, o.ID)
	k := l.h.kinds[o.Kind]
	k.running.Add(-1)
	all := o.box.finish()
	if left = len(all); o.seat != nil {
		all = append(o.seat.held, all...)
	}
	revive = revive && !k.supervisor.refuses(o.ID)
	for i, d := range all {
		if c, ok := d.msg.(*control); !ok || !c.start || !revive {
			continue
		}
		if next = l.addLocked(s, o.Address); next == nil {
			break
		}
		for _, d := range all[i:] {
			next.box.post(d, true)
		}
		return next, all[:i], left
	}
	return nil, all, left
}

// lones lists the dedicated actors of the kind, which may be nil.
func (k *kind) lones() (all []*lone) {
	for i := 0; k != nil && i < len(k.stripes); i++ {
		s := &k.stripes[i]
		s.mu.RLock()
		for _, o := range s.all {
			all = append(all, o)
		}
		s.mu.RUnlock()
	}
	return all
}

// quit asks all to end when they have done what is queued.
func (l *lones) quit() {
	for _, k := range l.h.registered {
		for _, o := range k.lones() {
			o.box.post(delivery{msg: &control{do: func() { o.done = true }}}, true)
		}
	}
}
