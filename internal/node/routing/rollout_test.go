package routing

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func TestH7_TheCapLeavesRoomAndCostsFewAttempts(t *testing.T) {
	const each = 1000
	for _, nodes := range []int{3, 6, 12, 40} {
		clients, rng := slices.Repeat([]int{each}, nodes), rand.New(rand.NewPCG(1, 2))
		moves, attempts, peak := 0, 0, 0
		for draining := range nodes {
			others := map[mesh.Node]load{}
			for i, n := range clients {
				others[mesh.Node(i)] = load{Clients: n, Ready: true}
			}
			delete(others, mesh.Node(draining))
			most := capFor(load{Clients: clients[draining]}, others)
			require.GreaterOrEqual(t, most*(nodes-1), nodes*each)
			for clients[draining] > 0 {
				attempts++
				if to := (draining + 1 + rng.IntN(nodes-1)) % nodes; clients[to] < most {
					clients[draining]--
					clients[to]++
					moves++
				}
			}
			peak = max(peak, slices.Max(clients))
		}
		if nodes > 3 { // two nodes cannot take the users of three with less
			require.Less(t, peak, each*14/10, nodes)
			require.Less(t, moves, nodes*each*14/10, nodes)
		}
		require.Less(t, attempts, moves*3, nodes)
	}
}

func viewOf(names ...string) *cluster.View {
	view := &cluster.View{}
	for _, name := range names {
		m := cluster.Member{State: registry.Alive}
		m.Instance = model.Instance{Name: name, Epoch: 1}
		view.Others = append(view.Others, m)
	}
	return view
}

func TestRebalancingRestsDuringARollout(t *testing.T) {
	var o rollout
	now := time.Unix(1e9, 0)
	drain := func(view *cluster.View, maxClients int) int {
		return o.note(drainNotice{From: view.Others[0].Instance, MaxClients: maxClients, Within: time.Hour}, view, now)
	}
	require.Equal(t, 100, drain(viewOf("a", "b"), 100))
	require.True(t, o.draining(viewOf("a", "b"), now))
	require.False(t, o.resting(viewOf("b", "c"), now), "one restart")
	require.False(t, o.draining(viewOf("b", "c"), now))

	now = now.Add(time.Minute)
	require.Equal(t, 90, drain(viewOf("b", "c"), 90))
	now = now.Add(10 * time.Minute)
	require.True(t, o.resting(viewOf("b", "c"), now), "a long drain")
	now = now.Add(time.Minute)
	require.True(t, o.resting(viewOf("c", "d"), now))
	require.False(t, o.resting(viewOf("c", "d", "e"), now), "a node was added")
	require.False(t, o.resting(viewOf("c", "d"), now.Add(rolloutGap)))
}

func TestH7_ConcurrentDrainsLeaveTheHighestCap(t *testing.T) {
	var o rollout
	view, now := viewOf("a", "b"), time.Unix(1e9, 0)
	o.note(drainNotice{From: view.Others[0].Instance, MaxClients: 200, Within: time.Minute}, view, now)
	require.Equal(t, 200, o.note(drainNotice{From: view.Others[1].Instance, MaxClients: 100, Within: time.Minute}, view, now))
	require.False(t, o.draining(view, now.Add(time.Minute+time.Second)), "both hang")
}
