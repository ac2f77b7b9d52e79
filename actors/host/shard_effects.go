package host

import (
	"runtime"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
	"github.com/kith-nearby/kith/internal/actor/port"
	"github.com/kith-nearby/kith/internal/actor/transit"
)

func (s *shard) apply(i uint32, r *record) (ends bool, why actors.ExitReason) {
	if s.watches.scanned {
		s.watches = startWatches{}
	}
	for k := range s.out.Effects {
		switch e := &s.out.Effects[k]; e.Kind {
		case actors.Send, actors.Start:
			m := e.Message
			if e.Tracked {
				m = track(s.origin(r), e)
			}
			s.sendFrom(i, e.To, m, e.Kind == actors.Start, k)
		case actors.Reply:
			s.leaveBy(atOnce, false)
			if d, ok := s.h.reply(s.out, e); ok {
				s.send(d.To, d.Message, false)
			}
		case actors.Monitor, actors.Demonitor:
			if d, ok := s.h.monitor(s.kind.address(r.id), e); ok {
				s.send(d.To, d.Message, false)
			}
		case actors.Timer:
			s.wheel.Arm(i, s.h.clock.due(e.At, *s.now))
		case actors.Stop:
			return true, actors.Stopped
		default:
			if handle := s.h.effects[e.Kind]; handle != nil { // Host.apply does the same, at the cost of a call
				handle(s.origin(r), e)
				continue
			}
			if p, ok := e.Value.(*pack); ok {
				s.sendPack(i, p.Items[:p.N], k)
				continue
			}
			if s.starting != atOnce && !life.Handles(e.Value) {
				s.leaveBy(atOnce, false)
			}
			if e.Kind != actors.Call || !s.h.extends(s.kind.Kind, e.Value) {
				s.h.apply(s.origin(r), e)
				continue
			}
			x := s.seat(i)
			if !x.call(*s.now, s.origin(r), e) {
				return true, actors.Panicked
			}
			ends = x.Unsettled()
		}
	}
	return ends, leaving
}

// baton returns that for messages in the middle of a turn, which may be nil.
func (s *shard) baton() *baton {
	if s.worker == nil {
		return nil
	}
	return &s.worker.baton
}

func (s *shard) origin(r *record) port.Origin {
	return port.Origin{Address: s.kind.address(r.id), Incarnation: r.incarnation}
}

// sendFrom applies a Send or a Start of the actor with record i, which is or is part of effect k.
func (s *shard) sendFrom(i uint32, given actors.Address, m actors.Message, start bool, k int) {
	if s.h.mutes(s.kind.Kind, given, m) {
		return
	}
	to := s.h.place(given)
	if to.Node != given.Node {
		to = s.extension(i).place(to, given)
	}
	if start && !s.kind.traits.Plain && s.watches.has(given, s.out.Effects[k:]) {
		s.h.startMonitored(s, s.out.Self, given, to, m)
	} else {
		s.send(to, m, start)
	}
}

// The routes by which something leaves a shard. The others are the place of a shard, plus one.
const (
	atOnce       = 0
	toOtherNodes = -1
)

// leaveBy precedes all that leaves the shard. A start that waits on another route leaves first, or
// the receiver could learn the new actor's address and overtake it.
func (s *shard) leaveBy(route int, start bool) {
	if s.starting != atOnce || start {
		s.changeRoute(route, start)
	}
}

func (s *shard) changeRoute(route int, start bool) {
	switch held := s.starting; {
	case held == route:
		return
	case held == toOtherNodes:
		s.beyond.flush(s.h)
	case held != atOnce:
		s.handOver(s.baton(), held-1)
	}
	if s.starting = atOnce; start && !s.kind.traits.Plain {
		s.starting = route
	}
}

func (s *shard) send(to actors.Address, m actors.Message, start bool) {
	if to.Node != 0 {
		s.leaveBy(toOtherNodes, start)
		s.beyond.add(transit.Delivery{To: to, Message: m, Start: start})
		return
	}
	m = starting(m, start)
	other := s.h.shardFor(to)
	switch {
	case other == nil:
		s.leaveBy(atOnce, false)
		_ = s.h.sendLone(s.baton(), to, delivery{to.ID, m}, start)
		return
	case s.fills(other) && !s.mayExceed(other, to, m):
		return
	case other == s:
		if s.local.push(delivery{to.ID, m}); start && !s.kind.traits.Plain {
			s.starts = true
		}
		return
	}
	s.leaveBy(other.place+1, start)
	s.sendAcross(other, delivery{to.ID, m})
}

func (s *shard) sendAcross(other *shard, d delivery) {
	c := s.away[other.place]
	if c == nil {
		c = newChunk(largest)
		s.away[other.place], s.touched = c, append(s.touched, other.place)
	}
	if c.add(d); c.full() {
		s.handOver(nil, other.place) // a whole chunk is worth another thread
		// The shards of one kind can occupy all processors, while another kind's queue only grows.
		if other.kind != s.kind && other.box.depth.Load() > yieldDepth {
			runtime.Gosched()
		}
	}
}

// handOver flushes a chunk in the middle of a turn. b may be nil.
func (s *shard) handOver(b *baton, place int) {
	if s.flush(b, place); s.away[place] == nil {
		s.away[place] = newChunk(largest)
	}
}

// depthOf is that of other's mailbox, with what this turn has not handed over yet.
func (s *shard) depthOf(other *shard) int {
	n := int(other.box.depth.Load())
	if other == s {
		n += s.local.len() - s.reported
	} else if c := s.away[other.place]; c != nil {
		n += c.n
	}
	return n
}

func (s *shard) fills(other *shard) bool {
	return other.kind.limit > 0 && s.depthOf(other) >= other.kind.limit
}

// mayExceed reports whether other's full mailbox takes m. If not, it drops m.
func (s *shard) mayExceed(other *shard, to actors.Address, m actors.Message) bool {
	switch got := other.box.admits(s.baton(), s.depthOf(other), 1); {
	case got == accepted || (delivery{to.ID, m}).exempt():
	case got == flooded:
		s.worker.noteFlood(1, &other.box, to)
	default:
		s.h.dropDelivery(to.Kind, delivery{to.ID, m}, boxFull)
		return false
	}
	return true
}

// flush hands what is meant for another shard over to it. b may be nil.
func (s *shard) flush(b *baton, place int) {
	c, other := s.away[place], s.h.shards[place]
	if c.n == 0 {
		return
	}
	c, taken := other.box.postChunk(b, c)
	if !taken {
		s.h.dropAll(other.kind.Kind, c.items[:c.n], afterStop)
		c.free()
		c = nil
	}
	s.away[place] = c
}

// flushAll ends the turn for the others, and keeps no chunk.
func (s *shard) flushAll() {
	s.starting = atOnce // nothing on another route is later than the start, so any order is right
	s.beyond.flush(s.h)
	b := s.baton()
	if b == nil {
		b = &s.box.baton
	}
	for _, n := range s.touched {
		s.flush(b, n)
		if c := s.away[n]; c != nil {
			c.free()
			s.away[n] = nil
		}
	}
	s.touched = s.touched[:0]
}
