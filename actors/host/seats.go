package host

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// shardSeat is the life.Runtime of a sharded actor.
type shardSeat struct {
	extension
	shard *shard
	index uint32 // of its record
	keeps bool   // it has left a question unanswered
}

// seat returns the seat of the actor with record i, and creates it if necessary.
func (s *shard) seat(i uint32) *shardSeat {
	if x := s.seats[i]; x != nil {
		return x
	}
	x := &shardSeat{shard: s, index: i}
	x.h, x.address, x.box, x.sender = s.h, s.kind.address(s.directory.at(i).id), &s.box, s
	x.Init(x, x.address, life.Strategy(s.kind.Strategy))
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
			s.seat(i).Receive(s.stepTime(), signal)
		}
		return true
	}
	if x != nil && x.retired != nil {
		x.hold(delivery{id, c})
		return true
	}
	return false
}

// obeyKill ends the actor with that id if its parent has killed it.
func (s *shard) obeyKill(id uint64) {
	if i, r := s.directory.find(id); r != nil && s.seats[i] != nil {
		s.seats[i].ObeyKill()
	}
}

func (s *shard) stopAtClose() {
	s.each(func(i uint32, r *record) {
		if _, hooked := r.core.(actors.Stopper); hooked || s.seats[i] != nil {
			s.seat(i).stopAtClose()
		}
	})
}

func (x *shardSeat) record() *record { return x.shard.directory.at(x.index) }

func (x *shardSeat) Step(l life.Letter) {
	x.shard.out.Asker = l.Asker
	x.shard.step(x.index, x.record(), l.Message)
}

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
	if x.keeps {
		x.h.asks.stopped(x.address)
	}
	x.shard.remove(x.index, why, &x.extension)
	for _, d := range x.held {
		x.shard.deliver(d, 0)
	}
}

// loneSeat is the life.Runtime of a dedicated actor.
type loneSeat struct {
	extension
	lone   *lone
	worker *worker // of the current turn
}

// seated returns the actor's seat for the current turn, and creates it if necessary.
func (o *lone) seated(w *worker) *loneSeat {
	if o.seat == nil {
		x := &loneSeat{lone: o}
		x.h, x.address, x.box, x.sender = w.h, o.Address, &o.box, x
		x.Init(x, x.address, life.Strategy(o.box.kind.Strategy))
		o.seat = x
	}
	o.seat.worker = w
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
func (o *lone) extended(w *worker, c *control) bool {
	x := o.extension()
	if signal, ok := x.signalOf(c); ok {
		if x != nil || c.start {
			o.seated(w).Receive(w.stepTime(), signal)
		}
		return true
	}
	if _, closes := c.Message.(stopAtClose); closes {
		if _, hooked := o.core.(actors.Stopper); hooked || x != nil {
			o.seated(w).stopAtClose()
		}
		return true
	}
	if x != nil && x.retired != nil {
		x.hold(delivery{o.ID, c})
		return true
	}
	return false
}

func (x *loneSeat) send(to actors.Address, m actors.Message, start bool) { x.worker.send(to, m, start) }

func (x *loneSeat) Step(l life.Letter) {
	x.worker.out.Asker = l.Asker
	x.lone.step(x.worker, x.lone.core, l.Message)
}

func (x *loneSeat) RunStopHook() {
	if hook, ok := x.lone.core.(actors.Stopper); ok && !x.h.hookless.Load() {
		x.lone.step(x.worker, stopHook{hook}, nil)
	}
}

func (x *loneSeat) Retire() { x.lone.core = x.retire(x.lone.core) }

func (x *loneSeat) Exit(why actors.ExitReason, moved bool) {
	x.lone.done, x.lone.why, x.moved = true, why, moved
}

var _, _ life.Runtime = (*shardSeat)(nil), (*loneSeat)(nil)
