package httpapi

import (
	"context"
	"errors"
	"net/http"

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

// serveUntilLockout serves a user's call, and cancels it if its credential ends meanwhile.
func (p *publicAPI) serveUntilLockout(ctx huma.Context, next func(huma.Context), challenge string) {
	c, lockouts := callerOf(ctx.Context()), p.ports.Hub.Lockouts()
	call, cancel := context.WithCancelCause(ctx.Context())
	defer cancel(nil)
	pass, err := lockouts.Admit(c.id, c.claims.Hash, c.access, func(why error) { cancel(noAccess(why, challenge)) })
	if err != nil {
		p.refuse(ctx, noAccess(err, challenge))
		return
	}
	defer lockouts.Release(pass)
	r, w := humago.Unwrap(ctx)
	if body, ok := r.Body.(*requestBody); ok {
		body.call = call
	}
	r = r.WithContext(pass.Context(call, c.key != nil))
	next(humago.NewContext(ctx.Operation(), r, &guardedResponse{ResponseWriter: w, call: call}))
}

// guardedResponse replaces any error of a call whose credential has ended with the reason for that.
type guardedResponse struct {
	http.ResponseWriter
	call     context.Context
	replaced bool
}

func (g *guardedResponse) Unwrap() http.ResponseWriter { return g.ResponseWriter }

func (g *guardedResponse) WriteHeader(status int) {
	problem, ended := errors.AsType[*edge.Problem](context.Cause(g.call))
	if g.replaced = ended && status >= http.StatusBadRequest; !g.replaced {
		g.ResponseWriter.WriteHeader(status)
		return
	}
	g.Header().Del("Retry-After")
	problem.Write(g.ResponseWriter)
}

func (g *guardedResponse) Write(b []byte) (int, error) {
	if g.replaced {
		return len(b), nil
	}
	return g.ResponseWriter.Write(b)
}
