package socket

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

// abandonAfter is how long a command may still take effect although its connection has ended,
// as when a client sends it and quits at once. Protective choices have no such limit.
const abandonAfter = time.Second

const pausedReason = "The server was paused; connect again."

// Fence returns SocketConfig.Fence.
func (h *Hub) Fence() *fence.Fence { return h.cfg.Fence }

// CloseAfterPause has all clients reconnect. Of what they have sent, only protective choices are handled.
func (h *Hub) CloseAfterPause() {
	h.conns.each(func(c *Conn) { c.close(model.Moved, pausedReason) })
}

// age may be up to a second too high. No socket is opened in the first second after a pause, so
// that does not make a later one seem older than the pause.
func (c *Conn) age() time.Duration { return c.sockets.hub.clock() - time.Duration(c.since)*time.Second }

func (c *Conn) trusted() bool { return c.sockets.hub.cfg.Fence.Trusted(c.age()) }

// command returns the context for a message that changes stored state.
func (c *Conn) command() (context.Context, context.CancelFunc) {
	hub, read := c.sockets.hub, time.Now()
	age, closed := c.closedFor()
	ctx := hub.cfg.Fence.Command(c.withCredential(), c.age(), func() bool { return closed || time.Since(read) > abandonAfter && !c.alive() })
	if closed { // the client may have chosen again on its next connection
		ctx = fence.Backdate(ctx, age, 0)
	}
	return context.WithTimeout(ctx, hub.cfg.CallWithin)
}

// stall is a time, by the hub's clock, in which slow commands kept a connection from being read.
type stall struct{ began, ended time.Duration }

// choice is command for a message that may be a choice. One that may reveal more and is read just
// after a stall is dated from its start, so that it cannot undo what another device chose meanwhile.
func (c *Conn) choice(f *wire.Frame) (context.Context, context.CancelFunc) {
	ctx, cancel := c.command()
	hub := c.sockets.hub
	s := stall{began: hub.clock()}
	mayReveal := !edge.Protective(f) || f.Type == wire.Share && (f.Mode != presence.None || f.Until != 0)
	if last := c.in.stall; last != nil && s.began-last.ended < abandonAfter && mayReveal {
		ctx, s = fence.Backdate(ctx, s.began-last.began, 0), *last
	}
	read := hub.clock()
	return edge.WithChoice(ctx, f, c.now()), func() {
		cancel()
		if now := hub.clock(); now-read > abandonAfter {
			s.ended = now
		}
		if c.in.stall = nil; s.ended != 0 {
			c.in.stall = new(s)
		}
	}
}

// closedFor returns how long ago the connection stopped being alive, if it has.
func (c *Conn) closedFor() (age time.Duration, closed bool) {
	hub := c.sockets.hub
	c.mu.Lock()
	defer c.mu.Unlock()
	return hub.clock() - (c.due.phaseEnd - hub.cfg.CloseWithin), c.phase >= closing
}

// bars reports whether a close code means that the client may do nothing more.
func bars(code model.CloseCode) bool {
	return code >= model.BadRequest && code < model.Draining && code != model.Replaced
}

// messageAfterClose carries out a protective choice that is read from a closed connection. It may
// have waited behind a slow command, or through a pause. Without a Fence nothing could order it.
func (c *Conn) messageAfterClose(b []byte) {
	hub := c.sockets.hub
	c.mu.Lock()
	barred := c.barred || c.due.expires != 0 && hub.clock() >= c.due.expires
	c.mu.Unlock()
	if age, _ := c.closedFor(); barred || !c.in.attached() || age > 2*hub.cfg.CallWithin || hub.cfg.Fence == nil || hub.ctx.Err() != nil {
		return
	}
	if f := new(wire.Frame); wire.Decode(b, f) == nil && edge.Protective(f) && c.allowFrame(f) {
		c.mayBlock()
		c.take(f)
	}
}

// refuseStale refuses f if it is a command that may have waited through a pause.
func (c *Conn) refuseStale(f *wire.Frame) (refused bool) {
	switch f.Type {
	case wire.Connect, wire.Friend, wire.Share, wire.Room, wire.SOS, wire.Strangers:
		refused = !edge.Protective(f) && !c.trusted()
	}
	switch {
	case refused && c.in.attached():
		c.fail(f, wire.NewError(wire.Unavailable, "", "The server was paused, so this was not carried out; send it again."))
	case refused:
		c.reject(f, wire.NewError(wire.Unavailable, "", pausedReason), model.Overloaded)
	}
	return refused
}
