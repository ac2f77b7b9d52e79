package stage

import (
	"slices"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/registry"
)

// The measured behavior of memberlist.
const (
	deadAfter = 6500 * time.Millisecond // without an answer from a member it is dead
	amnesia   = 30 * time.Second        // and so long after that it is forgotten
)

// gossip is a model of memberlist: who sees whom. It is looked at each second.
type gossip struct {
	s    *Stage
	off  bool
	cuts []*cut
	seen [][]sight // by observer and subject, as processes are numbered
}

// cut is a direction in which nothing passes.
type cut struct {
	from, to uint64 // slots, as bits
	until    time.Time
	port     bool // of gossip only: probes pass
}

// sight is what one process knows of another.
type sight struct {
	state registry.Witness
	life  registry.Life // as the other's meta data said last
	heard time.Time
	since time.Time // of state
	news  []registry.Seen
}

func (g *gossip) begin(s *Stage) { g.s, g.off = s, !s.Plan.Gossip }

// open says whether a packet from one slot arrives at another.
func (g *gossip) open(from, to int) bool {
	for _, c := range g.cuts {
		if c.from&(1<<from) != 0 && c.to&(1<<to) != 0 && g.s.World.Now.Before(c.until) {
			return false
		}
	}
	return true
}

// linked says whether two processes can reach each other over gossip.
func (g *gossip) linked(a, b *process) bool {
	return a.runs() && b.runs() && g.open(a.at, b.at) && g.open(b.at, a.at)
}

// answers says whether b can answer a probe of a, and could throughout the last d.
func (g *gossip) answers(a, b *process, d time.Duration) bool {
	since := g.s.World.Now.Add(-d)
	from, to := uint64(1)<<a.at, uint64(1)<<b.at
	for _, c := range g.cuts {
		if !c.port && (c.from&from != 0 && c.to&to != 0 || c.from&to != 0 && c.to&from != 0) && since.Before(c.until) {
			return false
		}
	}
	return a.runs() && b.runs()
}

// parts is which group each process is in: those in one reach each other, if
// need be through others of it. 0 = in none.
func (g *gossip) parts() []int {
	procs := g.s.procs
	part := make([]int, len(procs))
	n := 0
	for i, p := range procs {
		if part[i] != 0 || !p.runs() || p.left {
			continue
		}
		n++
		part[i] = n
		for work := []int{i}; len(work) > 0; {
			a := work[0]
			work = work[1:]
			for j, q := range procs {
				if part[j] == 0 && !q.left && g.linked(procs[a], q) {
					part[j] = n
					work = append(work, j)
				}
			}
		}
	}
	return part
}

func (g *gossip) at(observer, subject *process) *sight {
	for uint64(len(g.seen)) < observer.id {
		g.seen = append(g.seen, nil)
	}
	row := &g.seen[observer.id-1]
	for uint64(len(*row)) < subject.id {
		*row = append(*row, sight{})
	}
	return &(*row)[subject.id-1]
}

// join is a start: it tries everybody's address.
func (g *gossip) join(p *process) {
	if g.off {
		return
	}
	g.s.World.After(time.Duration(200+g.s.rng.IntN(800))*time.Millisecond, func() { g.meet(p, nil) })
}

// meet lets the groups of p and of q know each other, as a push/pull does; q nil =
// everybody whom p reaches.
func (g *gossip) meet(p, q *process) {
	part := g.parts()
	mine := part[p.id-1]
	if mine == 0 || (q != nil && part[q.id-1] != mine) {
		return
	}
	for i, a := range g.s.procs {
		for j, b := range g.s.procs {
			if i != j && part[i] == mine && part[j] == mine {
				g.hear(a, b)
			}
		}
	}
}

// hear: a learns that b is there.
func (g *gossip) hear(a, b *process) {
	o := g.at(a, b)
	o.heard = g.s.World.Now
	if b.life() == (registry.Life{}) {
		return
	}
	if o.state == registry.Alive && o.life != b.life() {
		// Another life is another member, and the last one is gone.
		o.news = append(o.news, registry.Seen{Life: o.life, Witness: registry.Goodbye})
		g.s.judge.goodbye(o.life)
	}
	if o.state != registry.Alive {
		o.state, o.since = registry.Alive, g.s.World.Now
	}
	o.life = b.life()
}

// second lets a second pass.
func (g *gossip) second() {
	if g.off {
		return
	}
	part, now := g.parts(), g.s.World.Now
	g.exchange(part)
	for i, a := range g.s.procs {
		if !a.runs() {
			continue
		}
		for j, b := range g.s.procs {
			if i == j {
				continue
			}
			o := g.at(a, b)
			switch {
			case part[i] != 0 && part[i] == part[j] && o.state != registry.Unseen:
				if o.state == registry.Dead && now.Sub(o.since) < time.Second {
					continue
				}
				g.hear(a, b)
			case o.state == registry.Alive && now.Sub(o.heard) >= deadAfter:
				o.state, o.since = registry.Dead, now
				o.news = append(o.news, registry.Seen{Life: o.life, Witness: registry.Dead})
				g.s.Tally.add("gossip death")
			case (o.state == registry.Dead || o.state == registry.Goodbye) && now.Sub(o.since) >= amnesia:
				*o = sight{news: o.news}
			}
		}
	}
}

// exchange is a push/pull of one process with one that it knows: each then knows
// whom the other knows.
func (g *gossip) exchange(part []int) {
	procs := g.s.procs
	if len(procs) < 2 {
		return
	}
	i, j := g.s.rng.IntN(len(procs)), g.s.rng.IntN(len(procs))
	if i == j || part[i] == 0 || part[i] != part[j] || g.at(procs[i], procs[j]).state != registry.Alive {
		return
	}
	for k, c := range procs {
		if part[k] != part[i] {
			continue
		}
		if k != i && (k == j || g.at(procs[j], c).state == registry.Alive) {
			g.hear(procs[i], c)
		}
		if k != j && (k == i || g.at(procs[i], c).state == registry.Alive) {
			g.hear(procs[j], c)
		}
	}
}

// meta is new meta data: the life of a process has changed.
func (g *gossip) meta(p *process) {
	if g.off {
		return
	}
	g.s.World.After(time.Duration(100+g.s.rng.IntN(900))*time.Millisecond, func() {
		if p.runs() {
			g.meet(p, nil)
		}
	})
}

// thawed: what stood still tries those whom it knew, who hear of it again.
func (g *gossip) thawed(p *process) {
	if g.off {
		return
	}
	for _, q := range g.s.procs {
		if q != p {
			g.at(p, q).heard = g.s.World.Now
		}
	}
	g.s.World.After(100*time.Millisecond, func() { g.meet(p, nil) })
}

// leave is a goodbye, which may get lost.
func (g *gossip) leave(p *process) {
	if g.off || p.left {
		return
	}
	part := g.parts()
	mine := part[p.id-1]
	p.left = true
	g.s.judge.goodbye(p.life())
	if g.s.rng.IntN(6) == 0 {
		g.s.Tally.add("gossip goodbye lost")
		return
	}
	for i, a := range g.s.procs {
		if a != p && mine != 0 && part[i] == mine {
			if o := g.at(a, p); o.state == registry.Alive {
				o.state, o.since = registry.Goodbye, g.s.World.Now
				o.news = append(o.news, registry.Seen{Life: o.life, Witness: registry.Goodbye})
			}
		}
	}
}

func (g *gossip) happen(f Fault) {
	until := g.s.World.Now.Add(f.For)
	all := uint64(1)<<len(g.s.slots) - 1
	node := uint64(1) << f.Node
	add := func(from, to uint64) { g.cuts = append(g.cuts, &cut{from, to, until, f.Kind == Port}) }
	switch f.Kind {
	case FalseDeath:
		if p := g.s.running(f.Node); p != nil {
			for _, a := range g.s.procs {
				if o := g.at(a, p); a != p && a.runs() && o.state == registry.Alive {
					o.state, o.since = registry.Dead, g.s.World.Now.Add(3*time.Second)
					o.news = append(o.news, registry.Seen{Life: o.life, Witness: registry.Dead})
				}
			}
		}
	case Island, Port:
		add(node, all&^node)
		add(all&^node, node)
	case Split:
		mask := uint64(f.N) & all
		add(mask, all&^mask)
		add(all&^mask, mask)
	case OneWay:
		add(node, uint64(1)<<f.Other&^node)
	}
}

// does carries out what does not go to Redis.
func (g *gossip) does(k *call) bool {
	var reply registry.Reply
	delay := time.Duration(g.s.rng.Int64N(int64(3 * time.Millisecond)))
	switch c := k.c.(type) {
	case registry.Look:
		reply = g.look(k.p)
	case registry.Join:
		g.s.Tally.add("action join")
		if q := g.byAddress(c.Address); q != nil && q != k.p && !g.off && g.linked(k.p, q) {
			g.s.World.After(200*time.Millisecond, func() { g.meet(k.p, q) })
		}
		reply = registry.Done{}
	case registry.Nudge:
		g.s.Tally.add("action nudge")
		for _, q := range g.s.procs {
			if q.life() == c.Life && q != k.p && !g.off && g.linked(k.p, q) {
				g.s.World.Later(q.address(protocol.InstanceKind), &protocol.Nudged{})
			}
		}
		reply = registry.Done{}
	case registry.Probe:
		g.s.Tally.add("action probe")
		alive, told := g.probe(k.p, c)
		if !told && g.s.rng.IntN(2) == 0 {
			delay = g.s.cfg.Deadline()
		}
		reply = registry.Probed{Alive: alive}
	default:
		return false
	}
	g.s.World.After(delay, func() { g.s.answer(k, reply) })
	return true
}

func (g *gossip) byAddress(address string) *process {
	for i := len(g.s.procs) - 1; i >= 0; i-- {
		if p := g.s.procs[i]; p.alive() && p.addresses.Gossip == address {
			return p
		}
	}
	return nil
}

// probe asks over HTTP, which takes the same ways as gossip, but for Port. told: something at
// the address said no.
func (g *gossip) probe(p *process, c registry.Probe) (alive, told bool) {
	for _, q := range g.s.procs {
		if !q.alive() || q.addresses.Public != c.Address {
			continue
		}
		if q == p || g.answers(p, q, 0) {
			told = true
			alive = alive || q.life() == c.Life
		}
	}
	return alive, told
}

// members are those whom a process's gossip shows; itself too, as memberlist's
// members do.
func (g *gossip) members(p *process) []registry.Seen {
	var all []registry.Seen
	if p.life() != (registry.Life{}) {
		all = append(all, registry.Seen{Life: p.life(), Witness: registry.Alive})
	}
	for _, q := range g.s.procs {
		if o := g.at(p, q); q != p && o.state == registry.Alive {
			all = append(all, registry.Seen{Life: o.life, Witness: registry.Alive})
		}
	}
	return all
}

// look is what a process's gossip shows; each death once.
func (g *gossip) look(p *process) registry.View {
	if g.off {
		return registry.View{}
	}
	v := registry.View{On: true, Health: 2 * min(1, p.slot.sick), Seen: g.members(p)}
	for _, q := range g.s.procs {
		o := g.at(p, q)
		v.Seen = append(v.Seen, o.news...)
		o.news = nil
	}
	return v
}

// shows says whether p's gossip shows a life as a member, and since when that is
// so or not so; zero = it has never heard of it.
func (g *gossip) shows(p *process, life registry.Life) (since time.Time, ok bool) {
	for _, q := range g.s.procs {
		if q != p && slices.Contains(q.lives, life) {
			o := g.at(p, q)
			return o.since, o.state == registry.Alive && o.life == life
		}
	}
	return time.Time{}, false
}
