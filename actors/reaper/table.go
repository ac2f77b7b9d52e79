package reaper

import (
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// redis is what Redis says of an instance.
type redis uint8

const (
	fresh       redis = iota // beat within F, or not yet watched for 3H
	stale                    // its entry is F old by TIME, and we saw no change for 3H
	absent                   // it has no heartbeat entry, and something names it
	unreachable              // not known: an error, or within G
)

var redisNames = [...]string{fresh: "fresh", stale: "stale", absent: "absent", unreachable: "unreachable"}

func (r redis) String() string { return redisNames[r] }

// gossip is what all fresh observers together say of it.
type gossip uint8

const (
	alive   gossip = iota // somebody else sees it
	suspect               // one sees it, another reports its death: read as alive
	dead                  // enough report its death, nobody sees it
	left                  // it said goodbye, over gossip or to the registry
	unknown               // anything else
)

var gossipNames = [...]string{alive: "alive", suspect: "suspect", dead: "dead", left: "left", unknown: "unknown"}

func (g gossip) String() string { return gossipNames[g] }

// action is what the leader does about an instance.
type action uint8

const (
	keep     action = iota // nothing
	rejoin                 // tell gossip to try its address
	nudge                  // tell it to look after its connection to Redis
	recall                 // the same, and start G: Redis has lost data
	claim                  // after the wait of the row, claim and purge it
	resume                 // purge it: the verdict is durable already
	hold                   // wait for its registration
	spare                  // never touch it
	standoff               // nothing can be known now
)

var actionNames = [...]string{
	keep: "keep", rejoin: "rejoin", nudge: "nudge", recall: "recall", claim: "claim", resume: "resume", hold: "hold",
	spare: "spare", standoff: "standoff",
}

func (a action) String() string { return actionNames[a] }

// wait says for how long a verdict must stand.
type wait uint8

const (
	atOnce   wait = iota
	aBeat         // H
	twoBeats      // 2H
	confirm       // W; of an absent one between two sweeps
	outlast       // U; of an absent one between two sweeps
)

func (c *Config) span(w wait) time.Duration {
	return [...]time.Duration{0, c.Heartbeat, 2 * c.Heartbeat, c.Confirm, c.Unknown}[w]
}

// Which gates a claim need not pass. Lease, grace and health are for all.
type exempt uint8

const (
	noView   exempt = 1 << iota // g4
	noBrake                     // g5
	noStable                    // g6
)

// rule is what is done in one case.
type rule struct {
	Redis  redis
	Gossip gossip
	Do     action
	After  wait
	Probe  bool // claim only if it does not answer; with outlast, not once through U
	Exempt exempt
	Alarm  alarm         // counted once the case has lasted…
	Lasts  time.Duration // …so many heartbeats
	Reason reason        // of a claim
}

// The durations of alarms, in heartbeats.
const (
	soon    = 12 // 60 s
	another = 9  // F once more: 2F since the last beat
	drawn   = 60 // 5 min
)

// table is the decision table, with a row for each verdict of Redis and of
// gossip. `stale` and `absent` with `dead` differ in what W lies between: looks,
// or sweeps.
var table = [...]rule{
	// One side disputes a death, or nothing does: Redis' beat is proof from end to end.
	{Redis: fresh, Gossip: alive, Do: keep},
	{Redis: fresh, Gossip: suspect, Do: keep}, // suspicion refutes itself within seconds
	{Redis: fresh, Gossip: dead, Do: rejoin, Alarm: gossipFault, Lasts: soon},
	{Redis: fresh, Gossip: left, Do: keep, Alarm: slowDrain, Lasts: drawn}, // it drains
	{Redis: fresh, Gossip: unknown, Do: rejoin},                            // it or we see a part only

	// It lives and cannot write: it pauses by itself, and deleting would erase living
	// sessions.
	{Redis: stale, Gossip: alive, Do: nudge, Alarm: cutOff, Lasts: another},
	{Redis: stale, Gossip: suspect, Do: nudge, Alarm: cutOff, Lasts: another},
	{Redis: stale, Gossip: dead, Do: claim, After: confirm, Probe: true, Reason: byStale},
	{Redis: stale, Gossip: left, Do: claim, After: twoBeats, Exempt: noBrake | noStable, Reason: byLeft},
	// Silence is no evidence, but must end.
	{Redis: stale, Gossip: unknown, Do: claim, After: outlast, Probe: true, Alarm: unknownHeld, Lasts: drawn + soon, Reason: byUnknown},

	// Redis lost data, or a fault removed it.
	{Redis: absent, Gossip: alive, Do: recall, Alarm: entryLost},
	{Redis: absent, Gossip: suspect, Do: recall, Alarm: entryLost},
	{Redis: absent, Gossip: dead, Do: claim, After: confirm, Probe: true, Reason: byAbsent},
	{Redis: absent, Gossip: left, Do: claim, Exempt: noBrake | noStable, Alarm: unclean, Reason: byAbsent},
	{Redis: absent, Gossip: unknown, Do: claim, After: outlast, Probe: true, Alarm: unknownHeld, Lasts: drawn + 2*soon, Reason: byAbsent},

	// Nothing can be known, and nothing fenced. Deaths are remembered for later.
	{Redis: unreachable, Gossip: alive, Do: standoff},
	{Redis: unreachable, Gossip: suspect, Do: standoff},
	{Redis: unreachable, Gossip: dead, Do: standoff},
	{Redis: unreachable, Gossip: left, Do: standoff},
	{Redis: unreachable, Gossip: unknown, Do: standoff},
}

// unjudged is the rule of whom no cycle has judged yet, or not since Redis was away:
// nothing is known.
var unjudged = &table[len(table)-1]

// facts are what the rules look at.
type facts struct {
	redis    redis
	gossip   gossip
	self     bool // it is this very instance
	later    bool // the registry has a later epoch of its name
	newcomer bool // only gossip shows a later boot of its name, and for less than H
	buried   bool // it has a tombstone
	reaping  bool // its state in the registry is reaping
	noGossip bool // there is no gossip here
}

// override goes before the table.
type override struct {
	Case string
	When func(facts) bool
	Then rule // Redis and Gossip do not count
}

// overrides are checked first, in the order of section 6. What it says of the
// own instance's re-assertion is actors/instance's; that an older process still
// beats beside a newer one is an alarm (rivals); without Redis no reaper runs.
var overrides = [...]override{
	{"self, any cell", func(f facts) bool { return f.self }, rule{Do: spare}},
	{
		// Also if the later epoch is itself stale: that one goes by the table.
		"superseded", func(f facts) bool { return f.later },
		rule{Do: claim, Exempt: noView | noBrake | noStable, Reason: bySuperseded},
	},
	{
		"newer boot in gossip only", func(f facts) bool {
			return f.newcomer && f.redis != unreachable && !f.buried && !f.reaping
		}, rule{Do: hold},
	},
	{
		"tombstoned", func(f facts) bool { return f.buried },
		rule{Do: resume, Exempt: noView | noBrake | noStable, Reason: byResumed},
	},
	{
		"state already reaping", func(f facts) bool { return f.reaping },
		rule{Do: resume, Exempt: noView | noBrake | noStable, Reason: byResumed},
	},
	{
		"no gossip, said goodbye", func(f facts) bool { return f.noGossip && f.redis == stale && f.gossip == left },
		rule{Do: claim, After: twoBeats, Exempt: noView | noBrake | noStable, Reason: byLeft},
	},
	{
		"no gossip, absent after goodbye", func(f facts) bool { return f.noGossip && f.redis == absent && f.gossip == left },
		rule{Do: claim, Exempt: noView | noBrake | noStable, Alarm: unclean, Reason: byAbsent},
	},
	{
		"no gossip, stale", func(f facts) bool { return f.noGossip && f.redis == stale },
		rule{Do: claim, After: outlast, Probe: true, Exempt: noView, Reason: byUnknown},
	},
	{
		"no gossip, absent", func(f facts) bool { return f.noGossip && f.redis == absent },
		rule{Do: claim, After: outlast, Probe: true, Exempt: noView, Reason: byAbsent},
	},
	{"no gossip, fresh", func(f facts) bool { return f.noGossip && f.redis == fresh }, rule{Do: keep}},
}

// decide is the rule for f.
func decide(f facts) *rule {
	for i := range overrides {
		if overrides[i].When(f) {
			return &overrides[i].Then
		}
	}
	return &table[int(f.redis)*len(gossipNames)+int(f.gossip)]
}

// alarm is something that a person should look after.
type alarm uint8

const (
	noAlarm      alarm = iota
	gossipFault        // beats in Redis, dead in gossip: port, UDP, key or CPU
	slowDrain          // said goodbye and still beats
	cutOff             // lives, and does not reach Redis
	unknownHeld        // gossip knows nothing, and something holds the claim
	entryLost          // lives, and Redis lost its entry
	unclean            // said goodbye, and rows are left
	duplicate          // two processes have one name
	braked             // so many look dead at once that it may be us
	leaseForever       // the lease had no time to live
	stuck              // a purge does not get on
	crowded            // there are more instances than MaxInstances
	alarms             // how many there are
)

var alarmNames = [...]string{
	gossipFault: "gossip-fault", slowDrain: "slow-drain", cutOff: "cut-off", unknownHeld: "unknown-held", entryLost: "entry-lost",
	unclean: "unclean", duplicate: "duplicate", braked: "braked", leaseForever: "lease-forever", stuck: "stuck", crowded: "crowded",
}

// reason is why an instance was claimed.
type reason uint8

const (
	byStale      reason = iota // stale and dead
	byLeft                     // said goodbye and stopped
	byUnknown                  // stale, and gossip knew nothing for U
	bySuperseded               // a later epoch of its name is there
	byAbsent                   // only rows named it
	byResumed                  // somebody had claimed it before
	reasons
)

var reasonNames = [...]string{
	byStale: "stale", byLeft: "left", byUnknown: "unknown", bySuperseded: "superseded", byAbsent: "absent", byResumed: "resumed",
}

// expected is the claim of an instance with that row, 0 Beat if it has no entry.
func expected(token registry.Token, row *registry.Row, superseded bool) registry.Claim {
	c := registry.Claim{Token: token, Instance: row.Instance, Superseded: superseded}
	switch {
	case superseded:
	case row.State == registry.Absent:
		c.Beat = row.Beat
	default:
		c.Expect, c.Seq = row.State, row.Seq
	}
	return c
}
