package socket

import (
	"context"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
)

// takeFriend does something about a user, or about a stranger.
func (c *Conn) takeFriend(f *wire.Frame) {
	p := &c.sockets.ports
	if c.in.most.Friends.Take(c.sockets.hub.clock(), edge.Befriending, 1) > 0 {
		c.fail(f, tooOften(f))
		return
	}
	if f.User != "" {
		c.call(f, func(ctx context.Context) error {
			return p.Accounts.Friend(ctx, c.user, ports.FriendOp(f.Op), f.User)
		})
		return
	}
	if p.Strangers == nil {
		c.fail(f, edge.PortError(ports.ErrNoStrangers))
		return
	}
	c.call(f, func(ctx context.Context) error {
		return p.Strangers.CallStranger(ctx, c.user, edge.StrangerCall(f))
	})
}
