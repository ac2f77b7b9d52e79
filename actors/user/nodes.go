package user

import (
	"cmp"
	"slices"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/presence"
)

// homes are those who are online, in order of id, and where they live: the id, and
// below it 8 bits of node.
type homes []uint64

func homesOf(m *actors.Located) homes {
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
func (h homes) of(id presence.UserID) (presence.Node, bool) {
	i, found := slices.BinarySearchFunc(h, id, func(home uint64, id presence.UserID) int {
		return cmp.Compare(presence.UserID(home>>8), id)
	})
	if !found {
		return 0, false
	}
	return presence.Node(h[i]), true
}

// onLinksBroke resyncs if a friend is at one of these nodes. Who was told something of
// us that got lost has us as a friend here, or we have them: the other end resyncs too.
func (t *turn) onLinksBroke(m *actors.LinksBroke) {
	if t.anyAt(m.With.Has) {
		t.onResync()
	}
}

// onNodesDied drops the friends who were at these nodes. Those who came back elsewhere
// have told us so, and those whose hello is under way are added by it.
func (t *turn) onNodesDied(m *actors.NodesDied) {
	for i := len(t.everyone()) - 1; i >= 0; i-- {
		if f := &t.active[i]; m.Nodes.Has(f.node) {
			t.drop(f, presence.Left)
		}
	}
	x := t.extra
	if x == nil {
		return
	}
	x.waiting = slices.DeleteFunc(x.waiting, func(w waiting) bool { return w.told != nil && m.Nodes.Has(w.told.Node) })
	if x.syncing != nil {
		x.syncing.again = true // it may have found them there
	}
	t.slim()
}

// greetNewHome also greets f at the home that the directory names, if f last spoke from
// another. Two friends who both moved during a partition would otherwise keep writing to
// each other's former homes. The directory may be the outdated one, so only f's answer
// changes f.node.
func (t *turn) greetNewHome(f *friend, online homes) {
	if home, found := online.of(f.id()); found && home != f.node {
		spokeFrom := f.node
		f.node = home
		t.owe(f, asked|asking)
		f.node = spokeFrom
	}
}
