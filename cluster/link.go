package cluster

import (
	"errors"

	"github.com/kith-nearby/kith/internal/mesh"
)

// Receiver is what Streams tells its node.
type Receiver interface {
	// Receive takes a batch, which is valid until it returns. Batches of one node come
	// one after the other, and while Receive waits, that node waits too.
	Receive(from mesh.Node, batch []byte)
	// Resync says that something may be lost, in one direction or the other, between
	// this node and that one. The other node is told the same. It may come at any time,
	// and does not wait.
	Resync(with mesh.Node)
}

// meetingReceiver is a Receiver that tells a first meeting from a loss (L13).
type meetingReceiver interface {
	// FirstStream replaces Resync for the first stream since a node became a member, if nothing
	// for it was dropped in that time. The batches that have waited for the stream are still sent.
	FirstStream(with mesh.Node)
}

// inlineReceiver is a Receiver that lets the link's reader do the work that a batch causes, which
// saves waking a thread. Streams uses it for small batches while it has nothing else to read.
type inlineReceiver interface {
	Receiver
	// ReceiveInline is Receive, but may leave work to the caller. nil = none.
	ReceiveInline(from mesh.Node, batch []byte) Turn
}

// Turn is the work that a batch has left. A Receiver may return one from an optional method
// ReceiveInline(from mesh.Node, batch []byte) Turn. The link calls either Run or Schedule, once.
type Turn interface {
	// MayBlock reports whether Run can take long. If it then does, another goroutine goes on
	// reading, and Kill does not wait for it.
	MayBlock() bool
	// Run does the work on the caller's goroutine.
	Run()
	// Schedule leaves the work to another goroutine.
	Schedule()
}

// MaxBatch is the size of the largest batch that is carried, in bytes.
const MaxBatch = 1 << 20

// Errors of Send.
var (
	ErrGone   = errors.New("cluster: that node is not a member")
	ErrBroken = errors.New("cluster: the stream to that node broke") // and has not returned for long
	ErrSize   = errors.New("cluster: the batch is too large")
)

// Count finds losses between two nodes. Each batch has a number. It goes on over
// streams, and a new stream begins with both ends' Counts, so each end knows which of
// its batches have not arrived.
type Count struct {
	Next   uint64 // number of the next batch that goes out
	Expect uint64 // number of the next one that comes in; 0 = any: nothing is known of that node
}

// NewCount is for a node of which nothing is known: the first stream finds a loss,
// since either node may have spoken to the other in vain.
func NewCount() Count { return Count{Next: 1} }

// Out numbers a batch that goes out, or one that was dropped instead.
func (c *Count) Out() (number uint64) {
	c.Next++
	return c.Next - 1
}

// In takes the number of a batch that came in, and reports whether some are missing
// before it.
func (c *Count) In(number uint64) (lost bool) {
	lost = number != c.Expect
	c.Expect = number + 1
	return lost
}

// Meet begins a stream with the other end's Count, and reports whether something was
// lost in either direction. Both ends come to the same answer.
func (c *Count) Meet(other Count) (lost bool) {
	lost = other.Next != c.Expect || other.Expect != c.Next
	c.Expect = other.Next
	return lost
}
