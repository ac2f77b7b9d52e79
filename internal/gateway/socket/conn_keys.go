package socket

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/presence"
)

// authenticate checks the token of a connect message. A connection that uses a browser key
// is closed when the key is revoked, by both its entry node and its home.
func (c *Conn) authenticate(token string) (edge.Claims, error) {
	hub, keys := c.sockets.hub, c.sockets.ports.Keys
	if keys == nil || !presence.IsDeviceKey(token) {
		return c.sockets.auth.User(token, c.now())
	}
	c.unwatchKey()
	c.stopKeyWatch = keys.Watch(token, func() { c.close(presence.Unauthorized, "This browser was signed out; ask for a new invite.") })
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	claims, key, err := edge.CheckKey(ctx, keys, token)
	if err == nil && !key.Browser {
		return edge.Claims{}, errors.New("an app key works only over HTTP; connect with a user token or a browser key")
	}
	return claims, err
}

func (c *Conn) unwatchKey() {
	if c.stopKeyWatch != nil {
		c.stopKeyWatch()
	}
}
