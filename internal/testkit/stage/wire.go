package stage

import (
	"cmp"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// serverState is what is wrong with Redis, or with the way to it.
type serverState struct {
	outages []*outage
	stalled []*call
	number  int
	calls   int
	late    time.Time // until when commands may still arrive that are given up
}

// outage is a fault that lasts.
type outage struct {
	kind  Kind
	node  int  // whom it concerns; -1 = all
	hard  bool // says so at once, instead of being silent
	until time.Time
}

// call is a command on its way.
type call struct {
	p     *process
	n     int // counts all
	from  actors.Address
	life  int
	c     registry.Command
	done  bool
	mute  bool // nobody will hear the answer
	twice bool
}

// wrong is the outage of a kind that concerns a node now, or nil.
func (s *Stage) wrong(kind Kind, node int) *outage {
	kept := s.server.outages[:0]
	var found *outage
	for _, o := range s.server.outages {
		if !s.World.Now.Before(o.until) {
			continue
		}
		kept = append(kept, o)
		if o.kind == kind && (o.node < 0 || o.node == node) {
			found = o
		}
	}
	s.server.outages = kept
	return found
}

// do carries out what a Core wants done.
func (s *Stage) do(from actors.Address, c registry.Command) {
	p := s.procs[from.ID-1]
	if p.dies(false) {
		s.World.After(0, func() { s.end(p, p.again) })
		return
	}
	s.server.calls++
	k := &call{p: p, n: s.server.calls, from: from, life: s.World.Life(from), c: c}
	if s.gossip.does(k) {
		return
	}
	s.judge.issued(k)
	deadline := s.cfg.Deadline()
	s.World.After(deadline, func() { s.answer(k, nil) })
	delay := time.Duration(s.rng.Int64N(int64(4 * time.Millisecond)))
	switch s.rng.IntN(64) {
	case 0:
		delay = time.Duration(s.rng.Int64N(int64(700 * time.Millisecond)))
	case 1, 2, 3:
		delay = time.Duration(s.rng.Int64N(int64(50 * time.Millisecond)))
	}
	if c, ok := c.(registry.Claim); ok && s.Plan.Rouse && s.rng.IntN(2) == 0 {
		// The worst time to wake up is while one is being claimed.
		if f := s.judge.fates[c.Instance]; f != nil && f.p != nil && f.p.alive() && f.p.life() == f.life {
			s.rouse(f.p)
			delay = time.Duration(s.rng.Int64N(int64(deadline)))
		}
	}
	if o := s.wrong(Hang, p.at); o != nil {
		switch s.rng.IntN(6) {
		case 0: // it is carried out when nobody waits for it any more
			delay = s.late()
			s.Tally.add("command late")
		case 1:
			s.Tally.add("command never arrived")
			return
		case 2:
			k.twice = true
		case 3: // once now, and once more when it is long over
			s.World.After(s.late(), func() { s.repeat(k) })
		}
	}
	k.twice = k.twice || s.wrong(Twice, p.at) != nil
	if s.wrong(Mute, p.at) != nil && s.rng.IntN(2) == 0 {
		k.mute = true
		s.Tally.add("reply lost")
	}
	s.World.After(delay, func() { s.arrive(k) })
}

// late draws how long a command is under way of which nobody expects anything any
// more.
func (s *Stage) late() time.Duration {
	delay := s.cfg.Deadline() + time.Duration(s.rng.Int64N(int64(40*time.Second)))
	s.disturb(delay)
	if at := s.World.Now.Add(delay); at.After(s.server.late) {
		s.server.late = at
	}
	return delay
}

// repeat carries a command out once more, if Redis is to be reached.
func (s *Stage) repeat(k *call) {
	if s.wrong(Cut, k.p.at) == nil && s.wrong(Down, k.p.at) == nil && s.wrong(Stall, k.p.at) == nil && s.wrong(Readonly, k.p.at) == nil {
		s.redisTime()
		s.Tally.add("command carried out again late")
		s.step(k, k.c)
	}
}

// dies says whether this is the command at which the process is to die.
func (p *process) dies(after bool) bool {
	if p.countdown == 0 || p.after != after {
		return false
	}
	p.countdown--
	if p.countdown > 0 {
		return false
	}
	p.s.Tally.add("died at a command")
	return true
}

// refuse answers with an error, soon if that is told and else never.
func (s *Stage) refuse(k *call, o *outage) {
	s.Tally.add("command refused")
	if o.hard {
		s.World.After(time.Millisecond, func() { s.answer(k, nil) })
	}
}

// arrive is when a command reaches Redis.
func (s *Stage) arrive(k *call) {
	if o := cmp.Or(s.wrong(Cut, k.p.at), s.wrong(Down, k.p.at)); o != nil {
		s.refuse(k, o)
		return
	}
	if s.wrong(Stall, k.p.at) != nil {
		s.Tally.add("command stalled")
		s.server.stalled = append(s.server.stalled, k)
		return
	}
	if o := s.wrong(Readonly, k.p.at); o != nil && (!o.hard || writes(k.c)) {
		s.refuse(k, &outage{hard: true})
		return
	}
	s.execute(k)
}

func (s *Stage) flushStalled() {
	if s.wrong(Stall, -1) != nil {
		return // another goes on
	}
	stalled := s.server.stalled
	s.server.stalled = nil
	for _, k := range stalled {
		s.arrive(k)
	}
}

// writes says whether a command may change something.
func writes(c registry.Command) bool {
	switch c.(type) {
	case registry.List, registry.Votes, registry.Sweep, registry.LookRooms, registry.ScanPeers, registry.ScanIndex,
		registry.Buried, registry.ReadRoom:
		return false
	}
	return true
}

// execute carries a command out. One with many items is several steps, between
// which others may come, or its sender may die.
func (s *Stage) execute(k *call) {
	s.redisTime()
	items, with := parts(k.c)
	if c, ok := k.c.(registry.Reap); ok && k.p.broken > 0 {
		s.Tally.add("died in a pipeline")
		c.Items = items[:min(k.p.broken-1, len(items))]
		s.step(k, c)
		s.end(k.p, k.p.again)
		return
	}
	if len(items) > 1 && !k.twice && s.rng.IntN(2) == 0 {
		s.pieces(k, items, with, nil)
		return
	}
	s.finish(k, s.step(k, k.c))
	if k.twice {
		s.Tally.add("command carried out twice")
		s.step(k, k.c)
	}
}

func (s *Stage) step(k *call, c registry.Command) registry.Reply {
	s.judge.before(k, c)
	reply := s.Redis.Do(c)
	s.judge.after(k, c, reply)
	return reply
}

// pieces carries out a pipeline bit by bit.
func (s *Stage) pieces(k *call, items []registry.Item, with func([]registry.Item) registry.Command, codes []registry.Code) {
	s.redisTime()
	if !k.p.alive() && s.rng.IntN(2) == 0 {
		s.Tally.add("pipeline broken off")
		return
	}
	n := 1 + s.rng.IntN(len(items))
	codes = append(codes, s.step(k, with(items[:n])).(registry.Codes).Codes...)
	items = items[n:]
	switch {
	case len(items) == 0:
		s.finish(k, registry.Codes{Codes: codes})
	case (s.wrong(Hang, k.p.at) != nil || s.wrong(Mute, k.p.at) != nil) && s.rng.IntN(3) == 0:
		s.Tally.add("pipeline broken off")
		s.finish(k, registry.Codes{Codes: codes})
	default:
		s.World.After(time.Duration(s.rng.Int64N(int64(20*time.Millisecond))), func() { s.pieces(k, items, with, codes) })
	}
}

func parts(c registry.Command) ([]registry.Item, func([]registry.Item) registry.Command) {
	switch c := c.(type) {
	case registry.Reap:
		return c.Items, func(i []registry.Item) registry.Command { c.Items = i; return c }
	case registry.Mend:
		return c.Items, func(i []registry.Item) registry.Command { c.Items = i; return c }
	}
	return nil, nil
}

// finish sends the reply back.
func (s *Stage) finish(k *call, reply registry.Reply) {
	if k.p.dies(true) {
		s.end(k.p, k.p.again)
		return
	}
	if k.mute {
		return
	}
	if o := s.wrong(Cut, k.p.at); o != nil {
		return
	}
	delay := time.Duration(s.rng.Int64N(int64(4 * time.Millisecond)))
	if s.rng.IntN(64) == 0 {
		delay = time.Duration(s.rng.Int64N(int64(700 * time.Millisecond)))
	}
	s.World.After(delay, func() { s.answer(k, reply) })
}

// answer tells whoever asked, once; nil = there is no answer.
func (s *Stage) answer(k *call, reply registry.Reply) {
	if k.done {
		return
	}
	k.done = true
	m := &protocol.Done{Command: k.c, Reply: reply}
	if reply == nil {
		m.Err = registry.ErrUnreachable
		s.Tally.add("command failed")
		s.judge.failed(k)
	} else {
		s.judge.answered(k, reply)
	}
	s.World.Answer(k.from, k.life, m)
}
