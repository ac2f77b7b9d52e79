package courier

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/protocol"
	"github.com/kith-nearby/kith/internal/actor/transit"
	"github.com/kith-nearby/kith/internal/mesh"
	"github.com/kith-nearby/kith/internal/work/throttle"
	"github.com/kith-nearby/kith/presence"
)

// Link carries batches to other nodes. cluster.Streams is one.
type Link interface {
	// Send sends a batch, after all before. It waits while that node takes nothing, and
	// fails if the batch is lost. The memory may be used again at once.
	Send(to mesh.Node, batch []byte) error
	// Lost says that something for that node was dropped: both nodes resync.
	Lost(to mesh.Node)
}

const (
	// batchSize is how large a batch gets, in bytes.
	batchSize = 256 << 10
	// fullAt is about how many parcels fill a batch.
	fullAt = batchSize / 100
)

// Config says how long messages wait, and how many.
type Config struct {
	Wait time.Duration // between two batches for one node; what is sent meanwhile shares the next
	Most int           // deliveries that wait for one node at most; if thinning them out does not halve them, all are dropped. An application may queue a quarter as many
	Now  func() time.Time
	Log  *slog.Logger // for dropped messages; nil = none

	// Types lists an application's messages, and its answers to Host.Ask, each by a name and
	// a zero value of exactly the type that is sent. The name identifies the type between
	// nodes. Exported fields cross as CBOR, so fields can be added and removed. Booleans,
	// strings, []byte, int, int64, uint64, float64 and actors.Address need no entry.
	Types map[string]any
	// Placed lists the kinds that have a Placer. In a value of Types, an actors.Address of such
	// a kind arrives without a node. Any other must be of the sending or the receiving node.
	Placed []actors.Kind
}

// Default is 1 ms, and 50 to 100 MB for a node that takes nothing.
func Default() Config { return Config{Wait: time.Millisecond, Most: 1 << 18, Now: time.Now} }

// Courier carries actors' messages between nodes.
type Courier struct {
	cfg     Config
	deliver func(transit.Delivery) // nil = refusals are only logged
	link    Link
	inline  inlineLink // link, if it is one
	types   *appTypes
	metrics *metrics
	drops   throttle.Lines[dropped]
	pumps   sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	scratch []byte        // for the batches that senders write
	nodes   [1 << 8]*node // by mesh.Node; nil = nothing was ever sent or received
}

// lane is a queue for one other node, with a pump of its own.
type lane struct {
	waiting outbox
	sending int           // deliveries that the pump holds
	busy    bool          // the pump is sending
	last    int           // deliveries of the last load
	next    time.Time     // the earliest time of the next batch
	heard   int64         // node.batches when a sender last wrote a batch
	lost    bool          // something was dropped, and the link does not know
	pumping bool          // the pump runs, from the first message until Close
	work    chan struct{} // there is something for the pump
	full    chan struct{} // there is no need to wait for more
}

func newLane() lane { return lane{work: make(chan struct{}, 1), full: make(chan struct{}, 1)} }

// node is the state of the traffic with one other node.
type node struct {
	lane      // for the built-in actors
	app  lane // for an application's

	// These locks are channels, which serve the two pumps in the order of their arrival.
	turn      chan struct{} // for one batch
	splitting chan struct{} // for the fragments of one item, since the receiver joins one at a time

	lists      sentLists   // belongs to the pump of the built-in actors
	staleLists atomic.Bool // the other node may have missed one of them

	sent, received atomic.Int64 // items
	batches        atomic.Int64 // received

	reading sync.Mutex
	reader  reader
	deliver func(transit.Delivery) // for the batch that is being read
}

// Open returns a courier without a link. deliver takes what comes from other nodes; while
// it waits, the sending node waits too. Send also calls it, with the failures of Asks and of
// tracked messages. reg may be nil. The link must report to both Receive and Resync.
func Open(cfg Config, deliver func(transit.Delivery), reg prometheus.Registerer) (*Courier, error) {
	types, err := newAppTypes(cfg.Types, cfg.Placed)
	if err != nil {
		return nil, err
	}
	return withMetrics(&Courier{cfg: cfg, deliver: deliver, types: types}, reg)
}

// fewViewers is the number of recipients up to which encoding a position for each of them costs
// less than allocating memory for its encoding.
const fewViewers = 4

func (n *node) deliverEach(e envelope, ids []uint64) {
	if told, ok := e.message.(*protocol.Told); ok && told.Position != nil {
		told.Position.FewViewers = len(ids) <= fewViewers
	}
	for _, id := range ids {
		n.deliver(transit.Delivery{To: actors.Address{Kind: e.kind, ID: id}, Message: e.message, Start: e.start})
	}
}

// Use gives the courier its link, before the first Send.
func (c *Courier) Use(l Link) {
	c.link = l
	c.inline, _ = l.(inlineLink)
}

// Send takes messages for actors at other nodes, in order. It never waits. A shard calls
// it once a turn: a message for several actors crosses once for each node, if it comes
// for one after the other.
func (c *Courier) Send(all []transit.Delivery) {
	var recent encodings
	for rest := c.queueBuiltin(all); len(rest) > 0; rest = c.queueBuiltin(rest[1:]) {
		if failure := c.offer(rest[0], &recent); failure != 0 {
			c.refuse(rest[0], failure)
		}
	}
	c.dispatch(all...)
}

// queueBuiltin takes messages of the table for built-in actors, and returns all from the first other one.
func (c *Courier) queueBuiltin(all []transit.Delivery) (rest []transit.Delivery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range all {
		switch d := &all[i]; {
		case d.To.Kind >= actors.FirstAppKind || typeOf(d.Message) == 0:
			return all[i:]
		case c.closed:
			c.metrics.drop(homely, 1)
		default:
			c.queueLocked(d.To, envelope{message: d.Message, kind: d.To.Kind, start: d.Start})
		}
	}
	return nil
}

// queueLocked adds a message to the lane of the built-in actors.
func (c *Courier) queueLocked(to actors.Address, e envelope) *lane {
	n := c.nodeLocked(to.Node)
	n.waiting.add(to.ID, e)
	if n.waiting.crowded(c.cfg.Most) {
		c.relieve(to.Node, n)
	}
	c.queuedLocked(to.Node, n, &n.lane)
	if len(n.waiting.parcels) == fullAt {
		n.hurry()
	}
	return &n.lane
}

func (c *Courier) node(number mesh.Node) *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodeLocked(number)
}

func (c *Courier) nodeLocked(number mesh.Node) *node {
	if c.nodes[number] == nil {
		n := &node{lane: newLane(), app: newLane(), turn: make(chan struct{}, 1), splitting: make(chan struct{}, 1)}
		n.reader = reader{from: number, take: n.deliverEach, types: c.types}
		n.reader.reject = func(why dropReason, name string) { c.logDrop(number, why, name) }
		n.reader.refuse = func(e envelope, ids []uint64) {
			for _, id := range ids {
				c.refuse(transit.Delivery{To: actors.Address{Kind: e.kind, ID: id}, Message: e.message}, transit.FailedType)
			}
		}
		c.nodes[number] = n
	}
	return c.nodes[number]
}

// pumpLocked wakes the pump of a lane, or starts it.
func (c *Courier) pumpLocked(to mesh.Node, n *node, l *lane) {
	c.startPumpLocked(to, n, l)
	signal(l.work)
}

func (c *Courier) startPumpLocked(to mesh.Node, n *node, l *lane) {
	if !l.pumping && !c.closed {
		l.pumping = true
		c.pumps.Go(func() { c.pump(to, n, l) })
	}
}

// reportLoss has the pump tell the link that a message to or from a node was dropped.
func (c *Courier) reportLoss(with mesh.Node, n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.lost = true
	c.pumpLocked(with, n, &n.lane)
}

func (l *lane) hurry() { signal(l.full) }

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// relieve makes room for a node that is slow.
func (c *Courier) relieve(to mesh.Node, n *node) {
	c.metrics.drop(outdated, n.waiting.thin())
	if len(n.waiting.ids) > c.cfg.Most/2 {
		c.abandon(to, n, &n.lane)
	}
}

// abandon drops all that waits in a lane, as a loss on the link. It needs c.mu.
func (c *Courier) abandon(to mesh.Node, n *node, l *lane) {
	c.metrics.drop(tooMany, len(l.waiting.ids))
	c.logDrop(to, tooMany, severalTypes)
	l.waiting, l.lost = outbox{}, true
	c.pumpLocked(to, n, l)
}

// pump hands what waits in a lane to the link, until the courier is closed.
func (c *Courier) pump(to mesh.Node, n *node, l *lane) {
	var (
		load  outbox
		batch []byte
		timer = time.NewTimer(c.cfg.Wait)
	)
	defer timer.Stop()
	for closed := false; !closed; {
		<-l.work
		c.mu.Lock()
		next := l.next
		c.mu.Unlock()
		l.gather(timer, time.Until(next))
		c.mu.Lock()
		load, l.waiting = l.waiting, load
		lost := l.lost
		l.lost, l.sending, closed = false, len(load.ids), c.closed
		l.busy, l.last, l.next = true, len(load.ids), time.Now().Add(c.cfg.Wait)
		drain(l.work)
		drain(l.full)
		c.mu.Unlock()
		if lost {
			c.link.Lost(to)
			_ = c.sendBatch(to, n, nil) // so that the other node hears of it
		}
		batch = c.carry(to, n, l, &load, batch)
		load.reset()
		c.mu.Lock()
		l.sending, l.busy = 0, false
		c.mu.Unlock()
	}
}

// gather lets more messages join a batch: for the given time, or else until the shards that
// are ready to run have had their turn.
func (l *lane) gather(timer *time.Timer, wait time.Duration) {
	switch {
	case len(l.full) > 0:
	case wait <= 0:
		runtime.Gosched()
	default:
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-l.full:
			timer.Stop()
		}
	}
}

func drain(c <-chan struct{}) {
	select {
	case <-c:
	default:
	}
}

// carry sends a load in batches. b is memory for them, which comes back.
func (c *Courier) carry(to mesh.Node, n *node, l *lane, load *outbox, b []byte) []byte {
	b = b[:0]
	ids, items, now := load.ids, 0, c.now()
	for _, p := range load.parcels {
		recipients := ids[:p.n]
		ids = ids[p.n:]
		before := len(b)
		b = appendItem(b, now, p.envelope, recipients, n.listsOf(l))
		if len(b) == before {
			c.metrics.drop(tooLarge, 1)
			c.logDrop(to, tooLarge, fmt.Sprintf("%T", content(p.message)))
			n.staleLists.Store(true)
			c.reportLoss(to, n)
			continue
		}
		if len(b) > batchSize && before > 0 {
			c.transmit(to, n, b[:before], items)
			b, items, now = b[:copy(b, b[before:])], 0, c.now()
		}
		items++
	}
	if items > 0 {
		c.transmit(to, n, b, items)
	}
	if cap(b) > 4*batchSize {
		return nil
	}
	return b
}

func (c *Courier) now() presence.Micros { return presence.Micros(c.cfg.Now().UnixMicro()) }

// listsOf returns the lists that the next item for a node may use, or nil.
func (n *node) listsOf(l *lane) *sentLists {
	if l == &n.app {
		return nil
	}
	if n.staleLists.Load() {
		n.staleLists.Store(false)
		n.lists = sentLists{}
	}
	return &n.lists
}

// transmit sends items that fit a batch, or a single larger one. The link itself reports
// what it fails to send.
func (c *Courier) transmit(to mesh.Node, n *node, b []byte, items int) {
	var err error
	if len(b) <= batchSize {
		err = c.sendBatch(to, n, b)
	} else {
		n.splitting <- struct{}{}
		for fragment := range fragments(b) {
			if err = c.sendBatch(to, n, fragment); err != nil {
				break
			}
		}
		<-n.splitting
	}
	if err != nil {
		c.metrics.drop(broken, items)
		c.logDrop(to, broken, severalTypes)
		return
	}
	n.sent.Add(int64(items))
}

func (c *Courier) sendBatch(to mesh.Node, n *node, b []byte) error {
	n.turn <- struct{}{}
	defer func() { <-n.turn }()
	return c.link.Send(to, b)
}

// Receive takes a batch that came over the link.
func (c *Courier) Receive(from mesh.Node, batch []byte) { c.ReceiveWith(from, batch, c.deliver) }

// ReceiveWith is Receive with another function in place of the one that was passed to Open.
func (c *Courier) ReceiveWith(from mesh.Node, batch []byte, deliver func(transit.Delivery)) {
	n := c.node(from)
	n.reading.Lock()
	defer n.reading.Unlock()
	n.deliver = deliver
	n.batches.Add(1) // first, since an actor may answer before read returns
	found, orphans := n.reader.read(batch, c.now())
	n.received.Add(int64(found.Items))
	c.metrics.drop(unknown, found.Unknown)
	c.metrics.drop(bad, found.Bad)
	if orphans > 0 {
		c.metrics.drop(broken, orphans)
		c.logDrop(from, broken, severalTypes)
		c.reportLoss(from, n)
	}
}

// Resync tells the courier that the link to a node may have lost something.
func (c *Courier) Resync(with mesh.Node) { c.node(with).staleLists.Store(true) }

// Close takes nothing more, and returns when what waited is with the link or lost, or
// ctx ends. Then what is left ends with the link.
func (c *Courier) Close(ctx context.Context) {
	c.mu.Lock()
	c.closed = true
	for _, n := range c.nodes {
		if n != nil {
			for _, l := range []*lane{&n.lane, &n.app} {
				l.hurry()
				signal(l.work)
			}
		}
	}
	c.mu.Unlock()
	done := make(chan struct{})
	go func() {
		c.pumps.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}
