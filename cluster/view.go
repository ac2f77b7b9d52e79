package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
)

// Member is an instance that gossip has shown.
type Member struct {
	registry.Life
	Node     mesh.Node // its number here; 0 = this process
	Former   uint64    // the epoch of the same process before it registered again; 0 = none
	State    registry.Witness
	Draining bool   // it takes no new rooms
	Starting bool   // it cannot serve users' calls yet; not set for this process
	Link     string // HOST:PORT of its link; "" = none
	Public   string // http(s)://…, where clients reach it
	CellM    int    // see Config

	kinds kindSet // of another node
}

// Here reports whether m is a member now.
func (m *Member) Here() bool { return m.State == registry.Alive }

// View is who is here, at one moment. It never changes: the next moment has another.
type View struct {
	// Self is this process. Its State is Unseen before it has a life.
	Self Member
	// Others are all that have a number, those who have gone too, in order of Node.
	Others []Member
}

// Find returns the member with that number, or nil if the number is nobody's.
func (v *View) Find(n mesh.Node) *Member {
	if n == 0 {
		return &v.Self
	}
	i, ok := slices.BinarySearchFunc(v.Others, n, func(m Member, n mesh.Node) int { return cmp.Compare(m.Node, n) })
	if !ok {
		return nil
	}
	return &v.Others[i]
}

// Of returns the member that is this instance, or nil. One who is here comes before
// one who has gone.
func (v *View) Of(i model.Instance) (found *Member) {
	if v.Self.Instance == i {
		return &v.Self
	}
	for k := range v.Others {
		if m := &v.Others[k]; m.Instance == i && (found == nil || m.Here()) {
			found = m
		}
	}
	return found
}

// Process is like Of, but follows a process that has registered again to its new instance.
// The users of a process stay with it when Redis loses its registration.
func (v *View) Process(i model.Instance) *Member {
	succeeds := func(m Member) bool { return m.Former != 0 && m.Former == i.Epoch && m.Name == i.Name }
	if succeeds(v.Self) {
		return &v.Self
	}
	if k := slices.IndexFunc(v.Others, succeeds); k >= 0 {
		return &v.Others[k]
	}
	return v.Of(i)
}

// before orders two lives, the same way at every node.
func before(a, b registry.Life) bool {
	return cmp.Or(strings.Compare(a.Name, b.Name), cmp.Compare(a.Epoch, b.Epoch), strings.Compare(string(a.Boot), string(b.Boot))) < 0
}
