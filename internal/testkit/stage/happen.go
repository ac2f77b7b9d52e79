package stage

import (
	"fmt"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/presence"
)

// happen does one fault.
func (s *Stage) happen(f Fault) {
	s.note("fault %v", f)
	s.Tally.add("fault " + string(f.Kind))
	s.disturb(f.For)
	if s.happenToRedis(f) {
		return
	}
	if f.Node < 0 || f.Node >= len(s.slots) {
		return
	}
	p := s.running(f.Node)
	if p == nil {
		if f.Kind == Duplicate {
			s.launch(f.Node, false)
		}
		return
	}
	switch f.Kind {
	case Crash:
		s.end(p, f.For)
	case CrashIn:
		p.broken, p.again = f.N+1, f.For
	case Furnish:
		s.World.Send(p.address(workloadKind), &furnish{rooms: f.N})
	case Move:
		p.slot.moves++
		name := fmt.Sprintf("%s%d", p.slot.name, p.slot.moves)
		p.slot.addresses = registry.Addresses{Public: "http://" + name, Gossip: name + ":7946"}
		s.end(p, f.For)
	case CrashAt:
		p.countdown, p.after, p.again = f.N, f.Other == 1, f.For
	case Freeze:
		s.freeze(p, f.For)
	case Duplicate:
		s.launch(f.Node, true)
	case Term:
		s.term(p, f.For)
	case TermKill:
		s.term(p, f.For)
		s.World.After(time.Duration(f.N)*time.Millisecond, func() { s.end(p, f.For) })
	case ClockJump:
		p.slot.clock.Set(s.World.Now, time.Duration(f.N)*time.Second)
		if !p.frozen {
			p.thaws = s.World.Now // to a node it is as if it had slept
		}
	case Sick:
		p.slot.sick++
		s.World.After(f.For, func() { p.slot.sick-- })
	case DropEntry, DropBeat:
		s.drop(p.life().Instance, f.Kind)
	default:
		s.gossip.happen(f)
	}
}

// drop deletes what the registry, or the heartbeats, have of an instance.
func (s *Stage) drop(x model.Instance, kind Kind) {
	for _, k := range s.Redis.Keys() {
		if k.Instance == x && (kind == DropEntry) == (k.Kind == registrytest.RegistryKey) && (kind == DropBeat) == (k.Kind == registrytest.BeatEntry) {
			s.Redis.Evict(k)
		}
	}
	s.judge.lost("the entry of "+x.String(), false)
}

func (s *Stage) happenToRedis(f Fault) bool {
	s.redisTime()
	server := &s.server
	switch f.Kind {
	case Down, Readonly, Stall, Hang, Mute, Twice, Cut:
		o := &outage{kind: f.Kind, node: f.Node, hard: f.N == 0, until: s.World.Now.Add(f.For)}
		if f.Kind == Down || f.Kind == Readonly || f.Kind == Stall {
			o.node = -1
		}
		server.outages = append(server.outages, o)
		if f.Kind == Stall {
			s.World.After(f.For, s.flushStalled)
		}
	case Flush:
		s.Redis.Flush()
		s.judge.lost("everything", true)
	case Failover:
		server.number++
		n := s.Redis.Failover(f.N, fmt.Sprintf("server%d", server.number+1))
		s.Tally["writes lost in failovers"] += n
		s.judge.lost(fmt.Sprintf("%d writes", n), true)
	case Evict:
		if keys := s.Redis.Keys(); len(keys) > 0 {
			k := keys[f.N%len(keys)]
			s.note("evict %+v", k)
			s.Redis.Evict(k)
			s.judge.lost(fmt.Sprintf("%+v", k), false)
		}
	case TimeStep:
		s.redisC.Set(s.World.Now, time.Duration(f.N)*time.Second)
		s.redisTime()
		s.judge.stepped(time.Duration(f.N) * time.Second)
	case LeaseForever:
		s.Redis.PersistLease()
	case Orphans:
		s.orphans(f.N)
	default:
		return false
	}
	return true
}

// orphans makes rooms and peers of an owner that is gone without a trace: it
// registers, writes, and its entry, its beat and its heartbeat key are dropped.
func (s *Stage) orphans(n int) {
	hook := s.Redis.OnWrite
	s.Redis.OnWrite = nil
	name := fmt.Sprintf("orphan%d", s.World.Now.Sub(start).Milliseconds())
	d := s.Redis.Do(registry.Register{Name: name, Boot: "0123456789abcdef"}).(registry.Done)
	life := registry.Life{Instance: model.Instance{Name: name, Epoch: d.Epoch}, Boot: "0123456789abcdef"}
	for i := range n {
		room := presence.RoomID(fmt.Sprintf("%s-%d", name, i))
		s.Redis.Do(registry.Pin{Life: life, Room: room})
		s.Redis.Do(registry.UpsertPeer{Life: life, Room: room, Peer: "p0", Guest: "g0", Version: 1})
	}
	for _, k := range s.Redis.Keys() {
		if k.Instance == life.Instance && (k.Kind == registrytest.RegistryKey || k.Kind == registrytest.BeatEntry || k.Kind == registrytest.PulseKey) {
			s.Redis.Evict(k)
		}
	}
	s.Redis.OnWrite = hook
	s.judge.orphaned(life)
}
