package reaper

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// Snapshot answers Inspect. Times are of the node's clock.
type Snapshot struct {
	Now      time.Time
	Instance model.Instance // the own one
	Leading  bool
	Term     uint64    // 0 unless Leading
	Trust    time.Time // the lease may be relied on until then; zero unless Leading
	Holder   registry.Token
	Complete bool      // the own gossip shows every instance that beats
	Grace    time.Time // nothing is deleted until then
	Good     time.Time // when the last cycle without an error ended; zero = none has

	Instances []Watched // by name and epoch
	Matrix    []Cell    // how many instances are in each case, in the order of the table
	Job       *Job      // what is being purged; nil = nothing
	Last      Purged    // the latest purge that this process finished; zero = none
	Waiting   int       // claimed instances, that one included
	Sweep     *Sweep    // the one under way; nil = none
	Brake     bool      // it holds somebody…
	Held      int       // …so many
	Closed    []string  // gates that are closed for everybody: "lease", "grace", "health", "view", "stable", "error"
	UnderWay  int       // commands
	Counts    Counts
}

// Watched is one instance as the reaper sees it.
type Watched struct {
	Instance  model.Instance
	Boot      registry.Boot
	State     string // in the registry
	Redis     string // "fresh", "stale", "absent" or "unreachable"
	Gossip    string // "alive", "suspect", "dead", "left" or "unknown"
	Action    string
	Since     time.Time     // since when that
	Age       time.Duration // of the last beat, by Redis TIME; 0 if it has no entry
	Unchanged time.Duration // how long this process has seen no new beat
	Claimed   bool
}

// Cell is one case of the decision table.
type Cell struct {
	Redis, Gossip string
	Instances     int
}

// Job is how far a purge is.
type Job struct {
	Instance model.Instance
	Step     string // "rows", "peers", "rooms" or "finish"
	Reason   string
}

// Purged is a finished purge.
type Purged struct {
	Instance     model.Instance
	At           time.Time
	Reason       string
	Rooms, Peers int // deleted or released
}

// Sweep is how far a sweep is.
type Sweep struct {
	Began time.Time
	Pages int // read
	Left  int // rooms and indexes of the last page still to be read
}

// Counts only rise, as long as the process runs.
type Counts struct {
	Cycles, Failed             uint64
	Claims, Finished           uint64
	Rooms, Peers               uint64            // reaped
	Reaps                      map[string]uint64 // instances claimed or taken over, by reason
	Changed, NotLeader, Fenced uint64            // outcomes of commands
	Sweeps, Orphans, Mended    uint64            // orphans: rows of the dead that a sweep found
	Gained, Lost, Repaired     uint64            // the lease
	Unasked                    uint64            // answers that came late, twice or to nothing
	Alarms                     map[string]uint64 // by kind
}

// counts is the same inside.
type counts struct {
	cycles, failed             uint64
	claims, finished           uint64
	rooms, peers               uint64
	reaps                      [reasons]uint64
	changed, notLeader, denied uint64
	sweeps, orphans, mended    uint64
	gained, lost, repaired     uint64
	unasked                    uint64
	alarms                     [alarms]uint64
}

func (c *counts) copy() Counts {
	all := Counts{
		Cycles: c.cycles, Failed: c.failed, Claims: c.claims, Finished: c.finished, Rooms: c.rooms, Peers: c.peers,
		Reaps: map[string]uint64{}, Changed: c.changed, NotLeader: c.notLeader, Fenced: c.denied,
		Sweeps: c.sweeps, Orphans: c.orphans, Mended: c.mended, Gained: c.gained, Lost: c.lost, Repaired: c.repaired,
		Unasked: c.unasked, Alarms: map[string]uint64{},
	}
	for r, name := range reasonNames {
		all.Reaps[name] = c.reaps[r]
	}
	for a := noAlarm + 1; a < alarms; a++ {
		all.Alarms[alarmNames[a]] = c.alarms[a]
	}
	return all
}

// onInspect answers with a Snapshot.
func (t *turn) onInspect(m *protocol.Inspect) {
	s := &Snapshot{
		Now: t.wall, Instance: t.stood.Instance, Leading: t.lease.leading, Term: t.lease.term, Trust: t.wallTime(t.lease.until),
		Holder: t.lease.holder, Complete: t.complete, Grace: t.wallTime(t.grace), Good: t.wallTime(t.cycle.good),
		Brake: t.brake.on, UnderWay: len(t.ops), Counts: t.counts.copy(), Last: t.purged,
	}
	if s.Brake {
		s.Held = t.held
	}
	for g := leads; g < gates; g++ {
		if g == brake || g == sighted && !t.view.On { // no rule without gossip asks for a view
			continue
		}
		if !t.open(g) {
			s.Closed = append(s.Closed, gateNames[g])
		}
	}
	for i := range table {
		s.Matrix = append(s.Matrix, Cell{Redis: table[i].Redis.String(), Gossip: table[i].Gossip.String()})
	}
	for _, sub := range t.subjects {
		s.Matrix[int(sub.redis)*len(gossipNames)+int(sub.gossip)].Instances++
		s.Instances = append(s.Instances, t.watched(sub))
		if sub.claimed {
			s.Waiting++
		}
	}
	if j := t.job; j != nil {
		s.Job = &Job{Instance: j.instance, Step: purgeNames[j.step]}
		if sub := t.find(j.instance); sub != nil {
			s.Job.Reason = reasonNames[sub.reason]
		}
	}
	if sw := t.sweep; sw != nil {
		s.Sweep = &Sweep{Began: t.wallTime(sw.began), Pages: sw.pages, Left: len(sw.look) + len(sw.full) + len(sw.index)}
	}
	t.out.Reply(m.Ask, s)
}

func (t *turn) watched(s *subject) Watched {
	w := Watched{
		Instance: s.row.Instance, Boot: s.row.Boot, State: s.row.State.String(), Redis: s.redis.String(), Gossip: s.gossip.String(),
		Action: s.rule.Do.String(), Since: t.wallTime(s.since), Unchanged: t.now.Sub(s.moved), Claimed: s.claimed,
	}
	if s.listed {
		w.Age = t.age(s)
	}
	return w
}

// wallTime is at as the node's clock would show it.
func (t *turn) wallTime(at time.Time) time.Time {
	if at.IsZero() {
		return at
	}
	return t.wall.Add(at.Sub(t.now))
}
