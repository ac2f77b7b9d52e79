package socket

import (
	"context"
	"errors"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/wire"
)

type browserKey struct {
	unwatch func()
}

// authenticate checks the token of a connect message. A connection that uses a browser key
// is closed when the key is revoked, by both its entry node and its home.
func (c *Conn) authenticate(token string) (edge.Claims, error) {
	hub, keys := c.sockets.hub, c.sockets.ports.Keys
	if keys == nil || !model.IsDeviceKey(token) {
		return c.sockets.auth.User(token, c.now())
	}
	c.unwatchKey()
	c.in.key = &browserKey{keys.Watch(token, func() { c.lockOut(edge.ErrRevoked) })}
	ctx, cancel := context.WithTimeout(hub.ctx, hub.cfg.CallWithin)
	defer cancel()
	claims, key, err := edge.CheckKey(ctx, keys, token)
	if err == nil && !key.Browser {
		return edge.Claims{}, errors.New("an app key works only over HTTP; connect with a user token or a browser key")
	}
	return claims, err
}

// admit checks the user's access, and has the connection closed when the user is locked out.
// Both the entry node and the home of a proxied connection do so.
func (c *Conn) admit(f *wire.Frame, claims edge.Claims, access model.Access) bool {
	err := claims.Allowed(access)
	if err == nil {
		c.in.pass, err = c.sockets.hub.lockouts.Admit(c.user, claims.Hash, access, c.lockOut)
	}
	if err != nil {
		_ = edge.RefusalsOf(c.sockets.auth).Note(claims.User, c.now(), err)
		c.reject(f, edge.AccessError(err), model.Unauthorized)
	}
	return err == nil
}

// renewPass checks a new token against the user's access. A connection with a browser key stays bound to that key.
func (c *Conn) renewPass(claims edge.Claims) error {
	if c.in.key != nil {
		return claims.Allowed(c.in.pass.Access())
	}
	return c.in.pass.Renew(claims)
}

// withCredential returns the parent context for the changes that the client asks for.
func (c *Conn) withCredential() context.Context {
	if c.in.pass == nil {
		return c.sockets.hub.ctx
	}
	return c.in.pass.Context(c.sockets.hub.ctx, c.in.key != nil)
}

func (c *Conn) lockOut(why error) { c.close(model.Unauthorized, edge.AccessError(why).Message) }

// signedOut reports whether the connection is closing because its credential has become invalid.
func (c *Conn) signedOut() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.code == model.Unauthorized
}

func (c *Conn) unwatchKey() {
	if c.in.key != nil {
		c.in.key.unwatch()
	}
}
