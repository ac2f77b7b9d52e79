package host

import (
	"sync"
	"sync/atomic"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/actor/life"
)

// delivery is one message on its way to the actor with that id. The kind of
// actor is the mailbox's. A nil message only wakes the receiver.
type delivery struct {
	id  uint64
	msg actors.Message
}

// chunk is a run of deliveries. It has one owner at a time: the actor that fills
// it, a mailbox, the actor that works on it, a pool.
type chunk struct {
	next  *chunk // in a mailbox
	n     int
	items []delivery // of full length
	size  int        // in chunkSizes
}

// chunkSizes are the lengths of chunks, such that each just fits an allocation
// class (192, 960 and 6144 bytes with its head). Shards use the largest. The
// mailbox of a lone actor begins with the smallest and takes the next larger each
// time that one is full: a message to each of 100,000 cells must not cost 600 MB.
var chunkSizes = [...]int{6, 38, chunkSize}

const (
	chunkSize = 254
	largest   = len(chunkSizes) - 1
)

// chunks lends chunks out, by size. What lies unused goes back at a garbage
// collection.
var chunks = [...]sync.Pool{
	{New: func() any {
		c := new(struct {
			chunk
			room [6]delivery
		})
		c.size, c.items = 0, c.room[:]
		return &c.chunk
	}},
	{New: func() any {
		c := new(struct {
			chunk
			room [38]delivery
		})
		c.size, c.items = 1, c.room[:]
		return &c.chunk
	}},
	{New: func() any {
		c := new(struct {
			chunk
			room [chunkSize]delivery
		})
		c.size, c.items = largest, c.room[:]
		return &c.chunk
	}},
}

func newChunk(size int) *chunk { return chunks[size].Get().(*chunk) }

// free gives c back. It holds on to no message.
func (c *chunk) free() {
	clear(c.items[:c.n])
	c.n, c.next = 0, nil
	chunks[c.size].Put(c)
}

func (c *chunk) full() bool { return c.n == len(c.items) }

func (c *chunk) add(d delivery) {
	c.items[c.n] = d
	c.n++
}

// tally counts deliveries from their posting to the end of the turn that handled
// them. Both counts only rise, and what a turn posts is counted before its own
// deliveries are done: so when the sum of done, read first, equals the sum of
// posted, read after it, there was a moment without work.
type tally struct {
	posted, done atomic.Int64
}

// outcome of posting.
type outcome uint8

const (
	accepted outcome = iota
	flooded          // accepted beyond the bound
	refused          // full
	closed           // the mailbox is closed for good
)

// mailbox is an actor's queue. It takes messages from the moment it is made; holds no memory
// while empty; and hands its actor whole chunks.
type mailbox struct {
	*bounds
	*process       // nil if workers run it
	owner    owner // of one that workers run
	depth    atomic.Int64
	gated    atomic.Bool // gate may be set

	mu         sync.Mutex
	by         uint32 // the worker that ran its last turn and has posted all since; 0 = none
	head, tail *chunk
	gate       chan struct{} // closed when depth falls to low; nil = nobody waits
	running    bool
	suspended  bool
	closing    bool // takes messages, hands out none
	closed     bool
}

// bounds is what the mailboxes of a kind's dedicated actors share. Each shard has its own.
type bounds struct {
	kind     *kind
	limit    int  // 0 = none
	lossless bool // an application's actors may exceed limit
	low      int  // the gate opens when depth falls to it
	lean     bool // begin with small chunks
	_        [64]byte
	tally    tally // written far more often than the others
}

// admits says what becomes of n more messages for a mailbox with that depth. b may be nil.
func (m *bounds) admits(b *baton, depth, n int) outcome {
	switch {
	case m.limit == 0 || depth+n <= m.limit:
		return accepted
	case m.lossless && b.fromApp() && depth+n <= life.Unbounded.Ceiling:
		return flooded
	}
	return refused
}

func (m *mailbox) overBound() bool { return m.limit > 0 && m.depth.Load() > int64(m.limit) }

// post appends one delivery. force ignores the limit: for what is bounded
// elsewhere, and must arrive.
func (m *mailbox) post(d delivery, force bool) outcome { return m.postWith(nil, d, force) }

// postWith is post with a baton, which may be nil.
func (m *mailbox) postWith(b *baton, d delivery, force bool) outcome {
	m.mu.Lock()
	got := m.admits(b, int(m.depth.Load()), 1)
	switch {
	case m.closed:
		m.mu.Unlock()
		return closed
	case got == accepted:
	case force || d.exempt():
		got = accepted
	case got == refused:
		m.mu.Unlock()
		return refused
	}
	if m.tail == nil || m.tail.full() {
		m.link(newChunk(m.nextSize()))
	}
	m.tail.add(d)
	m.posted(1)
	m.unlockAndPass(b)
	return got
}

// postRun appends all of a run of plain messages for one actor, or none.
func (m *mailbox) postRun(b *baton, run []packed) outcome {
	m.mu.Lock()
	got := m.admits(b, int(m.depth.Load()), len(run))
	if m.closed || got == refused {
		m.mu.Unlock()
		return refused
	}
	for i := range run {
		if m.tail == nil || m.tail.full() {
			m.link(newChunk(m.nextSize()))
		}
		m.tail.add(delivery{run[i].ID, run[i].Message})
	}
	m.posted(len(run))
	m.unlockAndPass(b)
	return got
}

// postChunk appends all deliveries of c and returns an empty chunk to fill next,
// or nil for none. Of a closed mailbox it returns c as it is, and false.
func (m *mailbox) postChunk(b *baton, c *chunk) (*chunk, bool) {
	m.mu.Lock()
	if m.closed {
		m.mu.Unlock()
		return c, false
	}
	m.posted(c.n)
	if m.tail != nil && m.tail.n+c.n <= len(m.tail.items) {
		m.tail.n += copy(m.tail.items[m.tail.n:], c.items[:c.n])
		m.unlockAndPass(b)
		clear(c.items[:c.n])
		c.n = 0
		return c, true
	}
	m.link(c)
	m.unlockAndPass(b)
	return nil, true
}

func (m *mailbox) nextSize() int {
	switch {
	case !m.lean:
		return largest
	case m.tail == nil:
		return 0
	}
	return min(m.tail.size+1, largest)
}

func (m *mailbox) link(c *chunk) {
	if m.tail == nil {
		m.head = c
	} else {
		m.tail.next = c
	}
	m.tail = c
}

func (m *mailbox) posted(n int) {
	m.tally.posted.Add(int64(n))
	m.depth.Add(int64(n))
}

func (m *mailbox) unlockAndWake() { m.unlockAndPass(nil) }

func (m *mailbox) unlockAndPass(b *baton) {
	if m.by != 0 && m.by != b.workerID() {
		m.by = 0
	}
	wake := !m.running && m.runnable()
	if wake {
		m.running = true
	}
	m.mu.Unlock()
	if wake && !b.take(m) {
		m.schedule()
	}
}

func (m *mailbox) runnable() bool {
	hasWork := m.head != nil && !m.suspended && !m.closing
	if m.process == nil {
		return hasWork
	}
	return m.dispatcher != nil && (hasWork || len(m.system) > 0)
}

// settle says that n deliveries have been handled, and that the actor's own
// backlog has grown by more.
func (m *mailbox) settle(n, more int) {
	m.tally.done.Add(int64(n))
	if m.depth.Add(int64(more-n)) > int64(m.low) || !m.gated.Load() {
		return
	}
	m.mu.Lock()
	m.openGate()
	m.mu.Unlock()
}

func (m *mailbox) openGate() {
	if m.gate != nil {
		close(m.gate)
		m.gate = nil
	}
	m.gated.Store(false)
}

// wait returns a channel that is closed once depth is low, or nil if it is not
// above high.
func (m *mailbox) wait(high int) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.gated.Store(true) // before reading depth, which settle changes before it reads this
	if m.closed || m.depth.Load() <= int64(high) {
		return nil
	}
	if m.gate == nil {
		m.gate = make(chan struct{})
	}
	return m.gate
}

// hold keeps what is queued, and what is posted from now on, for finish. What
// is left of the chunk in hand goes first.
func (m *mailbox) hold(rest []delivery) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closing = true
	if len(rest) == 0 {
		return
	}
	c := newChunk(largest)
	c.n = copy(c.items, rest)
	c.next, m.head = m.head, c
	if m.tail == nil {
		m.tail = c
	}
}

// finish closes the mailbox and returns what is left in it, not yet settled.
func (m *mailbox) finish() []delivery {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	m.openGate()
	var left []delivery
	for c := m.head; c != nil; {
		next := c.next
		left = append(left, c.items[:c.n]...)
		c.free()
		c = next
	}
	m.head, m.tail = nil, nil
	return left
}

// take returns what comes next, system messages first. With nothing to do it
// ends the spell.
func (m *mailbox) take() (system any, work *chunk) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.runnable() {
		m.running = false
		return nil, nil
	}
	if len(m.system) > 0 {
		system = m.system[0]
		if m.system = m.system[1:]; len(m.system) == 0 {
			m.system = nil
		}
		return system, nil
	}
	return nil, m.unlink()
}

// takeFor is take by a worker. own says that no other has posted or run since this one did.
// Unless the worker proceeds, it only learns whether more is to do.
func (m *mailbox) takeFor(worker uint32, proceeds bool) (work *chunk, own, more bool) {
	m.mu.Lock()
	if m.running = m.runnable(); m.running && proceeds {
		work, own, m.by = m.unlink(), m.by == worker, worker
	}
	more = m.running
	m.mu.Unlock()
	return work, own, more
}

func (m *mailbox) unlink() (first *chunk) {
	first = m.head
	if m.head = first.next; m.head == nil {
		m.tail = nil
	}
	first.next = nil
	return first
}

// suspend stops or resumes the handing out of deliveries.
func (m *mailbox) suspend(on bool) {
	m.mu.Lock()
	m.suspended = on
	m.unlockAndWake()
}
