package stage

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kith-nearby/kith/internal/registry"
)

// Plan is one history before it happens: the cluster, and what goes wrong when.
// All else follows from Seed. It is data, so that a failure can be made smaller
// by leaving parts out, and kept.
type Plan struct {
	Seed   uint64
	Nodes  int           // that start at once
	Gossip bool          // false: gossip is switched off
	Skew   bool          // clocks are up to an hour wrong, and 10 % too fast or slow
	Length time.Duration // of the part in which things go wrong and rooms are used
	Idle   bool          // no rooms are used but those of Furnish
	Rouse  bool          // whoever stands still or is cut off may wake up while it is being claimed
	Config string        // of Configs
	Faults []Fault       // by At
}

// Fault is one thing that goes wrong. Which fields count is said at its Kind.
type Fault struct {
	At    time.Duration
	Kind  Kind
	Node  int // from 0; -1 = all
	Other int
	For   time.Duration
	N     int
}

// Kind is a kind of fault.
type Kind string

// The faults of processes. Node names the slot: whichever process runs there.
const (
	Crash     Kind = "crash"     // and start again after For; 0 = never
	CrashAt   Kind = "crash-at"  // at its Nth command from then on: before it is sent, or (Other 1) once it is carried out; start again after For
	CrashIn   Kind = "crash-in"  // in its next Reap, once N items are carried out; start again after For
	Move      Kind = "move"      // crash, and start again after For at another address
	Freeze    Kind = "freeze"    // for For
	Duplicate Kind = "duplicate" // a process under the name; one that runs goes on
	Term      Kind = "term"      // SIGTERM; start again For after its end; 0 = never
	TermKill  Kind = "term-kill" // SIGTERM, and SIGKILL N ms later; start again after For
	ClockJump Kind = "jump"      // the machine's clock is set N s ahead
	Sick      Kind = "sick"      // gossip says for For that it is not well
)

// The faults of Redis.
const (
	Down     Kind = "down"     // it refuses everything, or (N 1) answers nothing, for For
	Readonly Kind = "readonly" // it refuses writes, or (N 1) everything, for For
	Stall    Kind = "stall"    // it carries out nothing for For, and then all
	Cut      Kind = "cut"      // Node does not reach it for For; N as for Down
	Hang     Kind = "hang"     // for For, some of what Node sends is carried out late, twice or never
	Mute     Kind = "mute"     // for For, some answers to Node are lost
	Twice    Kind = "twice"    // for For, all that Node sends is carried out twice
	Flush    Kind = "flush"    // it loses everything
	Failover Kind = "failover" // another takes over, without the last N writes
	Evict    Kind = "evict"    // it drops a key, the Nth of those there are
	TimeStep Kind = "time"     // its clock is set by N s
)

// The faults of gossip.
const (
	FalseDeath Kind = "false-death" // all others think Node dead for some seconds
	Island     Kind = "island"      // Node reaches nobody over gossip for For
	Port       Kind = "port"        // the same, but it answers probes
	Split      Kind = "split"       // the nodes of the bits of N reach only each other, for For
	OneWay     Kind = "one-way"     // Node cannot send to Other for For
)

// Furnish is not a fault: Node opens N more rooms with one guest each. It is for
// idle plans.
const Furnish Kind = "furnish"

// The faults of operators.
const (
	LeaseForever Kind = "lease-forever" // the lease is set without a time to live
	DropEntry    Kind = "drop-entry"    // the registry entry of Node is deleted
	DropBeat     Kind = "drop-beat"     // its heartbeat entry is deleted
	Orphans      Kind = "orphans"       // N rooms with peers appear, of an owner who never was
)

// Configs are the durations that a plan may choose from.
var Configs = map[string]registry.Config{
	"default": registry.Default(),
	"lease30": with(func(c *registry.Config) { c.Lease, c.Renew = 30*time.Second, 10*time.Second }),
	"quick":   with(func(c *registry.Config) { c.Lease, c.Renew, c.Unknown = 30*time.Second, 10*time.Second, 90*time.Second }),
}

func with(change func(*registry.Config)) registry.Config {
	c := registry.Default()
	change(&c)
	return c
}

// Random returns the plan of a seed.
func Random(seed uint64) *Plan {
	rng := rand.New(rand.NewPCG(seed, 0x706c616e))
	p := &Plan{
		Seed: seed, Nodes: 1 + rng.IntN(4), Gossip: rng.IntN(8) > 0, Skew: rng.IntN(3) == 0, Rouse: rng.IntN(2) == 0,
		Length: time.Duration(120+rng.IntN(240)) * time.Second,
		Config: []string{"quick", "quick", "lease30", "default"}[rng.IntN(4)],
	}
	if rng.IntN(8) == 0 {
		p.Nodes = 5 + rng.IntN(3)
	}
	// Most histories leave Redis its data: there, all must be exact.
	kinds := slices.Clone(plain)
	switch rng.IntN(10) {
	case 0, 1, 2:
		kinds = append(kinds, Flush, Failover, Failover, Evict, TimeStep, TimeStep)
	case 3:
		kinds = append(kinds, LeaseForever, LeaseForever, DropEntry, DropBeat, Orphans)
	case 4:
		kinds = []Kind{TimeStep, ClockJump, Stall, Sick} // 11: nobody dies of a clock
	case 5:
		p.lasting(rng) // long enough for every verdict
		kinds = []Kind{Crash, Island, Split, Hang, FalseDeath, Duplicate}
	}
	for range rng.IntN(9) {
		p.Faults = append(p.Faults, p.random(rng, kinds[rng.IntN(len(kinds))]))
	}
	slices.SortFunc(p.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
	return p
}

// lasting adds a few faults early on that last for minutes.
func (p *Plan) lasting(rng *rand.Rand) {
	p.Nodes = 3 + rng.IntN(4)
	p.Length = 6 * time.Minute
	p.Gossip = rng.IntN(3) > 0
	for range 1 + rng.IntN(2) {
		f := Fault{
			At: time.Duration(20+rng.IntN(60)) * time.Second, Kind: []Kind{Cut, Freeze, Crash}[rng.IntN(3)],
			Node: rng.IntN(p.Nodes), For: time.Duration(100+rng.IntN(200)) * time.Second,
		}
		p.Faults = append(p.Faults, f)
		if f.Kind == Cut && rng.IntN(2) == 0 {
			f.Kind = Port
			p.Faults = append(p.Faults, f)
		}
	}
}

var plain = []Kind{
	Crash, Crash, CrashAt, CrashAt, CrashIn, Move, Freeze, Freeze, Duplicate, Term, Term, TermKill, ClockJump, Sick,
	Down, Readonly, Stall, Cut, Cut, Hang, Mute, Twice, FalseDeath, Island, Port, Split, OneWay,
}

func (p *Plan) random(rng *rand.Rand, kind Kind) Fault {
	f := Fault{At: time.Duration(rng.Int64N(int64(p.Length))).Truncate(time.Millisecond), Kind: kind}
	f.Node, f.Other = rng.IntN(p.Nodes), rng.IntN(p.Nodes)
	long := func(least, most time.Duration) time.Duration {
		// Short ones as often as long ones.
		d := least
		for d < most && rng.IntN(5) > 0 {
			d = d * 3 / 2
		}
		return min(most, d+time.Duration(rng.Int64N(int64(d)))).Truncate(time.Millisecond)
	}
	switch kind {
	case Move:
		f.For = long(300*time.Millisecond, 20*time.Second)
	case Crash, Term:
		if rng.IntN(3) > 0 {
			f.For = long(300*time.Millisecond, time.Minute)
		}
	case CrashAt:
		f.N, f.Other, f.For = 1+rng.IntN(30), rng.IntN(2), long(300*time.Millisecond, time.Minute)
	case CrashIn:
		f.N, f.For = rng.IntN(6), long(300*time.Millisecond, time.Minute)
	case TermKill:
		f.N, f.For = rng.IntN(3000), long(300*time.Millisecond, time.Minute)
	case Freeze:
		f.For = long(500*time.Millisecond, 200*time.Second)
	case ClockJump:
		f.N = 1 + rng.IntN(3600)
	case TimeStep:
		f.N = rng.IntN(240) - 120
	case Down, Cut, Readonly:
		f.N, f.For = rng.IntN(2), long(500*time.Millisecond, 200*time.Second)
	case Stall:
		f.For = long(100*time.Millisecond, 20*time.Second)
	case Hang, Mute, Twice:
		f.For = long(2*time.Second, time.Minute)
		if rng.IntN(4) == 0 {
			f.Node = -1
		}
	case Failover:
		f.N = rng.IntN(60)
	case Evict, Orphans:
		f.N = 1 + rng.IntN(40)
	case Split:
		f.N, f.For = rng.IntN(1<<p.Nodes), long(3*time.Second, 2*time.Minute)
	case Island, Port, OneWay, Sick:
		f.For = long(3*time.Second, 2*time.Minute)
	}
	return f
}

// has reports whether one of kinds is in the plan.
func (p *Plan) has(kinds ...Kind) bool {
	return slices.ContainsFunc(p.Faults, func(f Fault) bool { return slices.Contains(kinds, f.Kind) })
}

// String writes the plan as Parse reads it.
func (p *Plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed=%d nodes=%d gossip=%t skew=%t length=%v idle=%t rouse=%t config=%s\n", p.Seed, p.Nodes, p.Gossip, p.Skew, p.Length, p.Idle, p.Rouse, p.Config)
	for _, f := range p.Faults {
		fmt.Fprintln(&b, f)
	}
	return b.String()
}

func (f Fault) String() string {
	return fmt.Sprintf("%v %s node=%d other=%d for=%v n=%d", f.At, f.Kind, f.Node, f.Other, f.For, f.N)
}

// Parse reads a plan: a line for the cluster, and one for each fault. Lines that
// begin with # say what it shows.
func Parse(r io.Reader) (*Plan, error) {
	var p *Plan
	lines := bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		var err error
		if p == nil {
			p = &Plan{}
			err = p.parse(line)
		} else {
			var f Fault
			f, err = parseFault(line)
			p.Faults = append(p.Faults, f)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d of the plan: %w", n, err)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("read the plan: %w", err)
	}
	if p == nil {
		return nil, fmt.Errorf("the plan is empty; its first line is like %q", (&Plan{Nodes: 3, Config: "default"}).String())
	}
	return p, nil
}

func (p *Plan) parse(line string) error {
	return fields("plan", line, map[string]any{
		"seed": &p.Seed, "nodes": &p.Nodes, "gossip": &p.Gossip, "skew": &p.Skew,
		"idle": &p.Idle, "rouse": &p.Rouse, "length": &p.Length, "config": &p.Config,
	})
}

func parseFault(line string) (f Fault, err error) {
	at, rest, _ := strings.Cut(line, " ")
	kind, rest, _ := strings.Cut(rest, " ")
	if f.At, err = time.ParseDuration(at); err != nil {
		return f, err
	}
	f.Kind = Kind(kind)
	err = fields("fault", rest, map[string]any{"node": &f.Node, "other": &f.Other, "for": &f.For, "n": &f.N})
	return f, err
}

// fields parses each key=value of a line into the variable that into has for the key.
func fields(what, line string, into map[string]any) (err error) {
	for _, field := range strings.Fields(line) {
		key, value, ok := strings.Cut(field, "=")
		if !ok {
			return fmt.Errorf("%q is not key=value", field)
		}
		switch to := into[key].(type) {
		case *uint64:
			*to, err = strconv.ParseUint(value, 10, 64)
		case *int:
			*to, err = strconv.Atoi(value)
		case *bool:
			*to, err = strconv.ParseBool(value)
		case *time.Duration:
			*to, err = time.ParseDuration(value)
		case *string: // only config
			if _, ok := Configs[value]; !ok {
				return fmt.Errorf("there is no config %q", value)
			}
			*to = value
		default:
			return fmt.Errorf("a %s has no %q", what, key)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
