package reaper

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/presence"
)

// flood is a leader for whom Redis and gossip have more than there may be.
type flood struct {
	s     *State
	now   time.Time
	reply func(registry.Command) registry.Reply
	held  []registry.Command // not answered
}

func newFlood(reply func(*flood, registry.Command) registry.Reply) *flood {
	cfg := Default()
	f := &flood{s: New(&cfg, rand.New(rand.NewPCG(1, 1))), now: time.Unix(1_800_000_000, 0)}
	f.reply = func(c registry.Command) registry.Reply { return reply(f, c) }
	f.step(&actors.Begin{})
	f.step(&protocol.Stood{Standing: registry.Standing{Life: someLife(1), Phase: registry.Serving}})
	return f
}

func (f *flood) step(m actors.Message) {
	for queue := []actors.Message{m}; len(queue) > 0; queue = queue[1:] {
		var out actors.Outbox
		f.s.Step(f.now, queue[0], &out)
		for i := range out.Effects {
			if c, ok := out.Effects[i].Value.(registry.Command); ok {
				if r := f.reply(c); r != nil {
					queue = append(queue, &protocol.Done{Command: c, Reply: r})
				} else {
					f.held = append(f.held, c)
				}
			}
		}
	}
}

func (f *flood) run(cycles int) {
	for range cycles {
		f.now = f.now.Add(5 * time.Second)
		f.step(&actors.Tick{})
	}
}

func (f *flood) server() presence.Millis { return presence.Millis(f.now.UnixMilli()) }

func (f *flood) row(l registry.Life) registry.Row {
	return registry.Row{Instance: l.Instance, Boot: l.Boot, State: registry.Live, Latest: l.Epoch, Beat: f.server(), Seq: uint64(f.server())}
}

// calm is how Redis answers what a test does not care for.
func (f *flood) calm(c registry.Command) registry.Reply {
	switch c.(type) {
	case registry.List:
		return registry.Listing{Now: f.server(), Marker: "m", Server: "s", Rows: []registry.Row{f.row(someLife(1))}, Holder: f.s.lease.token}
	case registry.Look:
		return registry.View{On: true}
	case registry.Sweep:
		return registry.Swept{Now: f.server()}
	case registry.LookRooms:
		return registry.Stamps{}
	case registry.ScanPeers, registry.ScanIndex:
		return registry.Page{}
	case registry.Buried:
		return registry.Tombstones{}
	case registry.Reap, registry.Mend:
		return registry.Codes{}
	case registry.Votes:
		return registry.Voted{}
	}
	return registry.Done{Epoch: 1}
}

func TestR13_no_more_deaths_than_maxGraves(t *testing.T) {
	n := 0
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		if _, ok := c.(registry.Look); !ok {
			return f.calm(c)
		}
		v := registry.View{On: true}
		for range 900 {
			n++
			v.Seen = append(v.Seen, registry.Seen{Life: registry.Life{Instance: model.Instance{Name: fmt.Sprint("x", n), Epoch: 1}}, Witness: registry.Dead})
		}
		return v
	})
	f.run(5)
	require.Len(t, f.s.graves, maxGraves)
	_, old := f.s.graveOf(registry.Life{Instance: model.Instance{Name: "x1", Epoch: 1}})
	require.False(t, old, "the oldest went")
	_, young := f.s.graveOf(registry.Life{Instance: model.Instance{Name: fmt.Sprint("x", n), Epoch: 1}})
	require.True(t, young)
}

// More instances than there may be are an alarm, and nothing is deleted.
func TestR13_more_instances_than_MaxInstances(t *testing.T) {
	many := true
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		l, ok := f.calm(c).(registry.Listing)
		if !ok {
			return f.calm(c)
		}
		if many {
			for n := range registry.MaxInstances {
				l.Rows = append(l.Rows, f.row(registry.Life{Instance: model.Instance{Name: fmt.Sprint("n", n), Epoch: 1}}))
			}
		}
		return l
	})
	f.run(3)
	require.Len(t, f.s.subjects, registry.MaxInstances)
	require.False(t, (&turn{State: f.s}).open(healthy))
	require.EqualValues(t, 1, f.s.counts.alarms[crowded])
	many = false
	f.run(1)
	require.True(t, (&turn{State: f.s}).open(healthy))
}

// Rows that name thousands of instances, and an instance with more entries than a
// sweep remembers: what does not fit waits for the next sweep, and what registers
// finds room.
func TestR13_a_sweep_remembers_maxItems(t *testing.T) {
	more := 0
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		switch c := c.(type) {
		case registry.List:
			l := f.calm(c).(registry.Listing)
			for n := range more {
				l.Rows = append(l.Rows, f.row(registry.Life{Instance: model.Instance{Name: fmt.Sprint("n", n), Epoch: 1}}))
			}
			return l
		case registry.Sweep:
			s := registry.Swept{Now: f.server()}
			for n := range 3000 {
				s.Rooms = append(s.Rooms, presence.RoomID(fmt.Sprint("r", n)))
			}
			return s
		case registry.LookRooms:
			var s registry.Stamps
			for _, r := range c.Rooms {
				s.Rooms = append(s.Rooms, registry.Stamp{Room: r, Exists: true, Owner: model.Instance{Name: "of-" + string(r), Epoch: 1}, Peers: 1})
			}
			return s
		case registry.ScanPeers:
			var p registry.Page
			for n := range 200 {
				it := registry.Item{Room: c.Room, Peer: model.PeerID(fmt.Sprint(n))}
				p.Items = append(p.Items, registry.Stamped{Item: it, Owner: model.Instance{Name: "of-" + string(c.Room), Epoch: 1}})
			}
			return p
		}
		return f.calm(c)
	})
	for range 12 {
		f.run(4)
		require.LessOrEqual(t, len(f.s.subjects), maxSubjects)
		items := 0
		for _, s := range f.s.subjects {
			if s.trace != nil {
				items += len(s.trace.items)
			}
		}
		require.LessOrEqual(t, items, 2*maxItems)
	}
	require.Len(t, f.s.subjects, maxSubjects)
	more = 900
	f.run(1)
	require.NotNil(t, f.s.find(model.Instance{Name: "n899", Epoch: 1}))
}

// Entries of living instances that are to be looked after are worked off before
// more are read.
func TestR13_entries_to_be_mended(t *testing.T) {
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		switch c.(type) {
		case registry.Sweep:
			return registry.Swept{Now: f.server(), Indexes: []model.Instance{someLife(1).Instance}}
		case registry.ScanIndex:
			var p registry.Page
			for n := range registry.MaxPage {
				p.Items = append(p.Items, registry.Stamped{Item: registry.Item{Room: presence.RoomID(fmt.Sprint(n))}})
			}
			p.Next = "more"
			return p
		}
		return f.calm(c)
	})
	for range 10 {
		f.run(1)
		require.LessOrEqual(t, len(f.s.find(someLife(1).Instance).mend), 2*registry.MaxPage)
	}
}

// R2: trust counts from the start of an attempt, and ends for what deletes a
// heartbeat early.
func TestR2_trust(t *testing.T) {
	slow := true
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		switch c.(type) {
		case registry.Acquire, registry.Renew:
			if slow {
				return nil
			}
		}
		return f.calm(c)
	})
	began := f.now
	f.now = f.now.Add(6 * time.Second)
	f.step(&protocol.Done{Command: f.held[0], Reply: registry.Done{Epoch: 1}})
	require.Equal(t, began.Add(f.s.cfg.Trust()), f.s.lease.until)
	f.run(5)
	require.IsType(t, registry.Renew{}, f.held[1])
	began = f.now
	f.now = f.now.Add(4 * time.Second)
	f.step(&protocol.Done{Command: f.held[1], Reply: registry.Done{}})
	require.Equal(t, began.Add(f.s.cfg.Trust()), f.s.lease.until)

	turn := &turn{State: f.s}
	f.s.lease.until = f.s.now.Add(f.s.cfg.Heartbeat)
	require.True(t, turn.open(leads))
	f.s.lease.until = f.s.now.Add(f.s.cfg.Heartbeat - 1)
	require.False(t, turn.open(leads))
}

// R12: deaths that gossip shows once are not lost with an answer that comes late.
func TestR12_a_late_Look_is_remembered(t *testing.T) {
	slow := true
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		if _, ok := c.(registry.Look); ok && slow {
			return nil
		}
		return f.calm(c)
	})
	f.now = f.now.Add(f.s.cfg.patience())
	f.step(&actors.Tick{})
	slow = false
	f.step(&protocol.Done{Command: f.held[0], Reply: registry.View{On: true, Seen: []registry.Seen{{Life: someLife(3), Witness: registry.Dead}}}})
	_, ok := f.s.graveOf(someLife(3))
	require.True(t, ok)
	require.EqualValues(t, 1, f.s.counts.unasked)
	f.run(3)
	require.True(t, f.s.lease.leading)
}

// R14: what the old life asked is not answered to the new one.
func TestR14_answers_to_the_old_life(t *testing.T) {
	slow := true
	f := newFlood(func(f *flood, c registry.Command) registry.Reply {
		if _, ok := c.(registry.List); ok && slow {
			return nil
		}
		return f.calm(c)
	})
	f.step(&protocol.Stood{Standing: registry.Standing{Life: someLife(2), Phase: registry.Serving}})
	require.Len(t, f.held, 1, "the List of the old life may still come")
	f.step(&protocol.Done{Command: f.held[0], Reply: registry.Listing{Now: 1}})
	require.True(t, f.s.sample.at.IsZero())
	require.Len(t, f.held, 2)
}
