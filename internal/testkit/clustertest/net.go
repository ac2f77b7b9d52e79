// Package clustertest is links in memory, for tests: each batch arrives when the test
// says so, or is lost.
package clustertest

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/mesh"
)

// Net is the links between some nodes, which all use the same numbers for each other.
type Net struct {
	mu   sync.Mutex // not held while a node is told something: it may send
	ends map[mesh.Node]cluster.Receiver
	ways map[Way]*way
}

// Way is from one node to another.
type Way struct{ From, To mesh.Node }

func (w Way) back() Way { return Way{w.To, w.From} }

type way struct {
	count cluster.Count // what From says of this pair
	sent  []batch
}

type batch struct {
	number uint64
	bytes  []byte
}

// New returns a net without nodes.
func New() *Net {
	return &Net{ends: map[mesh.Node]cluster.Receiver{}, ways: map[Way]*way{}}
}

// Open adds a node. Its streams to all others begin at once.
func (n *Net) Open(node mesh.Node, r cluster.Receiver) Link {
	var others []Way
	n.mu.Lock()
	for o := range n.ends {
		w := Way{node, o}
		n.ways[w], n.ways[w.back()] = &way{count: cluster.NewCount()}, &way{count: cluster.NewCount()}
		others = append(others, w)
	}
	n.ends[node] = r
	n.mu.Unlock()
	slices.SortFunc(others, compare)
	for _, w := range others {
		n.Break(w)
	}
	return Link{n, node}
}

func compare(a, b Way) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) }

// Kill takes a node away, with all that is under way to it and from it.
func (n *Net) Kill(node mesh.Node) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.ends, node)
	maps.DeleteFunc(n.ways, func(w Way, _ *way) bool { return w.From == node || w.To == node })
}

// Busy returns where something is under way, in a fixed order.
func (n *Net) Busy() (all []Way) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for w, q := range n.ways {
		if len(q.sent) > 0 {
			all = append(all, w)
		}
	}
	slices.SortFunc(all, compare)
	return all
}

// Deliver lets the oldest batch of a way arrive, if there is one.
func (n *Net) Deliver(w Way) {
	n.mu.Lock()
	q := n.ways[w]
	if q == nil || len(q.sent) == 0 {
		n.mu.Unlock()
		return
	}
	b := q.sent[0]
	q.sent = q.sent[1:]
	lost, to := n.ways[w.back()].count.In(b.number), n.ends[w.To]
	n.mu.Unlock()
	if len(b.bytes) > 0 {
		to.Receive(w.From, b.bytes)
	}
	if lost {
		to.Resync(w.From)
	}
}

// Break ends the stream between two nodes, with all that is under way in both
// directions, and begins another.
func (n *Net) Break(w Way) {
	n.mu.Lock()
	here, there := n.ways[w], n.ways[w.back()]
	if here == nil {
		n.mu.Unlock()
		return
	}
	here.sent, there.sent = nil, nil
	from, to := n.ends[w.From], n.ends[w.To]
	mine := here.count
	lost := here.count.Meet(there.count)
	there.count.Meet(mine)
	n.mu.Unlock()
	if lost {
		from.Resync(w.To)
		to.Resync(w.From)
	}
}

// Link is what a node of a Net has in place of cluster.Streams.
type Link struct {
	net  *Net
	node mesh.Node
}

// Send queues a batch until Deliver or Break.
func (l Link) Send(to mesh.Node, b []byte) error {
	l.net.mu.Lock()
	defer l.net.mu.Unlock()
	q := l.net.ways[Way{l.node, to}]
	if q == nil {
		return cluster.ErrGone
	}
	q.sent = append(q.sent, batch{q.count.Out(), bytes.Clone(b)})
	return nil
}

// Lost skips a batch's number, so that the other node notices the loss.
func (l Link) Lost(to mesh.Node) {
	l.net.mu.Lock()
	q, self := l.net.ways[Way{l.node, to}], l.net.ends[l.node]
	if q != nil {
		q.count.Out()
	}
	l.net.mu.Unlock()
	if q != nil {
		self.Resync(to)
	}
}
