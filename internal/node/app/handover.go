package app

import (
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/cluster"
)

const (
	// handoverWindow is how long after a change of owners the old copies may still be stopping.
	handoverWindow = 10 * time.Second
	maxFormerRings = 32
)

// formerRings remembers who has recently owned the actors of a durable kind (A11).
type formerRings struct {
	mu     sync.Mutex
	rings  []formerRing // oldest first
	joined time.Time    // when this node first saw another
}

type formerRing struct {
	*cluster.Ring
	ended time.Time
}

// note records that a view replaces the ring before, which may be nil, with after.
func (f *formerRings) note(v *cluster.View, kind actors.Kind, before, after *cluster.Ring) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if before != nil && !reflect.DeepEqual(before, after) {
		f.add(before)
	}
	if f.joined.IsZero() && len(v.Others) > 0 {
		f.joined = time.Now()
	}
	if time.Since(f.joined) > handoverWindow {
		return
	}
	// A node that has just joined never saw the earlier rings. They lacked this node, and may have
	// had the nodes that are draining now.
	earlier := cluster.View{Self: v.Self, Others: slices.Clone(v.Others)}
	earlier.Self.Draining = true
	f.add(cluster.NewKindRing(&earlier, uint8(kind)))
	for i := range earlier.Others {
		earlier.Others[i].Draining = false
	}
	f.add(cluster.NewKindRing(&earlier, uint8(kind)))
}

func (f *formerRings) add(ring *cluster.Ring) {
	f.rings = slices.DeleteFunc(f.rings, func(r formerRing) bool { return reflect.DeepEqual(r.Ring, ring) })
	if f.rings = append(f.rings, formerRing{ring, time.Now()}); len(f.rings) > maxFormerRings {
		f.rings = f.rings[1:]
	}
}

// predecessors implements durable.Kind.Predecessors.
func (p *placement) predecessors(id uint64) (copies []actors.Address) {
	f := &p.former
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rings = slices.DeleteFunc(f.rings, func(r formerRing) bool { return time.Since(r.ended) > handoverWindow })
	for _, r := range f.rings {
		old := actors.Address{Kind: p.kind, Node: r.Owner(id), ID: id}
		if old.Node != 0 && !slices.Contains(copies, old) {
			copies = append(copies, old)
		}
	}
	return copies
}
