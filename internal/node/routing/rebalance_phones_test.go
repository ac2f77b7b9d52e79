package routing

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
)

func TestADrainGivesPhonesToTheEmptiestNodes(t *testing.T) {
	type counts = map[mesh.Node]int
	require.Equal(t, counts{1: 10}, fillEmptiest(10, counts{1: 0, 2: 50}))
	require.Equal(t, counts{1: 35, 2: 6}, fillEmptiest(41, counts{1: -20, 2: 10, 3: 50}))
	require.Equal(t, counts{1: 2, 2: 1}, fillEmptiest(3, counts{1: -9, 2: -8}))
	require.Empty(t, fillEmptiest(10, nil))
}

// balancePhones plays rounds in which all nodes see the same counts, and returns the moves.
func balancePhones(t *testing.T, phones []int, rounds int) (moved int) {
	const most = 400
	balancers := make([]phoneBalancer, len(phones))
	for range rounds {
		seen := slices.Clone(phones)
		for i := range phones {
			loads := map[mesh.Node]load{}
			for k := range phones {
				loads[mesh.Node(k)] = load{Users: seen[(i+k)%len(phones)]}
			}
			for node, n := range balancers[i].plan(loads, most) {
				phones[i] -= n
				phones[(i+int(node))%len(phones)] += n
				moved += n
			}
		}
		for i := range phones {
			require.LessOrEqual(t, seen[i]-phones[i], most)
			require.LessOrEqual(t, phones[i]-seen[i], maxIntake*most+len(phones))
		}
	}
	return moved
}

func TestH6_PhonesMoveOnceAndOnlyToEmptierNodes(t *testing.T) {
	for _, phones := range [][]int{
		{134, 133, 133, 0},
		append(slices.Repeat([]int{50}, 12), make([]int, 6)...),
		append(slices.Repeat([]int{40_000}, 39), 0),
	} {
		moved, filled := balancePhones(t, phones, 30), 0
		for _, n := range phones[len(phones)*2/3:] {
			filled += n
		}
		require.Greater(t, slices.Min(phones), slices.Max(phones)*7/10, phones)
		require.LessOrEqual(t, moved, filled)
		require.Zero(t, balancePhones(t, phones, 2))
	}
	for _, phones := range [][]int{{1100, 1000, 900}, {12, 0, 0}, {-5, 3}, {5000}} {
		require.Zero(t, balancePhones(t, phones, 2), phones)
	}
}
