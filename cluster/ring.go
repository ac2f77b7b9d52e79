package cluster

import (
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/kith-nearby/kith/internal/mesh"
)

// Ring assigns keys to nodes by rendezvous hashing. Nodes that see the same members
// agree on every owner, and a node that joins or leaves moves only its own keys. A Ring
// is immutable. The zero value assigns all keys to this node.
type Ring struct {
	nodes []ringNode
}

type ringNode struct {
	seed   uint64 // hash of the name, so that a restarted node gets its keys back
	number mesh.Node
}

// NewRing returns the ring of the living members of v. Draining members own nothing,
// unless all are draining.
func NewRing(v *View) *Ring { return newRing(v, func(*Member) bool { return true }) }

func newRing(v *View, eligible func(*Member) bool) *Ring {
	members := []*Member{&v.Self}
	for i := range v.Others {
		m := &v.Others[i]
		switch same := slices.IndexFunc(members, func(o *Member) bool { return o.Name == m.Name }); {
		case !m.Here():
		case same < 0:
			members = append(members, m)
		case before(members[same].Life, m.Life): // restarted before gossip noticed its death
			members[same] = m
		}
	}
	members = slices.DeleteFunc(members, func(m *Member) bool { return !eligible(m) })
	if slices.ContainsFunc(members, func(m *Member) bool { return !m.Draining }) {
		members = slices.DeleteFunc(members, func(m *Member) bool { return m.Draining })
	}
	r := &Ring{}
	for _, m := range members {
		r.nodes = append(r.nodes, ringNode{seed: xxhash.Sum64String(m.Name), number: m.Node})
	}
	return r
}

// Owner returns the node of a key; 0 is this node.
func (r *Ring) Owner(key uint64) (owner mesh.Node) {
	var pair [16]byte
	var best uint64
	binary.LittleEndian.PutUint64(pair[8:], key)
	for _, n := range r.nodes {
		binary.LittleEndian.PutUint64(pair[:], n.seed)
		if score := xxhash.Sum64(pair[:]); score >= best {
			best, owner = score, n.number
		}
	}
	return owner
}
