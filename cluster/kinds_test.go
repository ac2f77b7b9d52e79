package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/registry"
)

func TestKindRing_SkipsNodesWithoutTheKind(t *testing.T) {
	view := &View{Self: ringMember("self", 1)}
	for i, gossip := range [][]byte{
		[]byte(`{"i":"released#1"}`),
		(&meta{Instance: "other#1", Kinds: newKindSet([]uint8{32})}).encode(512),
		(&meta{Instance: "same#1", Kinds: newKindSet([]uint8{32, 255})}).encode(512),
	} {
		m, _, err := decodeMeta(gossip)
		require.NoError(t, err)
		m.Node, m.State = mesh.Node(i+1), registry.Alive
		view.Others = append(view.Others, m)
	}
	owners := func() map[string]bool {
		ring, names := NewKindRing(view, 255), map[string]bool{}
		for key := range uint64(100) {
			names[view.Find(ring.Owner(key)).Name] = true
		}
		return names
	}
	require.Equal(t, map[string]bool{"self": true, "same": true}, owners())
	view.Self.Draining = true
	require.Equal(t, map[string]bool{"same": true}, owners())
	view.Others[2].Draining = true
	require.Equal(t, map[string]bool{"self": true, "same": true}, owners())
}
