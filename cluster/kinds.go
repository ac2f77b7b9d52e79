package cluster

// kindSet is the kinds of actor that a node offers to run for the cluster, one bit each.
type kindSet [4]uint64

func newKindSet(kinds []uint8) (s kindSet) {
	for _, k := range kinds {
		s[k/64] |= 1 << (k % 64)
	}
	return s
}

func (s *kindSet) has(kind uint8) bool { return s[kind/64]&(1<<(kind%64)) != 0 }

// NewKindRing is like NewRing for the members that have kind in Config.Kinds. This node must
// be one of them.
func NewKindRing(v *View, kind uint8) *Ring {
	return newRing(v, func(m *Member) bool { return m.Node == 0 || m.kinds.has(kind) })
}
