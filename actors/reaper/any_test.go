package reaper

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// chaos is a reaper whose commands are answered with anything, late, twice, with
// errors, or not at all, while clocks jump and its instance comes and goes.
type chaos struct {
	t     *rapid.T
	s     *State
	now   time.Time
	redis presence.Millis
	open  []registry.Command
	past  []*protocol.Done
	ended bool
	life  registry.Life
	rand  *rand.Rand
	wild  int // one of so many acts is not what should happen; 0 = none
}

// R1, R2, R4, R8, R11, R12, R13, R14 under any answers.
func TestR2_R11_R12_R13_whatever_is_answered(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cfg := Default()
		c := &chaos{
			t: t, s: New(&cfg, rand.New(rand.NewPCG(1, 1))), now: time.Unix(1_800_000_000, 0), redis: 1_800_000_000_000,
			life: someLife(1), rand: rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1)),
			wild: rapid.SampledFrom([]int{0, 200, 50, 10, 3}).Draw(t, "wild"),
		}
		c.step(&actors.Begin{})
		c.stand(registry.Serving)
		for range rapid.IntRange(1, 1500).Draw(t, "steps") {
			c.act()
		}
		if !c.ended {
			c.recover()
		}
	})
}

func someLife(n int) registry.Life {
	i := model.Instance{Name: string(rune('A' + n%10)), Epoch: uint64(1 + n/10)}
	return registry.Life{Instance: i, Boot: registry.Boot(i.String())}
}

func (c *chaos) n(most int) int { return c.rand.IntN(most + 1) }

// odd reports whether something odd happens now.
func (c *chaos) odd() bool { return c.wild > 0 && c.n(c.wild-1) == 0 }

func (c *chaos) act() {
	switch {
	case c.odd():
		c.actOddly()
	case len(c.open) > 0:
		c.answer()
	default:
		c.pass(time.Duration(1+c.n(4)) * time.Second)
	}
}

func (c *chaos) actOddly() {
	switch c.n(9) {
	case 0:
		c.pass(time.Duration(c.n(100)) * time.Second)
	case 1:
		c.now = c.now.Add(time.Duration(c.n(200)-100) * time.Second) // our clock is set
	case 2:
		c.redis += presence.Millis((c.n(200) - 100) * 1000) // TIME is
	case 3:
		if len(c.past) > 0 {
			c.step(c.past[c.n(len(c.past)-1)]) // twice
		}
	case 4:
		if len(c.open) > 0 {
			c.step(&protocol.Done{Command: c.open[c.n(len(c.open)-1)], Reply: c.reply(someCommands[c.n(len(someCommands)-1)])})
		}
	case 5:
		c.stand(registry.Phase(c.n(4)))
		c.stand(registry.Serving)
	case 6:
		if c.n(2) == 0 {
			c.life = someLife(c.n(9))
			c.stand(registry.Serving)
		}
	case 7:
		if c.n(9) == 0 {
			c.step(&protocol.Retire{Ask: 1})
		}
	case 8:
		c.step(&protocol.Done{Command: someCommands[c.n(len(someCommands)-1)]})
	default:
		c.pass(time.Duration(c.n(8)) * time.Second)
	}
}

func (c *chaos) pass(d time.Duration) {
	c.now = c.now.Add(d)
	c.redis += presence.Millis(d.Milliseconds())
	c.step(&actors.Tick{})
}

func (c *chaos) stand(p registry.Phase) {
	c.step(&protocol.Stood{Standing: registry.Standing{Life: c.life, Phase: p, Lost: c.n(9) == 0}})
}

// answer answers what was asked, most often well, or loses it.
func (c *chaos) answer() {
	n := c.n(len(c.open) - 1)
	cmd := c.open[n]
	c.open = append(c.open[:n], c.open[n+1:]...)
	switch {
	case c.odd() && c.n(1) == 0: // lost
	case c.odd():
		c.step(&protocol.Done{Command: cmd, Err: registry.ErrUnreachable})
	default:
		c.step(&protocol.Done{Command: cmd, Reply: c.reply(cmd)})
	}
}

func (c *chaos) step(m actors.Message) {
	if c.ended {
		return
	}
	if d, ok := m.(*protocol.Done); ok {
		c.past = append(c.past[max(0, len(c.past)-20):], d)
	}
	var out actors.Outbox
	c.s.Step(c.now, m, &out)
	for i := range out.Effects {
		switch e := &out.Effects[i]; e.Kind {
		case protocol.DoEffect:
			c.check(e.Value.(registry.Command))
			c.open = append(c.open, e.Value.(registry.Command))
		case actors.Timer:
			require.False(c.t, e.At.IsZero())
		case actors.Stop:
			require.Len(c.t, out.Effects, i+1)
			c.ended = true
		case actors.Reply:
		default:
			require.Fail(c.t, "no such effect is the reaper's", "%v", e)
		}
	}
	c.bounded()
}

// check holds a command against what the reaper knows as it issues it.
func (c *chaos) check(cmd registry.Command) {
	s := c.s
	require.LessOrEqual(c.t, len(s.ops), maxUnderWay, "R11")
	var token registry.Token
	items := 0
	switch cmd := cmd.(type) {
	case registry.Resign:
		return
	case registry.Claim:
		token = cmd.Token
		require.NotEqual(c.t, c.life.Instance, cmd.Instance, "R8")
		if sub := s.find(cmd.Instance); !cmd.Superseded {
			require.Contains(c.t, []redis{stale, absent}, sub.redis, "R1")
			require.NotContains(c.t, []gossip{alive, suspect}, sub.gossip, "R1")
		} else {
			require.Greater(c.t, s.latest[cmd.Instance.Name], cmd.Instance.Epoch, "R1")
		}
	case registry.Reap:
		token, items = cmd.Token, len(cmd.Items)
		require.NotEqual(c.t, c.life.Instance, cmd.Instance, "R8")
	case registry.Mend:
		token, items = cmd.Token, len(cmd.Items)
	case registry.Finish:
		token = cmd.Token
		require.NotEqual(c.t, c.life.Instance, cmd.Instance, "R8")
	case registry.Bury:
		token = cmd.Token
	case registry.LookRooms:
		items = len(cmd.Rooms)
	case registry.Buried:
		items = len(cmd.Instances)
	}
	require.LessOrEqual(c.t, items, registry.MaxPage, "R11")
	require.Equal(c.t, registry.Serving, s.stood.Phase, "R14")
	if token == "" {
		return
	}
	require.True(c.t, s.lease.leading, "R2")
	require.Equal(c.t, s.lease.token, token, "R2")
	require.GreaterOrEqual(c.t, s.lease.until.Sub(s.now), s.cfg.Heartbeat, "R2")
	require.False(c.t, s.now.Before(s.grace), "R4")
	require.False(c.t, s.cycle.failed, "R4")
	require.Equal(c.t, idle, s.cycle.step, "R4")
}

func (c *chaos) bounded() {
	s := c.s
	require.LessOrEqual(c.t, len(s.subjects), maxSubjects)
	require.LessOrEqual(c.t, len(s.graves), maxGraves)
	require.LessOrEqual(c.t, len(s.ops), maxUnderWay)
	for i := 1; i < len(s.subjects); i++ {
		require.Negative(c.t, compare(s.subjects[i-1].row.Instance, s.subjects[i].row.Instance))
	}
	if s.cycle.step != idle {
		working := false
		for i := range s.ops {
			working = working || s.ops[i].gone.IsZero() && (s.ops[i].slot == slotCycle || s.ops[i].slot == slotLease)
		}
		require.True(c.t, working, "R12: a cycle that nothing goes on with")
	}
}

// recover answers everything well: whatever was before, cycles go on and the
// lease is gained.
func (c *chaos) recover() {
	c.stand(registry.Serving)
	for range 200 {
		if c.ended {
			return
		}
		for len(c.open) > 0 {
			cmd := c.open[0]
			c.open = c.open[1:]
			c.step(&protocol.Done{Command: cmd, Reply: c.well(cmd)})
		}
		c.pass(time.Second)
	}
	require.True(c.t, c.s.lease.leading, "R12")
	require.Less(c.t, c.s.now.Sub(c.s.cycle.good), 2*c.s.cfg.Heartbeat, "R12")
}

// well is how Redis answers where there is only our own instance.
func (c *chaos) well(cmd registry.Command) registry.Reply {
	switch cmd := cmd.(type) {
	case registry.List:
		own := registry.Row{Instance: c.life.Instance, Boot: c.life.Boot, State: registry.Live, Beat: c.redis, Latest: c.life.Epoch}
		return registry.Listing{Now: c.redis, Marker: "m", Server: "s", Rows: []registry.Row{own}, Holder: c.s.lease.token}
	case registry.Look:
		return registry.View{On: true}
	case registry.Votes:
		return registry.Voted{}
	case registry.Sweep:
		return registry.Swept{Now: c.redis}
	case registry.Reap:
		return registry.Codes{Codes: make([]registry.Code, len(cmd.Items))}
	case registry.Mend:
		return registry.Codes{Codes: make([]registry.Code, len(cmd.Items))}
	case registry.Probe:
		return registry.Probed{}
	case registry.LookRooms:
		return registry.Stamps{}
	case registry.ScanIndex, registry.ScanPeers:
		return registry.Page{}
	case registry.Buried:
		return registry.Tombstones{}
	}
	return registry.Done{Now: c.redis, Epoch: 1}
}

var someCommands = []registry.Command{
	nil,
	registry.List{},
	registry.Look{},
	registry.Votes{},
	registry.Sweep{},
	registry.LookRooms{},
	registry.ScanPeers{},
	registry.ScanIndex{},
	registry.Buried{},
	registry.Reap{},
	registry.Mend{},
	registry.Probe{},
	registry.Claim{},
	registry.Acquire{},
}

func (c *chaos) code() registry.Code {
	if c.odd() {
		return registry.Code(c.n(6))
	}
	return registry.OK
}

func (c *chaos) codes(asked int) (all registry.Codes) {
	if c.odd() {
		asked = c.n(6)
	}
	for range asked {
		all.Codes = append(all.Codes, c.code())
	}
	return all
}

func (c *chaos) items() (p registry.Page) {
	for range max(0, c.n(9)-4) {
		it := registry.Item{Room: presence.RoomID(fmt.Sprint("r", c.n(9)))}
		if c.n(1) == 0 {
			it.Peer = model.PeerID(fmt.Sprint("p", c.n(9)))
		}
		p.Items = append(p.Items, registry.Stamped{Item: it, Owner: someLife(c.n(9)).Instance})
	}
	if c.n(9) == 0 {
		for range 450 {
			p.Items = append(p.Items, registry.Stamped{Item: registry.Item{Room: "r", Peer: "p"}, Owner: someLife(c.n(9)).Instance})
		}
	}
	if c.n(4) == 0 {
		p.Next = registry.Cursor(fmt.Sprint(c.n(5)))
	}
	return p
}

// seen is what one observer's gossip shows: of every third instance nothing, of
// every other third its death.
func (c *chaos) seen() (all []registry.Seen) {
	for n := range 15 {
		w := [...]registry.Witness{registry.Alive, registry.Dead, registry.Unseen}[n%3]
		if n == 13 {
			w = registry.Goodbye
		}
		if c.odd() {
			w = registry.Witness(c.n(3))
		}
		if someLife(n) == c.life {
			w = registry.Alive
		}
		if w != registry.Unseen {
			all = append(all, registry.Seen{Life: someLife(n), Witness: w})
		}
	}
	return all
}

// row is one of the listing: one that gossip shows beats.
func (c *chaos) row(n int) registry.Row {
	l := someLife(n)
	r := registry.Row{Instance: l.Instance, Boot: l.Boot, State: registry.Live, Seq: 1, Latest: l.Epoch, Beat: 1_799_999_000_000}
	if n%2 == 0 {
		r.Addresses = registry.Addresses{Public: "p", Gossip: "g"}
	}
	if n%3 == 0 || l == c.life {
		r.Beat = c.redis
	}
	if c.odd() && l != c.life {
		r.State, r.Seq, r.Latest, r.Buried, r.Beat = registry.State(c.n(4)), uint64(c.n(1)), uint64(c.n(3)), c.n(5) == 0, c.redis
	}
	return r
}

func (c *chaos) listing() registry.Reply {
	l := registry.Listing{Now: c.redis, Marker: "m", Server: "s", Holder: c.s.lease.token}
	for n := range 12 {
		if someLife(n) == c.life || n%5 != 4 && !c.odd() {
			l.Rows = append(l.Rows, c.row(n))
		}
	}
	if c.odd() && c.n(9) == 0 {
		l.Server = "t"
	}
	if c.odd() && c.n(9) == 0 {
		l.Holder = "other"
	}
	if c.odd() && c.n(9) == 0 {
		for n := range registry.MaxInstances + 5 {
			l.Rows = append(l.Rows, registry.Row{Instance: model.Instance{Name: fmt.Sprint("n", n), Epoch: uint64(1 + c.n(1))}})
		}
	}
	return l
}

// reply is some answer to a command.
func (c *chaos) reply(cmd registry.Command) registry.Reply {
	switch cmd := cmd.(type) {
	case nil:
		return nil
	case registry.List:
		return c.listing()
	case registry.Look:
		return registry.View{On: !c.odd(), Health: c.n(10) / 10 * 2, Seen: c.seen()}
	case registry.Votes:
		var v registry.Voted
		for _, by := range cmd.Of {
			v.Votes = append(v.Votes, registry.Vote{By: by, Seen: c.seen()})
		}
		return v
	case registry.Sweep:
		s := registry.Swept{Now: c.redis, Rows: []registry.Row{{Instance: someLife(14).Instance, State: registry.Live}}, Indexes: []model.Instance{someLife(c.n(14)).Instance, {}}}
		for range c.n(5) {
			s.Rooms = append(s.Rooms, presence.RoomID(fmt.Sprint("r", c.n(9))))
		}
		if c.n(3) == 0 {
			s.Next = "n"
		}
		return s
	case registry.LookRooms:
		var s registry.Stamps
		for range len(cmd.Rooms) {
			st := registry.Stamp{Room: presence.RoomID(fmt.Sprint("r", c.n(9))), Exists: c.n(5) > 0, Peers: c.n(1)}
			if c.n(2) > 0 {
				st.Owner = someLife(c.n(14)).Instance
			}
			s.Rooms = append(s.Rooms, st)
		}
		return s
	case registry.ScanPeers, registry.ScanIndex:
		return c.items()
	case registry.Buried:
		return registry.Tombstones{Buried: []bool{c.odd(), c.odd()}[:c.n(2)]}
	case registry.Reap:
		return c.codes(len(cmd.Items))
	case registry.Mend:
		return c.codes(len(cmd.Items))
	case registry.Probe:
		return registry.Probed{Alive: c.odd()}
	}
	return registry.Done{Code: c.code(), Now: c.redis, Epoch: uint64(c.n(9))}
}
