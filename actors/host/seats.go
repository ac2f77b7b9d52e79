package host

import (
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// shardSeat is the life.Runtime of a sharded actor.
type shardSeat struct {
	extension
	shard *shard
	index uint32 // of its record
}

// seat returns the seat of the actor with record i, and creates it if necessary.
func (s *shard) seat(i uint32) *shardSeat {
	if x := s.seats[i]; x != nil {
		return x
	}
	x := &shardSeat{shard: s, index: i}
	x.h, x.address, x.box, x.sender = s.h, s.kind.address(s.directory.at(i).id), &s.box, s
	x.Init(x, x.address, s.kind.Strategy == OneForAll)
	if s.seats == nil {
		s.seats = map[uint32]*shardSeat{}
	}
	s.seats[i] = x
	return x
}

// extension returns that of the actor with record i, or nil.
func (s *shard) extension(i uint32) *extension {
	if x := s.seats[i]; x != nil {
		return &x.extension
	}
	return nil
}

// extended handles a control that is for the actor's extension, and reports whether c was one.
func (s *shard) extended(i uint32, id uint64, c *control) bool {
	x := s.extension(i)
	if signal, ok := x.signalOf(c); ok {
		if x != nil || c.start {
			s.seat(i).Receive(s.clock.next(), signal)
		}
		return true
	}
	if x != nil && x.retired != nil {
		x.hold(delivery{id, c})
		return true
	}
	return false
}

func (s *shard) stopAtClose() {
	s.each(func(i uint32, r *record) {
		if _, hooked := r.core.(actors.Stopper); hooked || s.seats[i] != nil {
			s.seat(i).stopAtClose()
		}
	})
}

func (x *shardSeat) record() *record { return x.shard.directory.at(x.index) }

func (x *shardSeat) Step(m actors.Message) { x.shard.step(x.index, x.record(), m) }

func (x *shardSeat) RunStopHook() {
	if hook, ok := x.record().core.(actors.Stopper); ok && !x.h.hookless.Load() {
		x.shard.stepAs(stopHook{hook}, x.index, x.record(), nil)
	}
}

func (x *shardSeat) Retire() {
	x.shard.wheel.Cancel(x.index)
	x.record().core = x.retire(x.record().core)
}

func (x *shardSeat) Exit(why actors.ExitReason, moved bool) {
	x.moved = moved
	delete(x.shard.seats, x.index)
	x.shard.remove(x.index, why, &x.extension)
	for _, d := range x.held {
		x.shard.deliver(d, 0)
	}
}

// loneSeat is the life.Runtime of a dedicated actor.
type loneSeat struct {
	extension
	lone *lone

	// These are valid during one delivery.
	now   time.Time
	out   *actors.Outbox
	baton *baton // for the next message that it sends; may be nil
}

// seated returns the actor's seat for the current delivery, and creates it if necessary.
func (o *lone) seated(now time.Time, out *actors.Outbox) *loneSeat {
	if o.seat == nil {
		x := &loneSeat{lone: o}
		x.h, x.address, x.box, x.sender = o.h, o.Address, &o.box, x
		x.Init(x, x.address, o.h.kinds[o.Kind].Strategy == OneForAll)
		o.seat = x
	}
	o.seat.now, o.seat.out = now, out
	return o.seat
}

// extension returns that of the actor, or nil.
func (o *lone) extension() *extension {
	if o.seat == nil {
		return nil
	}
	return &o.seat.extension
}

// extended handles a control that is for the actor's extension, and reports whether c was one.
func (o *lone) extended(now time.Time, c *control, out *actors.Outbox) bool {
	x := o.extension()
	if signal, ok := x.signalOf(c); ok {
		if x != nil || c.start {
			o.seated(now, out).Receive(now, signal)
		}
		return true
	}
	if _, closes := c.Message.(stopAtClose); closes {
		if _, hooked := o.core.(actors.Stopper); hooked || x != nil {
			o.seated(now, out).stopAtClose()
		}
		return true
	}
	if x != nil && x.retired != nil {
		x.hold(delivery{o.ID, c})
		return true
	}
	return false
}

func (x *loneSeat) send(to actors.Address, m actors.Message, start bool) {
	_ = x.h.sendWith(x.baton, to, delivery{to.ID, m}, start)
}

func (x *loneSeat) Step(m actors.Message) {
	// More Steps may follow this one, so it must not keep another mailbox waiting for the baton.
	if _, answer := m.(*actors.Result); !answer {
		x.lone.last = false
	}
	x.lone.step(x.lone.core, x.now, m, x.out)
}

func (x *loneSeat) RunStopHook() {
	if hook, ok := x.lone.core.(actors.Stopper); ok && !x.h.hookless.Load() {
		x.lone.step(stopHook{hook}, x.now, nil, x.out)
	}
}

func (x *loneSeat) Retire() { x.lone.core = x.retire(x.lone.core) }

func (x *loneSeat) Exit(why actors.ExitReason, moved bool) {
	x.lone.done, x.lone.why, x.moved = true, why, moved
}

var _, _ life.Runtime = (*shardSeat)(nil), (*loneSeat)(nil)
