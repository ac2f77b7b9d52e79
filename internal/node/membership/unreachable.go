package membership

import (
	"sync"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
)

// unreachable is the nodes that the link has given up. It has its own lock, because the link
// reports them while it holds one that Others.changed waits for.
type unreachable struct {
	mu    sync.Mutex
	nodes map[mesh.Node]bool // at most cluster.MaxOthers
}

// Unreachable is called by the link. The users of that node cannot say that they hide, so the
// users here stop showing them.
func (o *Others) Unreachable(node mesh.Node) {
	u := &o.unreachable
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.nodes == nil {
		u.nodes = map[mesh.Node]bool{}
	}
	u.nodes[node] = true
	m := &protocol.NodesUnreachable{}
	for node := range u.nodes { // a new round ends the one before
		m.Nodes.Add(node)
	}
	if h := o.ports.Users(); h != nil {
		h.Everyone(0, m)
	}
}

func (u *unreachable) remove(node mesh.Node) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.nodes, node)
}
