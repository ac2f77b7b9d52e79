package httpapi

import (
	"context"
	"errors"
	"io"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

// noAccess is the response to an error of edge.Claims.Allowed or edge.Lockouts.
func noAccess(err error, challenge string) *edge.Problem {
	if errors.Is(err, edge.ErrUnauthorized) {
		return unauthorized(challenge, err.Error())
	}
	return edge.PortProblem(err)
}

// serveUntilLockout serves a user's call, and cancels it if the user is locked out meanwhile.
func (p *publicAPI) serveUntilLockout(ctx huma.Context, next func(huma.Context), challenge string) {
	c, lockouts := callerOf(ctx.Context()), p.ports.Hub.Lockouts()
	call, cancel := context.WithCancelCause(ctx.Context())
	defer cancel(nil)
	pass, err := lockouts.Admit(c.id, c.access, func(why error) { cancel(noAccess(why, challenge)) })
	if err != nil {
		p.refuse(ctx, noAccess(err, challenge))
		return
	}
	defer lockouts.Release(pass)
	if r, _ := humago.Unwrap(ctx); r.ContentLength != 0 {
		body := r.Body
		r.Body = guardedBody{body, call}
		defer func() { r.Body = body }() // net/http inspects its own type after the call
	}
	next(huma.WithContext(ctx, call))
}

// guardedBody fails once its call has been cancelled by a lockout. Otherwise a client could
// send the header before the lockout and the body after it.
type guardedBody struct {
	io.ReadCloser
	call context.Context
}

func (b guardedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if problem, ok := errors.AsType[*edge.Problem](context.Cause(b.call)); ok {
		return 0, problem
	}
	return n, err
}

// addUnlessLockedOut reads the user again after creating their key. A disconnect may have
// committed without having reached this node, and the key would outlive it.
func (p *publicAPI) addUnlessLockedOut(ctx context.Context, in *addDeviceInput) (*deviceKeyOutput, error) {
	added, err := p.addDevice(ctx, in)
	if err != nil {
		return nil, err
	}
	c := callerOf(ctx)
	_, self, err := p.ports.Accounts.Login(ctx, c.public)
	if err == nil && self.Access.Lockouts == c.access.Lockouts {
		return added, nil
	}
	_ = p.ports.Keys.Revoke(ctx, c.public, added.Body.Device) // if this fails, nobody knows the key
	if err != nil {
		return nil, p.fail(err)
	}
	return nil, unauthorized(invalidToken, "the operator signed this user out")
}
