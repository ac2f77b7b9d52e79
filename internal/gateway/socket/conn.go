package socket

import (
	"cmp"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gobwas/ws"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

// Close codes of clients, and of connections that end without one.
const (
	closeGoingAway presence.CloseCode = 1001
	closeNoStatus  presence.CloseCode = 1005
	CloseAbnormal  presence.CloseCode = 1006
)

// phase is how far a connection has come.
type phase uint8

const (
	waitsForConnect phase = iota
	entering              // connect is being checked, or the actor has not answered
	open
	proxied // frames are relayed to and from the user's home
	closing // the close frame is on its way; nothing is pushed any more, and only protective choices are taken
	dead
)

// Conn is one client connection. Its reading goroutine owns it. A polled connection
// has none while it is idle, and may have a different one afterwards. It has a writing
// goroutine only while something waits to be written. Many are idle at once: keep it small.
type Conn struct {
	sockets *Sockets
	net     stream
	raw     controller   // nil unless net is plain TCP
	polled  polledStream // nil unless a poller watches net
	id      presence.ConnID
	spoke   spoke
	in      reader

	key  *browserKey // nil unless it uses a browser key; of the reading goroutine
	pass *edge.Pass  // nil for a guest and before the login; of the reading goroutine

	viewer *linkViewer // nil unless it watches a follow link; set and changed under mu

	nextFlush *Conn // guarded by writerPool.mu

	// Of the reading goroutine.
	flood    edge.Flood
	most     *edge.Allowance // of the user; nil until attached
	stall    *stall          // of the last choice; nil = it was quick
	user     presence.UserID
	public   presence.PublicID
	device   presence.DeviceID
	attached bool

	forwarded bool                     // another node proxies the client; never changes
	upstream  atomic.Pointer[upstream] // nil unless this node proxies the client

	framesIn atomic.Uint32
	heard    atomic.Int64          // clock of the last frame of the client
	wroteAt  atomic.Int64          // clock of the last write
	written  atomic.Int64          // bytes
	trace    atomic.Pointer[trace] // nil unless somebody looks at the user
	since    uint32                // clock of the start, in seconds; never changes

	framesOut uint32 // guarded by mu, as is what follows
	mu        sync.Mutex
	phase     phase
	code      presence.CloseCode // why it ends; 0 = does not
	flushing  bool               // a flush is queued or running
	ackPaced  bool               // the ackPacer has it
	said      bool               // our close frame is written
	told      bool               // the client's close frame has come
	left      bool               // the client closed it first
	hadSOS    bool               // the client has been told of an SOS
	ownSOS    bool               // its user's SOS is active
	delayed   bool               // a fix with a CommitDelay is not durable yet
	barred    bool               // some reason to close it has ended the client's rights
	viewing   viewing
	pending   *pending        // what waits to be written; nil if nothing does
	entry     *entrance       // while entering
	held      *held           // news of rooms that waits for an answer; nil = none has to
	version   uint64          // v of the last friends frame
	met       []uint64        // who was shown to the client: hashes of their ids, in order
	nameless  []unmet         // was shown, without a name as these could not be read
	lookout   *lookout        // nil = the client has neither asked for strangers nor been told of any
	pools     *presence.Pools // of the token; nil = none
	acks      acks
	ackDelay  time.Duration // how long the client lets an ack wait; see commitShare
	ackBy     time.Duration // clock: when the ack that waits is due; 0 = none waits
	ping      time.Duration // the silence before a ping that was granted; 0 = the client did not ask
	pinged    time.Duration // clock of the ping that waits for an answer; 0 = none does
	taken     int64         // bytes that the client's side had taken then
	expires   time.Duration // clock of the end of the token; 0 = far away
	warnAt    time.Duration // clock: when to send `expiring`; 0 = never
	deadline  time.Duration // clock: of connect, or of the end when closing; 0 = none
	leaveAt   time.Duration // clock: when to send it away as overloaded; 0 = never
}

// entrance is what a connection needs between connect and the actor's answer.
type entrance struct {
	id    string          // of the connect message
	self  ports.Self      // as read before
	room  presence.RoomID // of a guest
	token string          // of a guest, by which they come back
	ready chan struct{}   // closed by the answer, or by the end of the connection

	asksForFix bool // see ports.Live.AskForFix
}

// run reads until the connection ends or is parked. Its caller is the reading goroutine.
func (c *Conn) run() {
	var err error
	defer func() {
		if !errors.Is(err, errParked) {
			c.end(recover())
		}
	}()
	for err = c.awaitInput(); err == nil && c.receive(); {
		err = c.awaitInput()
	}
}

// end takes the connection out of everything. A panic ends only this one.
func (c *Conn) end(panicked any) {
	hub := c.sockets.hub
	defer hub.work.Done()
	c.mayBlock()
	if panicked != nil {
		hub.panicked("reading", panicked)
		c.close(presence.Internal, "")
		c.in.discard(c.net) // until the close frame is written and answered, or its time is over
	}
	c.mu.Lock()
	c.phase = dead
	code, cutOff := c.code, !c.left && !c.barred
	if code == 0 {
		code = CloseAbnormal
	}
	hub.metrics.waitingAcks.Sub(float64(c.acks.waiting()))
	c.endDelay()
	c.release()
	c.drop()
	c.mu.Unlock()
	c.hangUp()
	if t := c.trace.Swap(nil); t != nil {
		t.note(c, false, "closed", strconv.Itoa(int(code)))
		t.leave(c)
	}
	c.in.free()
	c.unwatchKey()
	hub.lockouts.Release(c.pass)
	hub.pulse.disarm(c)
	hub.conns.take(c.id)
	c.count(-1)
	if !c.forwarded { // the entry node counts it
		hub.metrics.Closed(code)
	}
	if hub.crowd.count(hub.open.Add(-1)); cutOff && code == presence.Overloaded {
		hub.crowd.note(0)
	}
	if c.attached {
		c.most.LetGo()
		if cutOff {
			c.sockets.ports.Live.CutOff(c.user, c.id)
		} else {
			c.sockets.ports.Live.Detach(c.user, c.id)
		}
	}
}

// count adds n to the number of connections of c's kind.
func (c *Conn) count(n int64) {
	hub := c.sockets.hub
	if c.forwarded {
		hub.metrics.forwarded.Add(float64(n))
		return
	}
	hub.metrics.Conns.Add(float64(n))
	hub.clients.Add(n)
}

// close begins the end: what waits is written, then a close frame with the
// reason ("" = the code's own sentence), and the client has CloseWithin to
// answer it.
func (c *Conn) close(code presence.CloseCode, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeLocked(code, reason)
}

func (c *Conn) closeLocked(code presence.CloseCode, reason string) {
	if c.barred = c.barred || bars(code); c.phase >= closing {
		return
	}
	if reason == "" {
		info, _ := wire.CloseInfo(code)
		reason = info.Sentence
	}
	c.phase, c.code = closing, code
	c.endDelay()
	p := c.waiting()
	p.view.reset()
	p.news, p.unmet, p.rooms, p.strangers, p.far = news{}, nil, roomNews{}, nil, nil
	p.final = appendClose(p.final[:0], code, reason)
	c.release()
	c.wake()
	hub := c.sockets.hub
	c.deadline = hub.clock() + hub.cfg.CloseWithin
	hub.pulse.arm(c, c.deadline)
}

// answerClose deals with the client's close frame: the code goes back, unless
// ours is on its way already. When both are through the connection ends.
func (c *Conn) answerClose(code presence.CloseCode) {
	c.mayBlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.told, c.left = true, c.phase < closing
	if c.phase == proxied {
		c.upstream.Load().sendClose()
	}
	c.closeLocked(code, " ")
	if c.said {
		c.hangUp()
	}
}

// unackedFor is how long the kernel keeps what the client's side has not taken
// of an ended connection.
const unackedFor = 30 * time.Second

// hangUp closes the socket. Only now is the kernel told when to give up: while a
// connection lives, that would end a client that reads slowly through a small
// window, since Linux counts its timeout on until the window takes all that waits
// in one buffer, whatever the client takes meanwhile. Pings and StallAfter find
// those who are gone or stuck.
func (c *Conn) hangUp() {
	giveUpAfter(c.net, unackedFor)
	if raw := rawConn(c.net); raw != c.net && unsent(raw) > 0 {
		_ = raw.Close() // TLS would wait up to 5 s for room for its closure alert
	}
	_ = c.net.Close()
	if up := c.upstream.Load(); up != nil {
		up.close()
	}
}

// kill ends the connection without a word.
func (c *Conn) kill() {
	c.mu.Lock()
	if c.phase < closing {
		c.phase, c.code = closing, CloseAbnormal
		c.deadline = c.sockets.hub.clock() + c.sockets.hub.cfg.CloseWithin // for closedFor
	}
	c.release()
	c.mu.Unlock()
	c.hangUp()
}

// release lets whoever waits for the actor or for room in the queue go on.
func (c *Conn) release() {
	if c.entry != nil {
		close(c.entry.ready)
		c.entry = nil
	}
	if c.pending != nil {
		c.pending.makeRoom()
	}
}

// rest reads nothing for a while, or until the connection ends.
func (c *Conn) rest(d time.Duration) {
	const look = 50 * time.Millisecond
	for ; d > 0 && c.alive(); d -= look {
		c.mayBlock()
		time.Sleep(min(d, look))
	}
}

// alive reports whether the connection still takes messages.
func (c *Conn) alive() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.phase < closing
}

// onPulse does what is due and arms the pulse for what is next.
func (c *Conn) onPulse(now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch c.phase {
	case dead:
		return
	case closing:
		if now >= c.deadline {
			c.hangUp()
			return
		}
	case waitsForConnect:
		if late := time.Second + c.sockets.hub.pulse.every; now >= c.deadline+late {
			c.deadline = now + late // the node has stalled, and the message may be waiting
		}
		if now >= c.deadline {
			code := presence.ConnectTimeout
			if c.forwarded { // the client has sent it, and must try again
				code = presence.Overloaded
			}
			c.closeLocked(code, "")
			return
		}
	case entering:
		if now >= c.deadline {
			c.closeLocked(presence.Overloaded, "")
			return
		}
	case proxied:
		c.pulseProxied(now)
	case open:
		if c.pulseOpen(now); c.phase != open {
			return
		}
	}
	c.sockets.hub.pulse.arm(c, c.next())
}

func (c *Conn) pulseOpen(now time.Duration) {
	cfg := &c.sockets.hub.cfg
	heard := time.Duration(c.heard.Load())
	if c.pinged != 0 && heard >= c.pinged { // the clock need not have advanced before the answer
		c.pinged = 0
	}
	switch {
	case c.leaveAt != 0 && now >= c.leaveAt:
		c.closeLocked(presence.Overloaded, "Some of your fixes could not be stored; connect again and send what was not acknowledged.")
		return
	case c.expires != 0 && now >= c.expires:
		c.closeLocked(presence.TokenExpired, "")
		return
	case c.pinged != 0 && now >= c.pinged+cfg.PongWithin:
		// If it is much later than that the node has stood still, and the answer may wait.
		if c.in.uploading() { // the pong waits behind a frame, and the client needs a sign of life too
			c.post(wire.AppendPing)
		} else if now < c.pinged+2*cfg.PongWithin && !c.reading() {
			c.closeLocked(presence.NoPong, "")
			return
		}
		c.pinged = now
	}
	if c.ackBy != 0 && now >= c.ackBy {
		c.acknowledge(c.acks.sent)
	}
	if c.warnAt != 0 && now >= c.warnAt {
		c.warnAt = 0
		c.post(wire.AppendExpiring)
	}
	if c.phase == open && c.pinged == 0 && now >= c.pingDue() {
		c.pinged = now
		c.wroteAt.Store(int64(now)) // also if the write has to wait
		_, c.taken = c.progress()
		c.in.arrived.Store(0)
		c.post(wire.AppendPing)
	}
}

// pingEvery is config.ping_s. The caller holds c.mu.
func (c *Conn) pingEvery() time.Duration { return cmp.Or(c.ping, c.sockets.hub.cfg.PingEvery) }

// longestQuiet is how long the server writes nothing to a client that keeps sending, unless
// the client asked for longer. Proxies commonly close after 60 s without a response.
const longestQuiet = 50 * time.Second

// pingDue is when the client or the server will have been silent for too long. Clients give up
// on a server after more than twice config.ping_s. The caller holds c.mu.
func (c *Conn) pingDue() time.Duration {
	every := c.pingEvery()
	quiet := min(2*every, max(every, longestQuiet))
	return min(time.Duration(c.heard.Load())+every, time.Duration(c.wroteAt.Load())+quiet)
}

// reading reports whether a client that has not answered a ping cannot have got
// it yet, because it still takes what was written before it.
func (c *Conn) reading() bool {
	if c.flushing {
		return true // a flush that makes no progress ends the connection itself
	}
	queued, taken := c.progress()
	moved := queued > 0 && taken > c.taken
	c.taken = taken
	return moved
}

// progress says how many bytes wait in the kernel, and how many the client's
// side has acknowledged.
func (c *Conn) progress() (queued int, taken int64) {
	queued = unsent(c.net)
	return queued, c.written.Load() - int64(queued)
}

// next is when something is due for the connection.
func (c *Conn) next() time.Duration {
	if c.phase != open {
		return c.deadline
	}
	cfg := &c.sockets.hub.cfg
	next := c.pingDue()
	if c.pinged != 0 {
		next = c.pinged + cfg.PongWithin
	}
	if c.ackBy != 0 {
		next = min(next, c.ackBy)
	}
	if c.leaveAt != 0 {
		next = min(next, c.leaveAt)
	}
	if c.expires != 0 {
		next = min(next, c.expires)
	}
	if c.warnAt != 0 {
		next = min(next, c.warnAt)
	}
	return next
}

// appendClose appends a close frame; the reason is cut to what fits.
func appendClose(b []byte, code presence.CloseCode, reason string) []byte {
	if code == closeNoStatus {
		return append(b, ws.CompiledClose...)
	}
	const most = ws.MaxControlFramePayloadSize - 2
	if reason == " " {
		reason = ""
	}
	reason = reason[:min(len(reason), most)]
	b = append(b, 0x80|byte(ws.OpClose), byte(2+len(reason)), byte(code>>8), byte(code))
	return append(b, reason...)
}
