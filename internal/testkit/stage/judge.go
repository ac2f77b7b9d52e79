package stage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
	"github.com/kith-nearby/kith/presence"
)

// judge knows what is true, and sees everything that happens. It asks nothing of
// those whom it judges.
type judge struct {
	s      *Stage
	fates  map[model.Instance]*fate
	order  []*fate // in which they were registered
	epoch  map[string]uint64
	term   uint64
	termOf registry.Token // whose term that is

	call    *call // under way
	command registry.Command

	late late // what is later than what

	leader   registry.Token // who took the lease last
	departed map[registrytest.Departure]bool
	claims   []claimed

	excused    time.Time     // until when data, or the age of beats, may not be what it was
	unaware    time.Time     // until when an owner may not know that TIME has cost it a room
	lossy      bool          // data was lost, or things appeared that nobody wrote
	evicted    bool          // something went that nobody is told of
	stepping   time.Duration // by how much Redis TIME was set, in all
	healthy    time.Time     // since when Redis has answered everybody
	led        time.Time     // when somebody last led who lived, or nobody could
	leaderless time.Duration // the longest since then
	settled    time.Time     // when the last fault was over
	trying     bool          // end is only asked whether all is well by now
}

// fate is what became of one life.
type fate struct {
	life       registry.Life
	p          *process // nil = of none that was here
	born, beat time.Time
	died       time.Time // its process, or it came back as another; zero = it lives
	superseded time.Time
	claimed    time.Time
	gone       time.Time // nothing names it; see Stage.Exact
	left       bool      // Redis knows that it goes
	goodbye    bool      // or gossip does
	entombed   bool
	published  [2]publication // the last two
}

type publication struct {
	at   time.Time
	seen []registry.Seen
}

// claimed is one verdict that counts for the brake.
type claimed struct {
	at     time.Time
	leader *process
	known  int // instances at that time
}

func (j *judge) begin(s *Stage) {
	j.s, j.fates, j.epoch, j.departed = s, map[model.Instance]*fate{}, map[string]uint64{}, map[registrytest.Departure]bool{}
	j.healthy, j.led = s.World.Now, s.World.Now
}

// slack is what clocks of nodes may make of a time that they measure.
const slack = 1.11

func (j *judge) slow(d time.Duration) time.Duration { return time.Duration(float64(d) * slack) }
func (j *judge) fast(d time.Duration) time.Duration { return time.Duration(float64(d) / slack) }

// issued is a command that a Core has begun.
func (j *judge) issued(k *call) {
	j.bounded(k.c)
	j.late.issued(k)
	if _, ok := k.c.(registry.List); ok && k.from.Kind == protocol.ReaperKind {
		k.p.watch.looked = j.s.World.Now
	}
	if k.from.Kind == protocol.ReaperKind && destructive(k.c) {
		switch w := &k.p.watch; {
		case w.tainted:
			j.s.fail("10", "%v begins %s after an error, before a cycle without one", k.p, name(k.c))
		case k.p.now().Before(w.grace):
			j.s.fail("10", "%v begins %s within G of an outage or a loss that it saw", k.p, name(k.c))
		}
	}
}

// bounded: no command touches more than a page.
func (j *judge) bounded(c registry.Command) {
	n, most := 0, registry.MaxPage
	switch c := c.(type) {
	case registry.Reap:
		n = len(c.Items)
	case registry.Mend:
		n = len(c.Items)
	case registry.LookRooms:
		n = len(c.Rooms)
	case registry.Buried:
		n = len(c.Instances)
	case registry.Votes:
		n, most = len(c.Of), registry.MaxInstances
	}
	if n > most {
		j.s.fail("17", "%s with %d items", name(c), n)
	}
}

func destructive(c registry.Command) bool { return tokenOf(c) != "" }

// tokenOf is the token with which a command deletes; "" = it does not.
func tokenOf(c registry.Command) registry.Token {
	switch c := c.(type) {
	case registry.Claim:
		return c.Token
	case registry.Reap:
		return c.Token
	case registry.Mend:
		return c.Token
	case registry.Finish:
		return c.Token
	case registry.Bury:
		return c.Token
	}
	return ""
}

func name(c registry.Command) string { return fmt.Sprintf("%T", c)[len("registry."):] }

// watch is what a reaper has seen of Redis, as seen from outside.
type watch struct {
	looked         time.Time // when it last began a cycle
	listed         time.Time // by its clock; zero = not yet, or it stood still since
	marker, server string
	tainted        bool
	fresh          bool                        // a cycle was begun since the error
	grace          time.Time                   // by its clock
	shown          map[registry.Life]time.Time // when its own gossip last showed a life, by its clock
}

// failed is a command without an answer.
func (j *judge) failed(k *call) {
	if k.from.Kind == protocol.ReaperKind && !k.p.frozen {
		k.p.watch.tainted, k.p.watch.fresh = true, false
	}
	if k.p.stopping {
		k.p.failed = true
	}
}

// answered is a reply that reaches who asked.
func (j *judge) answered(k *call, reply registry.Reply) {
	if k.from.Kind != protocol.ReaperKind {
		return
	}
	w := &k.p.watch
	switch r := reply.(type) {
	case registry.Listing:
		w.fresh = true
		if k.p.frozen { // it gets the answer once it goes on, and that is not when it was
			return
		}
		now := k.p.now()
		if !w.listed.IsZero() && (now.Sub(w.listed) > 5*j.s.cfg.Heartbeat/2 || w.marker != r.Marker || w.server != r.Server) {
			w.grace = now.Add(j.s.cfg.Grace)
			j.s.Tally.add("grace")
		}
		w.listed, w.marker, w.server = now, r.Marker, r.Server
	case registry.View:
		for _, seen := range r.Seen {
			if seen.Witness == registry.Alive {
				if w.shown == nil {
					w.shown = map[registry.Life]time.Time{}
				}
				w.shown[seen.Life] = k.p.now()
			}
		}
	case registry.Done:
		if _, ok := k.c.(registry.Publish); ok && w.fresh {
			w.tainted = false
		}
	}
}

// before and after are around each step of Redis.
func (j *judge) before(k *call, c registry.Command) {
	j.call, j.command = k, c
	j.late.before(j.s.Redis, c)
}

func (j *judge) after(k *call, c registry.Command, reply registry.Reply) {
	j.call, j.command = nil, nil
	s := j.s
	j.tenures(k, c, reply)
	switch r := reply.(type) {
	case registry.Done:
		s.Tally.add(name(c) + " " + r.Code.String())
		j.afterDone(k, c, r)
	case registry.Pinned:
		s.Tally.add("Pin " + r.Code.String())
	case registry.Codes:
		for _, code := range r.Codes {
			s.Tally.add(name(c) + " " + code.String())
		}
	case registry.RoomRow:
		if r.Exists && !r.Hidden && (r.Owner != model.Instance{}) {
			j.shown(r.Owner, c.(registry.ReadRoom).Stale)
		}
		if r.Hidden {
			s.Tally.add("room hidden")
		}
	}
}

// shown: readers see nothing of the dead.
func (j *judge) shown(x model.Instance, stale presence.Millis) {
	if f := j.fates[x]; f != nil && f.entombed {
		j.s.fail("25", "a row of %v is shown, which has a tombstone", x)
	}
	for y, beat := range j.s.Redis.Beats() {
		if y == x && j.s.Redis.Now-beat >= stale {
			j.s.fail("25", "a row of %v is shown, which has been stale for %d ms", x, j.s.Redis.Now-beat-stale)
		}
	}
}

func (j *judge) afterDone(k *call, c registry.Command, d registry.Done) {
	if d.Code != registry.OK {
		return
	}
	switch c := c.(type) {
	case registry.Leave:
		if f := j.fates[c.Instance]; f != nil {
			f.left = true
		}
	case registry.Publish:
		if f := j.fates[c.Instance]; f != nil {
			f.published[0], f.published[1] = f.published[1], publication{j.s.World.Now, c.Seen}
		}
	case registry.Acquire:
		if (d.Epoch < j.term || d.Epoch == j.term && c.Token != j.termOf) && (!j.lossy || j.stepping == 0) {
			j.s.fail("2", "term %d of %q after %d of %q", d.Epoch, c.Token, j.term, j.termOf)
		}
		j.term, j.termOf = d.Epoch, c.Token
	case registry.UpsertPeer:
		if f := j.fates[k.p.life().Instance]; f != nil && f.entombed && f.life == c.Life {
			j.s.fail("5", "%s of %v, which has a tombstone", name(c), f.life.Instance)
		}
	}
}

// lifeOf returns the life that deletes its own rows with c.
func lifeOf(c registry.Command) registry.Life {
	switch c := c.(type) {
	case registry.Release:
		return c.Life
	case registry.DeletePeer:
		return c.Life
	case registry.Deregister:
		return c.Life
	}
	return registry.Life{}
}

// newLife: a process has learnt that it is another life now; what it was is
// over.
func (j *judge) newLife(p *process) {
	p.watch = watch{}
	for _, f := range j.order {
		if f.p == p && f.life != p.life() && f.died.IsZero() {
			f.died = j.s.World.Now
		}
	}
}

func (j *judge) stood(p *process, was *registry.Standing) {
	if p.standing.Phase == registry.Fenced && was.Phase != registry.Fenced {
		j.s.Tally.add("fenced")
		j.died(p)
	}
	if was.Phase == registry.Paused && p.standing.Phase == registry.Serving {
		j.s.Tally.add("resumed after a pause")
	}
}

// goodbye: gossip says that a life has left.
func (j *judge) goodbye(life registry.Life) {
	if f := j.fates[life.Instance]; f != nil {
		f.goodbye = true
	}
}

func (j *judge) died(p *process) {
	for _, f := range j.order {
		if f.p == p && f.died.IsZero() {
			f.died = j.s.World.Now
		}
	}
}

// retired: after a graceful end nothing is left of a life.
func (j *judge) retired(p *process) {
	life := p.life()
	if p.failed || j.lossy || life == (registry.Life{}) || p.standing.Phase == registry.Fenced {
		return
	}
	f := j.fates[life.Instance]
	if f == nil || !f.entombed || !f.left {
		return // somebody was faster, or it gave up
	}
	j.s.Tally.add("graceful end judged")
	for x, key := range j.s.Redis.Named() {
		// Whose clock leapt has left the lease to lapse. Who is buried holds none: the
		// next to ask gets it.
		if x == life.Instance && key.Kind != registrytest.LeaseKey {
			j.s.fail("22", "%v has ended in good order, and %+v is left", x, key)
		}
	}
}

// lost is that Redis lacks what was written. told: whoever beats learns of it.
func (j *judge) lost(what string, told bool) {
	j.s.note("lost %s", what)
	j.lossy, j.late = true, late{asked: j.late.asked}
	j.excuse()
	if !told {
		j.evicted = true
		return
	}
	j.leader = j.s.Redis.Holder()
	for _, f := range j.order {
		f.entombed = f.entombed && j.s.Redis.Entombed(f.life.Instance)
	}
}

func (j *judge) excuse() {
	j.excused = j.s.World.Now.Add(j.slow(j.s.cfg.Takeover()))
}

func (j *judge) stepped(by time.Duration) {
	j.stepping += by.Abs()
	j.excuse()
	// TIME that leaps to and fro between two beats is noticed by nobody, and makes a beat
	// look old meanwhile: who loses a room by that learns it from the index, which an
	// owner reads about once a minute.
	j.unaware = j.s.World.Now.Add(j.slow(90 * time.Second))
}

func (j *judge) orphaned(life registry.Life) {
	j.lossy = true
	f := &fate{life: life, beat: j.s.World.Now, died: j.s.World.Now}
	j.fates[life.Instance] = f
	j.order = append(j.order, f)
}

// granted checks that no other node serves a room that w may serve.
func (j *judge) granted(w *workload, room presence.RoomID) {
	if !w.serves(room) || j.s.World.Now.Before(j.excused) || j.s.World.Now.Before(j.unaware) || j.evicted {
		return
	}
	for _, p := range j.s.procs {
		if p.alive() && p.workload != w && p.workload.serves(room) {
			if j.superseded(p) || j.superseded(w.p) { // who is learns it with its next beat: 6
				j.s.Tally.add("owner beside a superseded one")
				continue
			}
			j.s.fail("7", "%v and %v both serve %s", w.p, p, room)
		}
	}
}

// superseded says whether another process has registered under p's name since.
func (j *judge) superseded(p *process) bool {
	f := j.fates[p.life().Instance]
	return f != nil && !f.superseded.IsZero()
}

// reachable says whether Redis has answered everybody for d.
func (j *judge) reachable(d time.Duration) bool { return j.s.World.Now.Sub(j.healthy) > d }

// second looks at what must be so at any time.
func (j *judge) second() {
	s := j.s
	if len(s.server.outages) > 0 && slices.ContainsFunc(s.server.outages, func(o *outage) bool { return s.World.Now.Before(o.until) }) || s.World.Now.Before(s.server.late) {
		j.healthy = s.World.Now
	}
	j.leads()
	for _, p := range s.procs {
		if p.runs() {
			j.beats(p)
			j.fenced(p)
		}
	}
}

// leads: with Redis and one instance well there is a leader.
func (j *judge) leads() {
	s := j.s
	able, holder := false, s.Redis.Holder()
	for _, p := range s.procs {
		if !p.runs() || p.stopping || p.standing.Phase != registry.Serving {
			continue
		}
		able = true
		if strings.HasPrefix(string(holder), p.life().Instance.String()+":") {
			j.led = s.World.Now
		}
	}
	if !able || !j.reachable(0) {
		j.led = s.World.Now
	}
	j.leaderless = max(j.leaderless, s.World.Now.Sub(j.led))
	most := s.cfg.Lease + j.slow(2*s.cfg.Heartbeat) + 2*s.cfg.Deadline() + j.stepping
	if s.Plan.has(LeaseForever) {
		most += s.cfg.Lease
	}
	if s.World.Now.Sub(j.led) > most {
		s.fail("19", "nobody leads since %v; the lease is %q", j.led.Sub(start), holder)
	}
}

// beats: the loop of beats goes on, whatever happened.
func (j *judge) beats(p *process) {
	s := j.s
	most := j.slow(2*s.cfg.Heartbeat) + 3*s.cfg.Deadline()
	if p.stopping || p.standing.Exit || !j.reachable(most) || s.World.Now.Sub(p.born) < most || s.World.Now.Sub(p.thaws) < most {
		return
	}
	if s.World.Now.Sub(p.beat) > most {
		s.fail("20", "%v has not beaten for %v", p, s.World.Now.Sub(p.beat))
	}
	if p.standing.Phase != registry.Serving && s.World.Now.Sub(p.phased) > most {
		s.fail("20", "%v is %v although it reaches Redis", p, p.standing.Phase)
	}
	// What was asked in vain before holds up a cycle until it is given up.
	most += j.slow(s.cfg.Heartbeat) + 5*s.cfg.Deadline()
	if !j.reachable(most) || s.World.Now.Sub(p.born) < most || s.World.Now.Sub(p.thaws) < most {
		return
	}
	if s.World.Now.Sub(p.watch.looked) > most {
		s.fail("20", "the reaper of %v has not looked for %v", p, s.World.Now.Sub(p.watch.looked))
	}
}

// fenced: of two of a name the older learns it.
func (j *judge) fenced(p *process) {
	f := j.fates[p.life().Instance]
	most := j.slow(j.s.cfg.Heartbeat) + 2*time.Second
	if f == nil || f.superseded.IsZero() || j.s.World.Now.Before(j.excused) || !j.reachable(most) || j.s.World.Now.Sub(p.thaws) < most || p.stopping {
		return
	}
	if p.standing.Life == f.life && p.standing.Phase != registry.Fenced && j.s.World.Now.Sub(f.superseded) > most {
		j.s.fail("6", "%v has not learnt for %v that %v is superseded", p, j.s.World.Now.Sub(f.superseded), f.life.Instance)
	}
}
