package membership

import (
	"math"
	"sync/atomic"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/actor/hosting"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/mesh"
)

// cellPlacement decides which node runs each cell actor. Cells are not handed over: users
// announce themselves every tick, so a cell fills up at its new node and expires at the
// old one. The zero value places all cells on this node.
type cellPlacement struct {
	ring atomic.Pointer[cluster.Ring]
	view *cluster.View // from which ring was made; only follow uses it
}

// Owner implements port.Placer.
func (p *cellPlacement) Owner(cell uint64) mesh.Node {
	if ring := p.ring.Load(); ring != nil {
		return ring.Owner(cell)
	}
	return 0
}

// follow takes a new view, and tells the cells of h whose departures they may miss: those
// of users on a node that is gone, or all if the cell has moved. Calls must not overlap.
// h is nil while the node starts.
func (p *cellPlacement) follow(v *cluster.View, h *hosting.Host) {
	ring, oldView := cluster.NewRing(v), p.view
	oldRing := p.ring.Swap(ring)
	p.view = v
	if h == nil || oldRing == nil {
		return
	}
	gone, all := &protocol.LinksBroke{}, &protocol.LinksBroke{}
	for i := range all.With {
		all.With[i] = math.MaxUint64
	}
	for i := range oldView.Others {
		was := &oldView.Others[i]
		if is := v.Find(was.Node); was.Here() && (is == nil || !is.Here() || is.Life != was.Life) {
			gone.With.Add(was.Node)
		}
	}
	for _, cell := range h.Addresses(protocol.CellKind) {
		switch {
		case ring.Owner(cell.ID) != oldRing.Owner(cell.ID):
			h.Send(cell, all)
		case gone.With != mesh.Nodes{}:
			h.Send(cell, gone)
		}
	}
}

// warnCells tells the cells of h that messages from a node were lost. h may be nil.
func warnCells(h *hosting.Host, from mesh.Node) {
	if h == nil {
		return
	}
	lost := &protocol.LinksBroke{}
	lost.With.Add(from)
	h.SendAll(protocol.CellKind, lost)
}
