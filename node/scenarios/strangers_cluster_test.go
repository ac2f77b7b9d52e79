package scenarios

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/presence"
)

// villages are far apart, one in a cell of each node. In each, a, b, c and d meet.
type villages struct {
	*ground
	where map[string]geo.Point
}

func newVillages(t *testing.T) *villages {
	v := &villages{ground: newGround(planTown(t, 3, nil)), where: map[string]geo.Point{}}
	at := point(t, 37.5, 127)
	for i, n := range v.nodes() {
		for n.Others.Cells.Owner(uint64(n.Strangers.Cells.At(presence.AreaGrid.Snap(at)))) != 0 {
			at = geo.Offset(at, 20_000, 90)
		}
		for _, name := range []string{"a", "b", "c", "d"} {
			v.where[fmt.Sprint(name, i)] = presence.AreaGrid.Snap(at)
			v.meet(fmt.Sprint(name, i))
		}
	}
	return v
}

// expect lets one tick pass, and checks whom each viewer sees in every village.
func (v *villages) expect(lists map[string]string) {
	v.t.Helper()
	v.converge()
	v.surely(v.where)
	v.tick()
	for i := range len(v.slots) {
		for viewer, names := range lists {
			want := map[string]string{}
			for _, name := range strings.Fields(names) {
				want[fmt.Sprint(name, i)] = "<1"
			}
			require.Equal(v.t, want, v.names(fmt.Sprint(viewer, i)), "%s%d", viewer, i)
		}
	}
}

func (v *villages) erase(name string) {
	for i := range len(v.slots) {
		v.ask(fmt.Sprint(name, i), http.MethodDelete, "/v1/me", nil)
		delete(v.where, fmt.Sprint(name, i))
	}
}

func TestSoakOnly_Cluster_CellsMove(t *testing.T) {
	t.Parallel()
	v := newVillages(t)
	v.expect(map[string]string{"a": "b c d"})
	for i, n := range v.nodes() {
		require.Equal(t, 1, n.Host.Count(protocol.CellKind))
		s := v.user(fmt.Sprint("b", i))
		require.Equal(t, "ok", s.request(msg{"type": "friend", "op": "block", "user": fmt.Sprint("a", i)})["type"])
		s.hangUp()
	}
	blocked := map[string]string{"a": "c d", "b": "c d", "c": "a b d"}

	t.Log("a node drains")
	v.drain(2)
	v.expect(blocked)

	t.Log("it joins again")
	v.open(2)
	v.expect(blocked)
	require.Equal(t, 1, v.nodes()[2].Host.Count(protocol.CellKind))

	t.Log("another dies")
	v.kill(1)
	v.expect(blocked)

	t.Log("a cell moves away and back, and its first actor misses an erasure")
	v.open(1)
	v.erase("d")
	v.quiesce()
	v.drain(1)
	v.expect(map[string]string{"a": "", "b": "", "c": "a b"}) // too few are left for a and b
}

// The others have announced themselves to the old cell, and a newcomer starts the new one before the tick.
func TestCluster_ACellThatMovesJustBeforeATickListsEverybody(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		p := newPlaza(tw)
		rules := p.node.Strangers
		owner := slices.IndexFunc(p.nodes(), func(n *Node) bool { return n.Others.Cells.Owner(uint64(rules.Cells.At(p.centre))) == 0 })
		arrive := func(user string) {
			p.choose(user, nil)
			p.reports(p.as(user, (owner+1)%3).connect("default"), p.centre, 10)
		}
		for _, user := range []string{"a", "b", "viewer"} {
			arrive(user)
		}
		p.tick()
		p.lists("viewer", "a b")

		now := presence.Millis(p.now.now().UnixMilli())
		p.later(time.Duration(rules.NextTick(now)-now-rules.Collecting()/2) * time.Millisecond)
		p.drain(owner)
		arrive("newcomer")
		p.tick()
		require.ElementsMatch(t, []string{"a", "b", "newcomer"}, slices.Collect(maps.Keys(p.names("viewer"))))
	})
}

// The cell hears from the old home before the tick, and from the new one after it.
func TestCluster_AUserWhoChangesHomesAtATickIsListedUnlessHidden(t *testing.T) {
	for mode, listed := range map[string]string{"exact": "a b mover", "none": "a b"} {
		t.Run(mode, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				p := newPlaza(tw)
				rules := p.node.Strangers
				owner := slices.IndexFunc(p.nodes(), func(n *Node) bool { return n.Others.Cells.Owner(uint64(rules.Cells.At(p.centre))) == 0 })
				oldHome, newHome := (owner+1)%3, (owner+2)%3
				for user, home := range map[string]int{"a": owner, "b": owner, "viewer": owner, "mover": oldHome} {
					p.choose(user, nil)
					p.reports(p.as(user, home).connect("default"), p.centre, 10)
				}
				p.tick()
				p.lists("viewer", "a b mover")

				now := presence.Millis(p.now.now().UnixMilli())
				p.later(time.Duration(rules.NextTick(now)-now)*time.Millisecond - time.Second)
				p.cluster.CutLink(owner, newHome)
				mover := p.as("mover", newHome).connect("default")
				require.Equal(t, newHome, p.homeOf("mover"))
				require.Equal(t, "ok", mover.request(msg{"type": "share", "mode": mode})["type"])
				p.later(time.Second)
				p.heal()
				p.later(time.Duration(rules.Tick/8) * time.Millisecond)
				require.Equal(t, strings.Fields(listed), slices.Sorted(maps.Keys(p.names("viewer"))))
			})
		})
	}
}
