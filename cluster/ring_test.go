package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

func ringMember(name string, epoch uint64) Member {
	return Member{Life: registry.Life{Instance: model.Instance{Name: name, Epoch: epoch}}, State: registry.Alive}
}

// ringOwners returns the owners of 3000 keys, as the first member sees them.
func ringOwners(members ...Member) (owners []model.Instance) {
	for i := range members {
		members[i].Node = mesh.Node(i)
	}
	ring := NewRing(&View{Self: members[0], Others: members[1:]})
	for key := range uint64(3000) {
		owners = append(owners, members[ring.Owner(key<<30)].Instance)
	}
	return owners
}

func TestRing(t *testing.T) {
	a, b, c := ringMember("a", 1), ringMember("b", 2), ringMember("c", 3)
	two, three := ringOwners(a, b), ringOwners(a, b, c)
	require.Equal(t, three, ringOwners(c, a, b), "all nodes agree, however they number each other")
	share := map[string]int{}
	for key, owner := range three {
		share[owner.Name]++
		require.Contains(t, []model.Instance{two[key], c.Instance}, owner, "keys move only to the new node")
	}
	for name, keys := range share {
		require.InDelta(t, 1000, keys, 100, name)
	}

	restarted := ringMember("c", 4)
	require.Equal(t, ringOwners(a, b, restarted), ringOwners(a, restarted, b, c))
	require.Equal(t, ringOwners(a, b, restarted), ringOwners(c, a, b, restarted))

	dead := c
	dead.State, c.Draining = registry.Dead, true
	require.Equal(t, two, ringOwners(a, b, dead))
	require.Equal(t, two, ringOwners(c, a, b), "a draining node gives up its keys")
	a.Draining, b.Draining = true, true
	require.Equal(t, three, ringOwners(b, c, a), "unless all drain")
	require.Zero(t, new(Ring).Owner(7))
}
