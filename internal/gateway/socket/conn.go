package socket

import (
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gobwas/ws"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// Close codes of clients, and of connections that end without one.
const (
	closeGoingAway model.CloseCode = 1001
	closeNoStatus  model.CloseCode = 1005
	CloseAbnormal  model.CloseCode = 1006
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

// Conn is one client connection. Its fields are grouped by the goroutine or lock that owns them.
// A polled connection has no reading goroutine while it is idle, and may have a different one afterwards.
// It has a writing goroutine only while something waits to be written. Many are idle at once: keep it small.
type Conn struct {
	// These never change.
	sockets   *Sockets
	net       stream
	raw       controller   // nil unless net is plain TCP
	polled    polledStream // nil unless a poller watches net
	id        model.ConnID
	since     uint32 // clock of the start, in seconds
	forwarded bool   // another node proxies the client

	identity
	in input

	// Any goroutine may use these.
	traffic  traffic
	upstream atomic.Pointer[upstream] // nil unless this node proxies the client
	trace    atomic.Pointer[trace]    // nil unless somebody looks at the user

	spoke     spoke // guarded by pulse.mu
	nextFlush *Conn // guarded by writerPool.mu

	mu sync.Mutex // guards what follows
	standing
	out output
	due deadlines
}

// identity says whose connection it is. The reading goroutine sets it during the login. Other
// goroutines may read it after Live.Attach.
type identity struct {
	user   presence.UserID
	public presence.PublicID
	device model.DeviceID
}

// traffic counts what passes through a connection, and when it last did.
type traffic struct {
	framesIn atomic.Uint32
	heard    atomic.Int64 // clock of the last frame of the client
	wroteAt  atomic.Int64 // clock of the last write
	written  atomic.Int64 // bytes
}

// standing is how far a connection has come, and what its client may do. Conn.mu guards it.
type standing struct {
	code   model.CloseCode // why it ends; 0 = does not
	phase  phase
	said   bool // our close frame is written
	told   bool // the client's close frame has come
	left   bool // the client closed it first
	barred bool // some reason to close it has ended the client's rights

	entry  *entrance    // while entering
	pools  *model.Pools // of the token; nil = none
	viewer *linkViewer  // nil unless it watches a follow link; the reading goroutine sets it, and may read it without the lock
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
		c.close(model.Internal, "")
		c.in.discard(c.net) // until the close frame is written and answered, or its time is over
	}
	c.mu.Lock()
	c.phase = dead
	code, cutOff := c.code, !c.left && !c.barred
	if code == 0 {
		code = CloseAbnormal
	}
	hub.metrics.waitingAcks.Sub(float64(c.out.acks.waiting()))
	c.endDelay()
	c.release()
	c.out.drop()
	c.mu.Unlock()
	c.hangUp()
	if t := c.trace.Swap(nil); t != nil {
		t.note(c, false, "closed", strconv.Itoa(int(code)))
		t.leave(c)
	}
	c.in.free()
	c.unwatchKey()
	c.unwatchAllowed()
	hub.lockouts.Release(c.in.pass)
	hub.pulse.disarm(c)
	hub.conns.take(c.id)
	c.count(-1)
	if !c.forwarded { // the entry node counts it
		hub.metrics.Closed(code)
	}
	if hub.crowd.count(hub.open.Add(-1)); cutOff && code == model.Overloaded {
		hub.crowd.note(0)
	}
	if c.in.attached() {
		c.in.most.LetGo()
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
func (c *Conn) close(code model.CloseCode, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeLocked(code, reason)
}

func (c *Conn) closeLocked(code model.CloseCode, reason string) {
	if c.barred = c.barred || bars(code); c.phase >= closing {
		return
	}
	if reason == "" {
		info, _ := wire.CloseInfo(code)
		reason = info.Sentence
	}
	c.phase, c.code = closing, code
	c.endDelay()
	p := c.out.waiting()
	p.view.reset()
	p.news, p.unmet, p.rooms, p.strangers, p.far = news{}, nil, roomNews{}, nil, nil
	p.final = appendClose(p.final[:0], code, reason)
	c.release()
	c.wake()
	hub := c.sockets.hub
	c.due.phaseEnd = hub.clock() + hub.cfg.CloseWithin
	hub.pulse.arm(c, c.due.phaseEnd)
}

// answerClose deals with the client's close frame: the code goes back, unless
// ours is on its way already. When both are through the connection ends.
func (c *Conn) answerClose(code model.CloseCode) {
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
		c.due.phaseEnd = c.sockets.hub.clock() + c.sockets.hub.cfg.CloseWithin // for closedFor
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
	if c.out.pending != nil {
		c.out.pending.makeRoom()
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

// appendClose appends a close frame; the reason is cut to what fits.
func appendClose(b []byte, code model.CloseCode, reason string) []byte {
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
