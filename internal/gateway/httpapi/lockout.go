package httpapi

import (
	"context"
	"crypto/sha256"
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
func (p *publicAPI) serveUntilLockout(ctx huma.Context, next func(huma.Context), token, challenge string) {
	c, lockouts := callerOf(ctx.Context()), p.ports.Hub.Lockouts()
	call, cancel := context.WithCancelCause(ctx.Context())
	defer cancel(nil)
	pass, err := lockouts.Admit(c.id, c.access, func(why error) { cancel(c.interrupted(why, challenge)) })
	if err != nil {
		p.refuse(ctx, c.interrupted(err, challenge))
		return
	}
	defer lockouts.Release(pass)
	var key *[32]byte
	if c.key != nil {
		key = new(sha256.Sum256([]byte(token)))
	}
	r, w := humago.Unwrap(ctx)
	if body, ok := r.Body.(*requestBody); ok {
		body.call = call
	}
	r = r.WithContext(pass.Context(call, key))
	next(humago.NewContext(ctx.Operation(), r, &guardedResponse{ResponseWriter: w, call: call}))
}

// interrupted is noAccess for a call that was authenticated. An app key remains valid after a
// disconnect, and the app would discard its report after a 401.
func (c *caller) interrupted(why error, challenge string) *edge.Problem {
	if c.isApp() && errors.Is(why, edge.ErrUnauthorized) && !errors.Is(why, edge.ErrRevoked) {
		return edge.Unavailable("the operator disconnected this user; repeat the request")
	}
	return noAccess(why, challenge)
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
