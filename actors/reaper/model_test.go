package reaper_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/reaper"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

var start = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// rig is a reaper, and all that it asks, in maps. Commands are answered at once,
// unless told otherwise. What matters of them is noted.
type rig struct {
	cfg    reaper.Config
	core   *reaper.State
	self   model.Instance
	now    time.Time     // of the node
	server time.Duration // what Redis TIME is ahead of the node's
	marker string
	origin string
	timer  time.Time

	rows    map[model.Instance]*registry.Row
	beats   map[model.Instance]bool
	reg     map[model.Instance]registry.Row // registry entries without a heartbeat entry
	rooms   map[presence.RoomID]*registry.Stamp
	peers   map[registry.Item]model.Instance
	inside  map[presence.RoomID]map[registry.Item]bool
	index   map[model.Instance]map[registry.Item]bool
	graves  map[model.Instance]bool
	lease   registry.Token
	term    uint64
	expires time.Time
	foreign bool // somebody else holds the lease

	off     bool // no gossip
	deaf    bool // the others have seen nobody but themselves
	health  int
	gossip  map[model.Instance]registry.Witness // what everybody sees; Alive if not said
	mine    map[model.Instance]registry.Witness // what we see, if otherwise
	rival   []registry.Life                     // alive in gossip besides
	answers map[model.Instance]bool             // to probes

	broken map[string]bool // commands that fail, by type
	mute   map[string]bool // commands that are carried out and not answered
	lost   map[string]bool // commands that are carried out, and fail
	odd    map[string]registry.Code
	repair bool

	events   []event
	trace    *strings.Builder // every effect; nil = only events
	asked    []*protocol.Done // not delivered yet
	replies  []any
	ops      map[string]int
	stopped  bool
	touched  int // most items of one command
	commands int
	poison   model.Instance // what is deleted of it fails
	crash    int            // the process ends after so many commands; 0 = never
}

type event struct {
	at    time.Time
	what  string
	times int
}

func newModel() *rig {
	cfg := reaper.Default()
	m := &rig{
		cfg: cfg, self: model.Instance{Name: "B", Epoch: 1}, now: start, marker: "m1", origin: "s1",
		rows: map[model.Instance]*registry.Row{}, beats: map[model.Instance]bool{}, reg: map[model.Instance]registry.Row{},
		rooms: map[presence.RoomID]*registry.Stamp{}, peers: map[registry.Item]model.Instance{}, inside: map[presence.RoomID]map[registry.Item]bool{},
		index: map[model.Instance]map[registry.Item]bool{}, graves: map[model.Instance]bool{},
		gossip: map[model.Instance]registry.Witness{}, mine: map[model.Instance]registry.Witness{},
		answers: map[model.Instance]bool{}, broken: map[string]bool{}, mute: map[string]bool{}, lost: map[string]bool{},
		odd: map[string]registry.Code{}, ops: map[string]int{},
	}
	m.core = reaper.New(&m.cfg, rand.New(rand.NewPCG(1, 2)))
	return m
}

func boot(i model.Instance) registry.Boot { return registry.Boot("boot-" + i.String()) }

func life(i model.Instance) registry.Life { return registry.Life{Instance: i, Boot: boot(i)} }

// node adds an instance that beats.
func (m *rig) node(i model.Instance) {
	m.rows[i] = &registry.Row{
		Instance: i, Boot: boot(i), State: registry.Live, Latest: i.Epoch,
		Addresses: registry.Addresses{Public: "http://" + i.Name, Gossip: i.Name + ":7946"},
	}
	m.beats[i] = true
	m.beat(i)
}

func (m *rig) beat(i model.Instance) {
	if r := m.rows[i]; r != nil {
		r.Beat = m.time()
		r.Seq++
	}
}

func (m *rig) time() presence.Millis {
	return presence.Millis(m.now.Add(m.server).UnixMilli())
}

// begin starts the reaper on its node.
func (m *rig) begin() {
	m.step(&actors.Begin{})
	m.stand(registry.Serving, false)
}

func (m *rig) stand(p registry.Phase, lost bool) {
	m.step(&protocol.Stood{Standing: registry.Standing{Life: life(m.self), Phase: p, Lost: lost}})
}

// run lets time pass in quarters of a second. Whoever beats does so every 5 s.
func (m *rig) run(d time.Duration) {
	for end := m.now.Add(d); m.now.Before(end) && !m.stopped; {
		m.now = m.now.Add(250 * time.Millisecond)
		if m.now.Sub(start)%(5*time.Second) == 0 {
			for i, beats := range m.beats {
				if beats {
					m.beat(i)
				}
			}
		}
		if !m.timer.IsZero() && !m.now.Before(m.timer) {
			m.timer = time.Time{}
			m.step(&actors.Tick{})
		}
	}
}

// step is one message, and the answers to all that it leads to.
func (m *rig) step(msg actors.Message) {
	queue := []actors.Message{msg}
	for len(queue) > 0 && !m.stopped && !m.crashed() {
		var out actors.Outbox
		m.core.Step(m.now, queue[0], &out)
		queue = queue[1:]
		if m.trace != nil {
			for i := range out.Effects {
				fmt.Fprintf(m.trace, "%v\n", protocol.EffectText(&out.Effects[i]))
			}
		}
		for i := range out.Effects {
			switch e := &out.Effects[i]; e.Kind {
			case actors.Timer:
				m.timer = e.At
			case actors.Reply:
				m.replies = append(m.replies, e.Value)
			case actors.Stop:
				m.stopped = true
			case protocol.DoEffect:
				if m.crashed() {
					break
				}
				if d := m.answer(e.Value.(registry.Command)); d != nil {
					queue = append(queue, d)
				}
			}
		}
	}
}

func kind(c registry.Command) string { return strings.TrimPrefix(fmt.Sprintf("%T", c), "registry.") }

func (m *rig) crashed() bool { return m.crash > 0 && m.commands >= m.crash }

func (m *rig) answer(c registry.Command) *protocol.Done {
	m.commands++
	name := kind(c)
	m.ops[name]++
	reap, ok := c.(registry.Reap)
	if m.broken[name] || m.broken["all"] || (ok && m.poison.Name != "" && reap.Instance == m.poison) {
		return &protocol.Done{Command: c, Err: errors.Join(registry.ErrUnreachable)}
	}
	d := &protocol.Done{Command: c, Reply: m.reply(c)}
	switch {
	case m.mute[name] || m.mute["all"]:
		m.asked = append(m.asked, d)
		return nil
	case m.lost[name]:
		d.Reply, d.Err = nil, registry.ErrUnreachable
	}
	return d
}

func (m *rig) note(format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	for i := range m.events {
		if m.events[i].what == what {
			m.events[i].times++
			return
		}
	}
	m.events = append(m.events, event{m.now, what, 1})
}

func (m *rig) reply(c registry.Command) registry.Reply {
	switch c := c.(type) {
	case registry.List:
		return m.list()
	case registry.Look:
		return m.look()
	case registry.Publish:
		return registry.Done{Code: m.odd["Publish"], Now: m.time()}
	case registry.Votes:
		return m.vote(c)
	case registry.Acquire, registry.Renew, registry.Resign:
		return m.leased(c)
	case registry.Probe:
		m.note("probe %v", c.Instance)
		return registry.Probed{Alive: m.answers[c.Instance]}
	case registry.Join:
		m.note("join %s", c.Address)
		return registry.Done{}
	case registry.Nudge:
		m.note("nudge %v", c.Instance)
		return registry.Done{}
	}
	return m.replyRows(c)
}

func (m *rig) list() registry.Reply {
	l := registry.Listing{Now: m.time(), Marker: m.marker, Server: m.origin, Holder: m.lease}
	for _, r := range m.rows {
		l.Rows = append(l.Rows, *r)
	}
	slices.SortFunc(l.Rows, func(a, b registry.Row) int { return strings.Compare(a.Instance.String(), b.Instance.String()) })
	return l
}

func (m *rig) seen(by model.Instance) []registry.Seen {
	var all []registry.Seen
	add := func(i model.Instance) {
		w, ok := m.gossip[i]
		if own, mine := m.mine[i]; mine && by == m.self {
			w, ok = own, true
		}
		if !ok {
			w = registry.Alive
		}
		if w != registry.Unseen {
			all = append(all, registry.Seen{Life: life(i), Witness: w})
		}
	}
	for i := range m.rows {
		add(i)
	}
	for i := range m.gossip {
		if m.rows[i] == nil {
			add(i)
		}
	}
	for _, l := range m.rival {
		all = append(all, registry.Seen{Life: l, Witness: registry.Alive})
	}
	return all
}

func (m *rig) look() registry.Reply {
	if m.off {
		return registry.View{}
	}
	return registry.View{On: true, Health: m.health, Seen: m.seen(m.self)}
}

func (m *rig) vote(c registry.Votes) registry.Reply {
	var v registry.Voted
	for _, by := range c.Of {
		if m.deaf {
			break
		}
		v.Votes = append(v.Votes, registry.Vote{By: by, Seen: m.seen(by)})
	}
	return v
}

func (m *rig) leased(c registry.Command) registry.Reply {
	d := registry.Done{Now: m.time()}
	if !m.foreign && m.now.After(m.expires) {
		m.lease = ""
	}
	switch c := c.(type) {
	case registry.Acquire:
		switch {
		case m.foreign:
			d.Code, d.Holder = registry.Held, "C#1:f"
		case m.lease == "" || m.lease == c.Token:
			if m.lease == "" {
				m.term++
			}
			m.lease, d.Epoch, d.Repaired = c.Token, m.term, m.repair
			m.expires = m.now.Add(m.cfg.Lease)
		default:
			d.Code, d.Holder = registry.Held, m.lease
		}
		m.note("acquire %s %v", c.Token[:4], d.Code)
	case registry.Renew:
		if m.lease != c.Token {
			d.Code = registry.NotLeader
		} else {
			m.expires = m.now.Add(m.cfg.Lease)
		}
		m.note("renew %v", d.Code)
	case registry.Resign:
		if d.Code = registry.NotLeader; m.lease == c.Token {
			m.lease, d.Code = "", registry.OK
		}
		m.note("resign %v", d.Code)
	}
	return d
}
