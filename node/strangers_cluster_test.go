package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/geo"
	"github.com/kith-nearby/kith/presence"
)

// onThreeNodes reports whether the towns of a test are clusters. The test's name decides,
// so that any test of a town can run unchanged as a subtest of one with such a name.
func onThreeNodes(t *testing.T) bool { return strings.Contains(t.Name(), "_InClusteredTown") }

func TestStrangers_InClusteredTown(t *testing.T) {
	t.Parallel()
	t.Run("Meet", TestE2E_StrangersMeet)
	t.Run("RefusesWhatIsWrong", TestStrangers_RefusesWhatIsWrong)
	t.Run("Sim", TestSim_JudgesStrangers)
}

func TestAttack_InClusteredTown(t *testing.T) {
	t.Parallel()
	t.Run("P1", TestAttack_P1_OneCell)
	if attacking() { // its 290 users cost as much as all other attacks together
		t.Run("P2", TestAttack_P2_TheBest)
	}
	t.Run("P4", TestAttack_P4_Timing)
	t.Run("P6", TestAttack_P6_Block)
	t.Run("P7", TestAttack_P7_Teleport)
	t.Run("P8", TestAttack_P8_TooFew)
	t.Run("P9", TestAttack_P9_Redis)
	t.Run("P10", TestAttack_P10_Ids)
}

// villages are far apart, one in a cell of each node. In each, a, b, c and d meet.
type villages struct {
	*ground
	where map[string]geo.Point
}

func newVillages(t *testing.T) *villages {
	v := &villages{ground: newGround(t, nil), where: map[string]geo.Point{}}
	at := point(t, 37.5, 127)
	for i, n := range v.nodes() {
		for n.clustered().others.Cells.Owner(uint64(n.strangers.Cells.At(presence.AreaGrid.Snap(at)))) != 0 {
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
	v.cluster.converge()
	v.surely(v.where)
	v.tick()
	for i := range len(v.cluster.slots) {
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
	for i := range len(v.cluster.slots) {
		v.ask(fmt.Sprint(name, i), http.MethodDelete, "/v1/me", nil)
		delete(v.where, fmt.Sprint(name, i))
	}
}

func TestCellsMove_InClusteredTown(t *testing.T) {
	t.Parallel()
	long(t)
	v := newVillages(t)
	v.expect(map[string]string{"a": "b c d"})
	for i, n := range v.nodes() {
		require.Equal(t, 1, n.host.Count(actors.CellKind))
		s := v.socket(fmt.Sprint("b", i))
		require.NotContains(t, s.call(`"type":"friend","op":"block","user":"a%d"`, i), "error")
		require.NoError(t, s.ws.CloseNow())
	}
	blocked := map[string]string{"a": "c d", "b": "c d", "c": "a b d"}

	t.Log("a node drains")
	v.cluster.drain(2)
	v.expect(blocked)

	t.Log("it joins again")
	v.cluster.open(2)
	v.expect(blocked)
	require.Equal(t, 1, v.nodes()[2].host.Count(actors.CellKind))

	t.Log("another dies")
	v.cluster.kill(1)
	v.expect(blocked)

	t.Log("a cell moves away and back, and its first actor misses an erasure")
	v.cluster.open(1)
	v.erase("d")
	v.pass(0)
	v.cluster.drain(1)
	v.expect(map[string]string{"a": "", "b": "", "c": "a b"}) // too few are left for a and b
}
