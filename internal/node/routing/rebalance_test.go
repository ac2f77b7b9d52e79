package routing

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// fleet is the clients of some nodes, and each node's balancer.
type fleet struct {
	loads     []int
	balancers []balancer
	resting   []time.Duration
}

func newFleet(loads ...int) *fleet {
	return &fleet{loads, make([]balancer, len(loads)), make([]time.Duration, len(loads))}
}

// run plays rounds for d and returns how many clients reconnected. to chooses their next node.
func (f *fleet) run(t *testing.T, d time.Duration, to func(from int) int) (moved int) {
	const most = 400
	for ; d > 0; d -= shedRound {
		seen := slices.Clone(f.loads)
		for i := range f.loads {
			if f.resting[i] -= shedRound; f.resting[i] > 0 {
				continue
			}
			var shed int
			shed, f.resting[i] = f.balancers[i].plan(append(slices.Clone(seen[i:]), seen[:i]...), most)
			require.LessOrEqual(t, shed, most)
			for range shed {
				f.loads[i]--
				f.loads[to(i)]++
				moved++
			}
		}
	}
	return moved
}

func (f *fleet) random() func(int) int {
	rng := rand.New(rand.NewPCG(1, 2))
	return func(int) int { return rng.IntN(len(f.loads)) }
}

func TestH6_ANewNodeGetsItsShareAndThenNobodyMoves(t *testing.T) {
	f := newFleet(1334, 1333, 1333, 0)
	f.run(t, 40*time.Second, f.random())
	require.GreaterOrEqual(t, f.loads[3], 4000*18/100)
	f.run(t, time.Minute, f.random())
	require.Zero(t, f.run(t, time.Hour, f.random()))
}

func TestH6_ALargeClusterConverges(t *testing.T) {
	f := newFleet(append(slices.Repeat([]int{20_000}, 49), 0)...)
	f.run(t, 15*time.Minute, f.random())
	require.Greater(t, f.loads[49], 17_000)
	require.Zero(t, f.run(t, time.Minute, f.random()))
}

func TestH6_SmallDifferencesMoveNobody(t *testing.T) {
	for _, loads := range [][]int{{1100, 1000, 900}, {30, 0, 0}, {0, 0}, {5000}} {
		f := newFleet(loads...)
		require.Zero(t, f.run(t, time.Minute, f.random()), loads)
	}
}

func TestRebalancingBacksOffBehindAStickyBalancer(t *testing.T) {
	f, sticky := newFleet(3000, 0), func(from int) int { return from }
	f.run(t, 3*time.Hour, sticky)
	require.LessOrEqual(t, f.run(t, 10*time.Hour, sticky), 11*judgeAfter*400, "one attempt an hour")
}

func TestRebalancingWaitsForAWaveOfLogins(t *testing.T) {
	nodes := []load{{Clients: 50_000, Ready: true}, {Clients: 2000, Ready: true}, {}}
	require.Equal(t, []int{50_000, 2000}, clientsOf(nodes))
	nodes[1].Busy = true
	require.Nil(t, clientsOf(nodes))
}
