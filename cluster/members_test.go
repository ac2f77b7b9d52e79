package cluster

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// gossiper is one process of a test cluster, with half the real times. With less,
// a pause of a busy machine counts as a death.
type gossiper struct {
	*Members
	life   registry.Life
	at     registry.Addresses
	views  atomic.Int64
	nudges atomic.Int64
}

func gossip(t *testing.T, name string, epoch uint64, stage string) *gossiper {
	t.Helper()
	c := testConfig(secret)
	c.Node, c.Stage, c.Probe = name, stage, 500*time.Millisecond
	g := &gossiper{life: member(name, epoch).Life}
	var err error
	g.Members, err = OpenMembers(c, func(*View) { g.views.Add(1) }, func() { g.nudges.Add(1) })
	require.NoError(t, err)
	t.Cleanup(g.Kill)
	g.at = registry.Addresses{Gossip: g.Address(), Link: "127.0.0.1:" + fmt.Sprint(epoch), Public: "http://" + name}
	g.Stand(g.life, g.at, false)
	return g
}

func (g *gossiper) row() registry.Row {
	return registry.Row{Instance: g.life.Instance, Boot: g.life.Boot, State: registry.Live, Addresses: g.at}
}

// sees reports whether g's view has that instance in that state.
func (g *gossiper) sees(i model.Instance, as registry.Witness) func() bool {
	return func() bool { m := g.View().Of(i); return m != nil && m.State == as }
}

func TestM4_crash_goodbye_and_return(t *testing.T) {
	a, b, c := gossip(t, "n1", 1, "s"), gossip(t, "n2", 2, "s"), gossip(t, "n3", 3, "s")
	rows := []registry.Row{a.row(), b.row(), c.row()}
	for _, g := range []*gossiper{b, c} {
		g.Know(rows)
	}
	for _, g := range []*gossiper{a, b, c} {
		for _, row := range rows {
			soon(t, "all see all", g.sees(row.Instance, registry.Alive))
		}
	}
	require.Equal(t, b.at.Link, a.View().Of(b.life.Instance).Link)
	require.Equal(t, b.at.Public, a.View().Of(b.life.Instance).Public)

	soon(t, "a nudge arrives", func() bool { // one may get lost, or find b under suspicion
		a.Nudge(b.life)
		return b.nudges.Load() > 0
	})
	b.Stand(b.life, b.at, true)
	soon(t, "it drains", func() bool { return a.View().Of(b.life.Instance).Draining })

	c.Leave(t.Context()) // first, or a dead node could use up the few copies of the goodbye
	soon(t, "one said goodbye", a.sees(c.life.Instance, registry.Goodbye))
	b.Kill()
	soon(t, "one crashed", a.sees(b.life.Instance, registry.Dead))
	require.Positive(t, a.views.Load())
	seen := a.Look()
	require.True(t, seen.On)
	require.Len(t, seen.Seen, 3)

	back := gossip(t, "n2", 4, "s")
	back.Know([]registry.Row{a.row()})
	soon(t, "it returns", a.sees(back.life.Instance, registry.Alive))
	require.NotEqual(t, a.View().Of(b.life.Instance).Node, a.View().Of(back.life.Instance).Node)

	back.Stand(member("n2", 9).Life, back.at, false)
	soon(t, "it was fenced, and lives on as another", a.sees(model.Instance{Name: "n2", Epoch: 9}, registry.Alive))
	require.False(t, a.View().Of(back.life.Instance).Here())
}

func TestM5_stages_stay_apart(t *testing.T) {
	a, b := gossip(t, "n1", 1, "s"), gossip(t, "n2", 2, "other")
	b.Know([]registry.Row{a.row()})
	b.Join(a.Address())
	require.Never(t, func() bool { return len(a.View().Others)+len(b.View().Others) > 0 }, 300*time.Millisecond, 10*time.Millisecond)
}

// Who is listed and not seen is joined again and again: here it begins to listen late.
func TestM6_who_is_listed_is_looked_for(t *testing.T) {
	a, b := gossip(t, "n1", 1, "s"), gossip(t, "n2", 2, "s")
	row := b.row()
	b.Kill()
	a.Know([]registry.Row{row})
	c := testConfig(secret)
	c.Node, c.Stage, c.Probe, c.Gossip = "n2", "s", 20*time.Millisecond, row.Addresses.Gossip
	late, err := OpenMembers(c, func(*View) {}, func() {})
	require.NoError(t, err)
	t.Cleanup(late.Kill)
	late.Stand(b.life, b.at, false)
	soon(t, "they meet", a.sees(b.life.Instance, registry.Alive))
}

// A node that must end does not wait until its goodbye has spread.
func TestM8_a_goodbye_ends_in_time(t *testing.T) {
	c := testConfig(secret)
	c.Probe = time.Hour
	m, err := OpenMembers(c, func(*View) {}, func() {})
	require.NoError(t, err)
	t.Cleanup(m.Kill)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	left := make(chan struct{})
	go func() {
		defer close(left)
		m.Leave(over)
	}()
	soon(t, "it ends", func() bool {
		select {
		case <-left:
			return true
		default:
			return false
		}
	})
}

// A node that begins knows when it has met the others: who is listed first does not answer.
func TestM9_who_has_met_the_others_knows_them(t *testing.T) {
	a := gossip(t, "n1", 1, "s")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	gone := registry.Row{Instance: model.Instance{Name: "n0", Epoch: 1}, Addresses: registry.Addresses{Gossip: silent.Addr().String()}}

	c := testConfig(secret)
	c.Stage, c.Node = "s", "n2"
	var told atomic.Pointer[View]
	b, err := OpenMembers(c, func(v *View) { told.Store(v) }, func() {})
	require.NoError(t, err)
	t.Cleanup(b.Kill)
	b.Stand(member("n2", 2).Life, registry.Addresses{}, false)
	select {
	case <-b.Met():
		t.Fatal("it does not know who lives")
	case <-time.After(20 * time.Millisecond):
	}
	other := gossip(t, "n3", 3, "s")
	other.Know([]registry.Row{a.row()})
	soon(t, "a says who it is", other.sees(a.life.Instance, registry.Alive))
	b.Know([]registry.Row{gone, a.row()})
	<-b.Met()
	require.True(t, told.Load().Of(a.life.Instance).Here())

	alone := gossip(t, "n4", 4, "other")
	alone.Know([]registry.Row{alone.row()})
	<-alone.Met()
}
