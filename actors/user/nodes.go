package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// homes are those who are online, in order of id, and where they live: the id, and
// below it 8 bits of node.
type homes []uint64

func homesOf(m *protocol.Located) homes {
	all := make(homes, len(m.Online))
	for i, id := range m.Online {
		all[i] = uint64(id) << 8
		if m.Nodes != nil {
			all[i] |= uint64(m.Nodes[i])
		}
	}
	slices.Sort(all)
	return all
}

// of returns where id lives, and whether it is online.
func (h homes) of(id presence.UserID) (mesh.Node, bool) {
	i, found := slices.BinarySearchFunc(h, id, func(home uint64, id presence.UserID) int {
		return cmp.Compare(presence.UserID(home>>8), id)
	})
	if !found {
		return 0, false
	}
	return mesh.Node(h[i]), true
}

// onNodesDied drops the friends who were at these nodes. Those who came back elsewhere
// have told us so, and those whose hello is under way are added by it.
func (t *turn) onNodesDied(m *protocol.NodesDied) {
	gone := func(id presence.UserID, node mesh.Node) bool {
		return m.Nodes.Has(node) || m.Also != nil && m.Also.Has(id, node)
	}
	if t.anyAt(gone) {
		for i := len(t.everyone()) - 1; i >= 0; i-- {
			switch f := &t.active[i]; {
			case !gone(f.id(), f.node):
			case t.awaits(f.id()): // it may have moved too, and not know our home
				t.withdraw(f)
			default:
				t.drop(f, model.Left)
			}
		}
	}
	x := t.extra
	if x == nil {
		return
	}
	t.withdrawRooms(m.Nodes)
	x.forgetHomes(m.Nodes)
	x.waiting = slices.DeleteFunc(x.waiting, func(w waiting) bool { return w.told != nil && gone(w.told.From, w.told.Node) })
	if m.Also == nil { // otherwise the message recurs
		x.endBackoff()
	}
	t.settle()
	t.slim()
}
