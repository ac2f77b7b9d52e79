package httpapi

import (
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/wire"
)

// smallBody is the limit, in bytes, of the bodies of places, SOS, alerts and push subscriptions.
const smallBody = 8 << 10

// userOperation describes a user's call to an optional port. Unless served, the call answers 503
// with the sentence absent.
func (p *publicAPI) userOperation(id, method, path, summary string, served bool, absent string) huma.Operation {
	op := huma.Operation{
		OperationID: id, Method: method, Path: path, Summary: summary,
		Tags: []string{"user"}, Security: needsUser, Middlewares: huma.Middlewares{p.asUser},
	}
	if !served {
		op.Middlewares = append(op.Middlewares, func(ctx huma.Context, _ func(huma.Context)) { p.refuse(ctx, edge.Unavailable(absent)) })
	}
	if method == http.MethodPut || method == http.MethodPost {
		op.Middlewares = append(op.Middlewares, jsonBody)
		op.MaxBodyBytes, op.BodyReadTimeout = bodyLimit(smallBody), bodyWithin
	}
	return op
}

// noContent ends a call without a response body. notFound is the sentence for ports.ErrNotFound.
func (p *publicAPI) noContent(err error, notFound string) (*struct{}, error) {
	switch {
	case errors.Is(err, ports.ErrNotFound):
		return nil, edge.NewProblem(http.StatusNotFound, wire.NotFound, "%s", notFound)
	case err != nil:
		return nil, p.fail(err)
	}
	return nil, nil
}
