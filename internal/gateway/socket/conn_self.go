package socket

import (
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

// LiveConns is an optional extension of Live, for settings that end with a connection.
type LiveConns interface {
	// SetConnRadius is Live.SetRadius until conn is detached.
	SetConnRadius(user presence.UserID, conn presence.ConnID, radius float32)
	// WatchSelf has the user's own position pushed to conn, which is attached.
	WatchSelf(user presence.UserID, conn presence.ConnID)
}

// LiveLead is an optional extension of Live.
type LiveLead interface {
	// TakeLead makes a device the one whose position counts.
	TakeLead(user presence.UserID, device presence.DeviceID)
}

func (c *Conn) takeLead(f *wire.Frame) {
	if live, ok := c.sockets.ports.Live.(LiveLead); ok {
		live.TakeLead(c.user, c.device)
	}
	c.ok(f)
}

// attachLive adds the connection to its user's actor.
func (c *Conn) attachLive(connect *wire.Frame, radius float32) {
	holding, ok := c.sockets.ports.Live.(HoldingLive)
	asksForFix := ok && holding.AskForFix(c.user, c.id, c.device)
	c.mu.Lock()
	if c.entry != nil {
		c.entry.asksForFix = asksForFix
	}
	c.ackDelay, c.ping = connect.AckDelay, c.sockets.hub.cfg.grantPing(connect.Ping)
	if connect.Background {
		c.viewing = background | awaitsFriends
	}
	c.mu.Unlock()
	c.sockets.ports.Live.Attach(c.user, c.id, c.device, radius)
	if live, ok := c.sockets.ports.Live.(LiveConns); ok && connect.Self {
		live.WatchSelf(c.user, c.id)
	}
	if live, ok := c.sockets.ports.Live.(LiveRooms); ok && connect.AbsentEvents {
		live.WatchAbsent(c.user, c.id)
	}
}

func (c *Conn) setRadius(radius float32) {
	if live, ok := c.sockets.ports.Live.(LiveConns); ok {
		live.SetConnRadius(c.user, c.id, radius)
		return
	}
	c.sockets.ports.Live.SetRadius(c.user, radius)
}

// takeSelf moves the newest own position to f. The caller holds c.mu.
func (c *Conn) takeSelf(f *batch, p *pending) {
	if p.self == nil {
		return
	}
	f.buf = appendText(f.buf, func(b []byte) []byte { return wire.AppendSelf(b, p.self) })
	p.self = nil
	c.framesOut++
	c.noteSent("self", noNote)
}
