package socket

import (
	"github.com/kith-nearby/kith/internal/wire"
)

func (c *Conn) takeLead(f *wire.Frame) {
	c.sockets.ports.Live.TakeLead(c.user, c.device)
	c.ok(f)
}

// attachLive adds the connection to its user's actor.
func (c *Conn) attachLive(connect *wire.Frame, radius float32) {
	live := c.sockets.ports.Live
	asksForFix := live.AskForFix(c.user, c.id, c.device)
	c.mu.Lock()
	if c.entry != nil {
		c.entry.asksForFix = asksForFix
	}
	c.out.ackDelay, c.due.ping = connect.AckDelay, c.sockets.hub.cfg.grantPing(connect.Ping)
	c.out.shortEvents = connect.ShortEvents
	if connect.Background {
		c.out.viewing = background | awaitsFriends
	}
	c.mu.Unlock()
	live.Attach(c.user, c.id, c.device, radius)
	if connect.Self {
		live.WatchSelf(c.user, c.id)
	}
	if connect.AbsentEvents {
		live.WatchAbsent(c.user, c.id)
	}
}

// takeSelf moves the newest own position to f. The caller holds c.mu.
func (c *Conn) takeSelf(f *batch, p *pending) {
	if p.self == nil {
		return
	}
	f.buf = appendText(f.buf, func(b []byte) []byte { return wire.AppendSelf(b, p.self) })
	p.self = nil
	c.out.framesOut++
	c.noteSent("self", noNote)
}
