package courier

import (
	"time"

	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
)

// inlineLink is a Link that a sender can write to without waiting; see cluster.Streams.
type inlineLink interface {
	Enqueue(to mesh.Node, batch []byte) bool
	Flush(to mesh.Node)
}

// A sender writes at most this many deliveries itself, with this many bytes of encoded messages.
const (
	inlineMost  = 8
	inlineBytes = 4 << 10
)

// queuedLocked notes a new message in a lane. Unless it wakes the pump, dispatch does that later.
func (c *Courier) queuedLocked(to mesh.Node, n *node, l *lane) {
	if c.inline == nil || len(l.waiting.ids) > inlineMost {
		c.pumpLocked(to, n, l)
		return
	}
	c.startPumpLocked(to, n, l) // so that Close delivers the message
}

// dispatch follows the queueing of all. It writes what waits for their nodes, or wakes the pumps.
func (c *Courier) dispatch(all ...transit.Delivery) {
	if c.inline == nil {
		return
	}
	var seen mesh.Nodes
	for i := range all {
		to := all[i].To.Node
		if seen.Has(to) {
			continue
		}
		if seen.Add(to); c.enqueue(to) {
			c.inline.Flush(to) // without c.mu, since it makes a system call
		}
	}
}

// enqueue reports whether it has passed a batch to the link that needs a Flush.
func (c *Courier) enqueue(to mesh.Node) (flush bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.nodes[to]
	if n == nil {
		return false
	}
	for _, l := range [...]*lane{&n.lane, &n.app} {
		switch {
		case len(l.waiting.ids) == 0:
		case c.enqueueLocked(to, n, l):
			flush = true
		default:
			signal(l.work)
		}
	}
	return flush
}

// enqueueLocked passes what waits in a quiet lane to the link, if that takes it at once.
//
// A system call for each message of a burst would cost far more than the pump. So the last batch
// must have been small, and either Config.Wait has passed, or the other node has sent something
// since and an urgent message may be the next step of an exchange.
func (c *Courier) enqueueLocked(to mesh.Node, n *node, l *lane) bool {
	if c.closed || l.busy || l.lost || max(l.last, len(l.waiting.ids)) > inlineMost || !l.waiting.cheap() {
		return false
	}
	now, heard := time.Now(), n.batches.Load()
	if now.Before(l.next) && (len(l.full) == 0 || heard == l.heard) {
		return false
	}
	b, ids, clock := c.scratch[:0], l.waiting.ids, c.now()
	for _, p := range l.waiting.parcels {
		b, ids = appendItem(b, clock, p.envelope, ids[:p.n], nil), ids[p.n:]
	}
	if c.scratch = b; !c.inline.Enqueue(to, b) {
		return false
	}
	n.sent.Add(int64(len(l.waiting.parcels)))
	l.last, l.next, l.heard = len(l.waiting.ids), now.Add(c.cfg.Wait), heard
	l.waiting.reset()
	drain(l.full)
	return true
}

// cheap reports whether encoding o is quick, and cannot fail. The table's other messages have no
// such bound.
func (o *outbox) cheap() bool {
	bytes := 0
	for i := range o.parcels {
		switch m := o.parcels[i].message.(type) {
		case *protocol.Told, *protocol.Hello:
		case *packed:
			bytes += len(m.body)
		default:
			return false
		}
	}
	return bytes <= inlineBytes
}
