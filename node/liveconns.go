package node

import (
	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/presence"
)

var _ socket.LiveConns = live{}

// SetConnRadius implements socket.LiveConns.
func (l live) SetConnRadius(user presence.UserID, conn presence.ConnID, radius float32) {
	to := actors.User(user)
	l.admit(to)
	l.host.Send(to, &actors.SetRadius{Radius: radius, Conn: conn})
}

// WatchSelf implements socket.LiveConns.
func (l live) WatchSelf(user presence.UserID, conn presence.ConnID) {
	l.host.Send(actors.User(user), &actors.WatchSelf{Conn: conn})
}
