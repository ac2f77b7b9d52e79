package socket

import (
	"encoding/binary"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/gobwas/ws"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// maxEvents is how many answers and notices wait for one client at most. They
// cannot be conflated, so a client that leaves more unread is closed as slow.
const maxEvents = 64

// output is what waits for a client, and what the client has been told. Conn.mu guards it, since
// actors, the history writer, the pulse and the reading goroutine all add to it.
type output struct {
	pending   *pending // what waits to be written; nil if nothing does
	held      *held    // news of rooms that waits for an answer; nil = none has to
	framesOut uint32
	flushing  bool // a flush is queued or running
	viewing   viewing

	shortEvents bool // the client has asked for the room events that stand in for a state

	joinsUntil time.Duration // the recent joins, at one per joinPace, would last until then

	hadSOS   bool     // the client has been told of an SOS
	ownSOS   bool     // its user's SOS is active
	version  uint64   // v of the last friends frame
	met      []uint64 // who was shown to the client: hashes of their ids, in order
	nameless []unmet  // was shown, without a name as these could not be read
	lookout  *lookout // nil = the client has neither asked for strangers nor been told of any

	allowed *ruleWatch // nil = the client has not asked for `allowed` frames; the reading goroutine sets it

	acks     acks
	ackDelay time.Duration // how long the client lets an ack wait; see commitShare
	ackPaced bool          // the ackPacer has it
	delayed  bool          // a fix with a CommitDelay is not durable yet
}

// pending is what waits to be written to one client. It exists only while
// something does.
type pending struct {
	events    []byte // whole frames, in order
	count     int    // of events
	greeting  int    // bytes of events up to the end of `connected`, which precede `people`
	ack       uint64
	acks      bool    // ack is to be sent
	unmet     []unmet // whom what waits shows, and the client has not met
	news      news
	strangers *model.Lookout // nil = there is nothing new
	self      *model.Self    // likewise
	rooms     roomNews
	paced     bool // a timer will have it written; see wakeForJoin
	allowed   bool // output.allowed has a new frame
	view      view
	far       *view         // nil = nothing waits
	final     []byte        // the close frame, after which nothing comes
	room      chan struct{} // closed when events are taken; nil = nobody waits
}

var pendings = sync.Pool{New: func() any { return new(pending) }}

func (p *pending) makeRoom() {
	if p.room != nil {
		close(p.room)
		p.room = nil
	}
}

// appendText appends one text frame with what build appends.
func appendText(b []byte, build func([]byte) []byte) []byte {
	b, at := beginText(b)
	return endText(build(b), at)
}

// textHeader is the room kept for the header of a text frame of up to 65 535
// bytes (RFC 6455, 5.2).
const textHeader = 4

func beginText(b []byte) (_ []byte, at int) {
	return append(b, 0, 0, 0, 0), len(b)
}

// endText puts the header before a text frame's payload.
func endText(b []byte, at int) []byte {
	payload := len(b) - at - textHeader
	head := b[at:]
	head[0] = 0x80 | byte(ws.OpText)
	switch {
	case payload < 126:
		head[1] = byte(payload)
		copy(head[2:], head[textHeader:])
		return b[:len(b)-2]
	case payload <= 0xffff:
		head[1] = 126
		binary.BigEndian.PutUint16(head[2:], uint16(payload))
		return b
	}
	b = append(b, 0, 0, 0, 0, 0, 0)
	head = b[at:]
	copy(head[textHeader+6:], head[textHeader:textHeader+payload])
	head[1] = 127
	binary.BigEndian.PutUint64(head[2:], uint64(payload))
	return b
}

// waiting returns what waits for the client, made now if nothing did. The caller calls Conn.wake.
func (o *output) waiting() *pending {
	if o.pending == nil {
		o.pending = pendings.Get().(*pending)
	}
	return o.pending
}

// drop forgets what waits.
func (o *output) drop() {
	p := o.pending
	if p == nil {
		return
	}
	o.pending = nil
	p.makeRoom()
	p.view.reset()
	events, final := p.events[:0], p.final[:0]
	if cap(events) > 16<<10 {
		events = nil
	}
	*p = pending{events: events, final: final, view: view{entries: p.view.entries}}
	pendings.Put(p)
}

// wake schedules a flush if there is none. The caller holds c.mu.
func (c *Conn) wake() {
	if c.out.flushing || c.phase == dead {
		return
	}
	c.out.flushing = true
	hub := c.sockets.hub
	hub.work.Add(1)                          // not 0 before: the connection is counted until it ends
	if !c.direct() || hub.cfg.Coalesce > 0 { // the flush would leave the pool at once
		go c.flush()
		return
	}
	hub.writers.add(c)
}

// post queues a frame that the client did not ask for. The caller holds c.mu.
func (c *Conn) post(build func([]byte) []byte) {
	if c.phase >= closing {
		return
	}
	p := c.out.waiting()
	if p.count >= maxEvents {
		c.closeLocked(model.Slow, "The client left more than 64 replies and notices unread.")
		return
	}
	c.event(p, build)
	p.count++
	c.wake()
}

// event appends a text frame to what waits. The caller holds c.mu.
func (c *Conn) event(p *pending, build func([]byte) []byte) {
	from := len(p.events)
	p.events = appendText(p.events, build)
	c.noteText(p.events[from:])
}

// answer queues an answer to the client.
func (c *Conn) answer(build func([]byte) []byte) {
	c.enqueue(func(p *pending) { c.event(p, build) })
}

// enqueue queues one frame that add appends. It is called by the reading
// goroutine, which waits while the queue is full: who does not read answers is
// not read from either.
func (c *Conn) enqueue(add func(*pending)) {
	if c.offer(add) != nil {
		c.mayBlock()
		c.enqueueWaiting(add)
	}
}

// enqueueWaiting is enqueue for a goroutine that serves only this connection.
func (c *Conn) enqueueWaiting(add func(*pending)) {
	for room := c.offer(add); room != nil; room = c.offer(add) {
		<-room
	}
}

// offer queues a frame, or returns what is closed when there may be room for it.
func (c *Conn) offer(add func(*pending)) (room <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock() // also if add panics
	if c.phase >= closing {
		return nil
	}
	p := c.out.waiting()
	if c.hasRoom(p) {
		add(p)
		p.count++
		c.wake()
		return nil
	}
	if p.room == nil {
		p.room = make(chan struct{})
	}
	return p.room
}

// hasRoom reports whether p takes another frame. Relayed frames cannot be conflated, so
// few of them wait, and there is always room for a drain message.
func (c *Conn) hasRoom(p *pending) bool {
	if c.phase == proxied {
		return p.count < maxEvents/2 && len(p.events) < writeChunk
	}
	return p.count < maxEvents
}

func (c *Conn) push(change *model.Change) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.phase != open {
		return
	}
	self := change.Self
	if w := c.out.allowed; w != nil {
		if change.Exposure != nil {
			c.pushExposure(change.Exposure)
		}
		if !w.wantsSelf {
			self = nil
		}
	}
	far := change.Far != nil && c.out.viewing.admits(awaitsFar, change.Far.Full)
	near := c.out.viewing.admits(awaitsFriends, change.Full)
	if !far && !near && self == nil {
		return
	}
	p := c.out.waiting()
	if far {
		c.pushFar(p, change.Far)
	}
	if self != nil {
		p.self = self
	}
	if near {
		c.pushNear(p, change)
	}
	if p.view.empty() && len(p.unmet) == 0 && p.news.empty() && p.rooms.empty() && p.strangers == nil && p.self == nil && p.far == nil && p.count == 0 && !p.acks && !c.out.flushing {
		c.out.drop()
		return
	}
	c.wake()
}

// pushNear queues a change of the view. The caller holds c.mu.
func (c *Conn) pushNear(p *pending, change *model.Change) {
	for i := range change.Near {
		if change.Full || change.Near[i].Entered {
			c.out.meet(p, change.Near[i].Position.User)
		}
	}
	if n := p.view.apply(change); n > 0 {
		c.sockets.hub.metrics.conflated.Add(float64(n))
	}
}

func (c *Conn) notify(n model.Notice) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.phase != open:
	case n.Kind == model.Changed:
		c.tellMe(n.Me)
	case n.Kind == model.Renamed:
		c.meetAgain(n.User)
	case n.Kind == model.Looked:
		c.tellStrangers(n.Lookout)
	case n.Kind == model.Offered:
		c.post(wire.AppendOffers)
	case n.Kind == model.Alerted:
		c.noteAlert(n.Alert)
		c.out.meet(c.out.waiting(), n.Alert.User)
		c.post(func(b []byte) []byte { return wire.AppendAlert(b, n.Alert) })
	default:
		if !n.Stranger {
			c.out.meet(c.out.waiting(), n.User)
		}
		c.post(func(b []byte) []byte { return wire.AppendNotice(b, n) })
	}
}

// acknowledge queues an ack; one that waits already is replaced, since acks are
// cumulative. The caller holds c.mu.
func (c *Conn) acknowledge(seq uint64) {
	if c.phase != open {
		return
	}
	p := c.out.waiting()
	p.ack, p.acks, c.due.ackBy = seq, true, 0
	c.sockets.hub.acks.add(c)
}

// batch is what a flush has taken to write.
type batch struct {
	buf   []byte
	near  []model.Near
	gone  []model.Gone
	fresh []presence.Micros // when what nobody was told before had arrived
	final bool

	pool       *writerPool      // nil unless its goroutine counts as running there
	sent       int              // bytes of buf
	onWritable func(fd uintptr) // sendTo, bound once
}

var batches = sync.Pool{New: func() any { return new(batch) }}

// flush is flushWith outside the pool.
func (c *Conn) flush() {
	f := batches.Get().(*batch)
	c.flushWith(f)
	batches.Put(f)
}

// flushWith writes until nothing waits. A panic ends only this connection.
func (c *Conn) flushWith(f *batch) {
	defer f.empty()
	hub := c.sockets.hub
	defer hub.work.Done()
	hub.metrics.flushing.Inc()
	defer hub.metrics.flushing.Dec()
	defer func() {
		if v := recover(); v != nil {
			hub.panicked("writing", v)
			c.stopFlush()
		}
	}()
	if wait := hub.cfg.Coalesce; wait > 0 {
		c.gather(wait)
	}
	for n := 1; c.gatherBatch(f) && c.writeBatch(f); n++ {
		if n == pooledBatches || f.final {
			f.mayBlock()
		}
		c.wrote(f)
	}
}

// stopFlush ends a flush that panicked, and closes the connection. What waited is
// dropped and not used again, for it may be what broke.
func (c *Conn) stopFlush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.out.flushing = false
	if c.out.pending != nil {
		c.out.pending.makeRoom()
		c.out.pending = nil
	}
	c.closeLocked(model.Internal, "")
}

// gather waits for more changes of the view, unless something else waits too.
func (c *Conn) gather(wait time.Duration) {
	c.mu.Lock()
	p := c.out.pending
	alone := p != nil && p.count == 0 && !p.acks && len(p.final) == 0
	c.mu.Unlock()
	if alone {
		time.Sleep(wait)
	}
}

func (f *batch) empty() {
	if cap(f.buf) > 128<<10 {
		f.buf = nil
	}
	f.final = false
}

// gatherBatch fills f with about FlushBytes of what waits. False if nothing did:
// then this flush has ended.
func (c *Conn) gatherBatch(f *batch) bool {
	f.buf, f.fresh = f.buf[:0], f.fresh[:0]
	for len(f.buf) < c.sockets.hub.cfg.FlushBytes && c.takePage(f) {
	}
	return len(f.buf) > 0
}

// takePage takes the events, the ack, and a page of the view. Encoding the view
// happens outside the lock.
func (c *Conn) takePage(f *batch) (more bool) {
	p := c.takeWaiting(f)
	if len(p.unmet) > 0 {
		f.mayBlock()
		c.introduce(f, p.unmet)
	}
	if p.viewed {
		f.friends(p.version, p.full)
	}
	if p.far != nil {
		f.far(p.far)
	}
	return p.more
}

// page is what takeWaiting says of what it took.
type page struct {
	more    bool // there may be another one
	viewed  bool // there is some of the view, as f.near and f.gone
	full    bool // and it replaces all before
	version uint64
	unmet   []unmet // come before all else

	far *model.Change // follows the view; nil = none
}

func (c *Conn) takeWaiting(f *batch) (took page) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.out.pending
	if p == nil || c.phase == dead {
		if len(f.buf) == 0 {
			c.out.flushing = false
		}
		return page{}
	}
	if len(c.out.nameless) > 0 && c.sockets.hub.named() {
		p.unmet, c.out.nameless = append(p.unmet, c.out.nameless...), nil
	}
	if p.greeting > 0 {
		f.buf = append(f.buf, p.events[:p.greeting]...)
		p.events, p.greeting = slices.Delete(p.events, 0, p.greeting), 0
	}
	if len(p.unmet) > 0 {
		n := min(len(p.unmet), wire.PageEntries)
		took.more, took.unmet, p.unmet = true, p.unmet[:n:n], p.unmet[n:]
		return took
	}
	f.buf = append(f.buf, p.events...)
	c.out.framesOut += uint32(p.count)
	p.events, p.count = p.events[:0], 0
	p.makeRoom()
	c.takeNews(f, p)
	var frames int
	if f.buf, frames = p.rooms.take(f.buf, c.sockets.hub.cfg.FlushBytes); frames > 0 {
		c.out.framesOut += uint32(frames)
		c.noteSent("room", noNote)
	}
	c.takeLookout(f, p)
	c.takeSelf(f, p)
	c.takeAllowed(f, p)
	if c.due.ackBy != 0 {
		p.ack, p.acks, c.due.ackBy = c.out.acks.sent, true, 0
	}
	if p.acks {
		seq, next := p.ack, c.sockets.hub.cfg.FixInterval.Seconds()
		var at int
		f.buf, at = beginText(f.buf)
		f.buf = endText(wire.AppendAck(f.buf, seq, next), at)
		p.acks = false
		c.out.framesOut++
		c.noteSent("ack", noNote)
	}
	took.viewed = !p.view.empty()
	took.full, f.near, f.gone = p.view.take(wire.PageEntries, f.near[:0], f.gone[:0])
	if took.viewed {
		c.out.version++
		c.out.framesOut++
		c.noteSent("friends", func() string { return viewNote(took.full, len(f.near), len(f.gone)) })
	}
	took.version = c.out.version
	took.far = c.takeFarPage(p)
	if took.more = !p.view.empty() || !p.rooms.empty() || p.far != nil; !took.more {
		f.buf = append(f.buf, p.final...)
		if len(p.final) > 0 {
			f.final = true
			c.out.framesOut++
		}
		c.out.drop()
	}
	if !took.more && !took.viewed && took.far == nil && len(f.buf) == 0 { // all that waited took itself back
		c.out.flushing = false
	}
	return took
}

func (f *batch) friends(version uint64, full bool) {
	if !full {
		for i := range f.near {
			if n := &f.near[i]; !n.Entered && n.Position.Born != 0 && wire.FirstEncoding(n.Position) {
				f.fresh = append(f.fresh, n.Position.Born)
			}
		}
	}
	var at int
	f.buf, at = beginText(f.buf)
	f.buf = endText(wire.AppendFriends(f.buf, version, full, f.near, f.gone), at)
	clear(f.near)
	clear(f.gone)
}

// wrote does what follows a successful write.
func (c *Conn) wrote(f *batch) {
	hub := c.sockets.hub
	c.traffic.wroteAt.Store(int64(hub.clock()))
	if len(f.fresh) > 0 {
		now := micros(hub.cfg.Now())
		for _, born := range f.fresh {
			hub.metrics.PushSeconds.Observe(float64(now-born) / 1e6)
		}
	}
	if !f.final {
		return
	}
	c.mu.Lock()
	c.said = true
	if c.told {
		c.hangUp()
	}
	c.mu.Unlock()
}

// writeChunk is how much the kernel is given at once. It makes one packet of it
// where it can, and a client's kernel makes room only for whole packets: of
// smaller ones a slow client shows sooner that it reads.
const writeChunk = 4 << 10

// write writes b. It gives up, and ends the connection, when the client has
// taken nothing for StallAfter; one that takes a little is waited for.
func (c *Conn) write(b []byte) bool {
	hub := c.sockets.hub
	look := hub.cfg.StallAfter
	if c.forwarded {
		look *= forwardedStall
	}
	_, again := c.net.(*net.TCPConn) // a TLS connection cannot go on after a timeout
	if again = again || c.polled != nil; again {
		look = max(look/4, time.Millisecond)
	}
	moved := hub.cfg.Now()
	taken := int64(-1) // not known
	_ = c.net.SetWriteDeadline(moved.Add(look))
	for {
		n, err := c.net.Write(b[:min(len(b), writeChunk)])
		c.traffic.written.Add(int64(n))
		hub.metrics.bytesOut.Add(float64(n))
		if b = b[n:]; err == nil {
			if len(b) == 0 {
				return true
			}
			moved = hub.cfg.Now()
			_ = c.net.SetWriteDeadline(moved.Add(look))
			continue
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			hub.metrics.writeErrors.Inc()
			c.stopWriting(CloseAbnormal)
			return false
		}
		_, now := c.progress()
		if n > 0 || taken >= 0 && now > taken {
			moved = hub.cfg.Now()
		}
		taken = now
		if !again || hub.cfg.Now().Sub(moved) >= hub.cfg.StallAfter {
			c.stopWriting(model.Slow)
			return false
		}
		_ = c.net.SetWriteDeadline(hub.cfg.Now().Add(look))
	}
}

// stopWriting ends a connection that cannot be written to. No close frame can
// follow, since a frame may be half written.
func (c *Conn) stopWriting(code model.CloseCode) {
	c.mu.Lock()
	if c.phase < closing {
		c.code = code
		c.phase = closing
	}
	c.out.flushing = false
	c.release()
	c.out.drop()
	c.mu.Unlock()
	c.hangUp()
}
