package socket

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/wire"
)

// abandonAfter is how long a command may still take effect although its connection has ended,
// as when a client hides and quits at once.
const abandonAfter = time.Second

const pausedReason = "The server was paused; connect again."

// Fence returns SocketConfig.Fence.
func (h *Hub) Fence() *fence.Fence { return h.cfg.Fence }

// CloseAfterPause has all clients reconnect. Nothing that they have sent is handled any more.
func (h *Hub) CloseAfterPause() {
	h.conns.each(func(c *Conn) { c.close(presence.Moved, pausedReason) })
}

// command returns the context for a message that changes stored state.
func (c *Conn) command() (context.Context, context.CancelFunc) {
	hub, read := c.sockets.hub, time.Now()
	ctx := hub.cfg.Fence.Command(hub.ctx, func() bool { return time.Since(read) > abandonAfter && !c.alive() })
	return context.WithTimeout(ctx, hub.cfg.CallWithin)
}

// refuseStale refuses f if it is a command that may have waited through a pause.
func (c *Conn) refuseStale(f *wire.Frame) (refused bool) {
	switch f.Type {
	case wire.Connect, wire.Friend, wire.Share, wire.Room, wire.SOS, wire.Strangers:
		refused = !c.sockets.hub.cfg.Fence.Trusted()
	}
	switch {
	case refused && c.attached:
		c.fail(f, wire.NewError(wire.Unavailable, "", "The server was paused, so this was not carried out; send it again."))
	case refused:
		c.reject(f, wire.NewError(wire.Unavailable, "", pausedReason), presence.Overloaded)
	}
	return refused
}
