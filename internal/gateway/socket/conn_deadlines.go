package socket

import (
	"cmp"
	"time"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

// deadlines are the times, by the hub's clock, at which the pulse must look at a connection.
// Conn.mu guards them. Code that sets one must arm the pulse.
type deadlines struct {
	phaseEnd time.Duration // of any phase but open

	// While it is open; 0 = never.
	ackBy   time.Duration // the ack that waits is due
	warnAt  time.Duration // `expiring` is sent
	expires time.Duration // the token ends
	leaveAt time.Duration // it is sent away as overloaded

	ping   time.Duration // the silence before a ping that was granted; 0 = the client did not ask
	pinged time.Duration // of the ping that waits for an answer; 0 = none does
	taken  int64         // bytes that the client's side had taken then
}

// firstBy returns the first deadline of an open connection, or latest if that is earlier.
func (d *deadlines) firstBy(latest time.Duration) time.Duration {
	for _, at := range [...]time.Duration{d.ackBy, d.warnAt, d.expires, d.leaveAt} {
		if at != 0 {
			latest = min(latest, at)
		}
	}
	return latest
}

// onPulse does what is due and arms the pulse for what is next.
func (c *Conn) onPulse(now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch c.phase {
	case dead:
		return
	case closing:
		if now >= c.due.phaseEnd {
			c.hangUp()
			return
		}
	case waitsForConnect:
		if late := time.Second + c.sockets.hub.pulse.every; now >= c.due.phaseEnd+late {
			c.due.phaseEnd = now + late // the node has stalled, and the message may be waiting
		}
		if now >= c.due.phaseEnd {
			code := model.ConnectTimeout
			if c.forwarded { // the client has sent it, and must try again
				code = model.Overloaded
			}
			c.closeLocked(code, "")
			return
		}
	case entering:
		if now >= c.due.phaseEnd {
			c.closeLocked(model.Overloaded, "")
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
	heard := time.Duration(c.traffic.heard.Load())
	if c.due.pinged != 0 && heard >= c.due.pinged { // the clock need not have advanced before the answer
		c.due.pinged = 0
	}
	switch {
	case c.due.leaveAt != 0 && now >= c.due.leaveAt:
		c.closeLocked(model.Overloaded, "Some of your fixes could not be stored; connect again and send what was not acknowledged.")
		return
	case c.due.expires != 0 && now >= c.due.expires:
		c.closeLocked(model.TokenExpired, "")
		return
	case c.due.pinged != 0 && now >= c.due.pinged+cfg.PongWithin:
		// If it is much later than that the node has stood still, and the answer may wait.
		if c.in.uploading() { // the pong waits behind a frame, and the client needs a sign of life too
			c.post(wire.AppendPing)
		} else if now < c.due.pinged+2*cfg.PongWithin && !c.reading() {
			c.closeLocked(model.NoPong, "")
			return
		}
		c.due.pinged = now
	}
	if c.due.ackBy != 0 && now >= c.due.ackBy {
		c.acknowledge(c.out.acks.sent)
	}
	if c.due.warnAt != 0 && now >= c.due.warnAt {
		c.due.warnAt = 0
		c.post(wire.AppendExpiring)
	}
	if c.phase == open && c.due.pinged == 0 && now >= c.pingDue() {
		c.due.pinged = now
		c.traffic.wroteAt.Store(int64(now)) // also if the write has to wait
		_, c.due.taken = c.progress()
		c.in.arrived.Store(0)
		c.post(wire.AppendPing)
	}
}

// pingEvery is config.ping_s. The caller holds c.mu.
func (c *Conn) pingEvery() time.Duration { return cmp.Or(c.due.ping, c.sockets.hub.cfg.PingEvery) }

// longestQuiet is how long the server writes nothing to a client that keeps sending, unless
// the client asked for longer. Proxies commonly close after 60 s without a response.
const longestQuiet = 50 * time.Second

// pingDue is when the client or the server will have been silent for too long. Clients give up
// on a server after more than twice config.ping_s. The caller holds c.mu.
func (c *Conn) pingDue() time.Duration {
	every := c.pingEvery()
	quiet := min(2*every, max(every, longestQuiet))
	return min(time.Duration(c.traffic.heard.Load())+every, time.Duration(c.traffic.wroteAt.Load())+quiet)
}

// reading reports whether a client that has not answered a ping cannot have got
// it yet, because it still takes what was written before it.
func (c *Conn) reading() bool {
	if c.out.flushing {
		return true // a flush that makes no progress ends the connection itself
	}
	queued, taken := c.progress()
	moved := queued > 0 && taken > c.due.taken
	c.due.taken = taken
	return moved
}

// progress says how many bytes wait in the kernel, and how many the client's
// side has acknowledged.
func (c *Conn) progress() (queued int, taken int64) {
	queued = unsent(c.net)
	return queued, c.traffic.written.Load() - int64(queued)
}

// next is when something is due for the connection.
func (c *Conn) next() time.Duration {
	if c.phase != open {
		return c.due.phaseEnd
	}
	ping := c.pingDue()
	if c.due.pinged != 0 {
		ping = c.due.pinged + c.sockets.hub.cfg.PongWithin
	}
	return c.due.firstBy(ping)
}
