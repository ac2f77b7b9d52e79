package httpapi

import (
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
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
		op = withBody(op, smallBody)
	}
	return op
}

// userOperations returns userOperation for several calls to one port, each with a description.
func (p *publicAPI) userOperations(served bool, absent string) func(id, method, path, summary, description string) huma.Operation {
	return func(id, method, path, summary, description string) huma.Operation {
		op := p.userOperation(id, method, path, summary, served, absent)
		op.Description = description
		return op
	}
}

// withBody gives op a JSON body of at most limit bytes.
func withBody(op huma.Operation, limit int64) huma.Operation {
	op.Middlewares = append(op.Middlewares, jsonBody)
	op.MaxBodyBytes, op.BodyReadTimeout = limit, bodyWithin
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

// putOutput is the response to a PUT that creates or updates a T.
type putOutput[T any] struct {
	Status int
	Body   T
}

func putResult[T any](body T, created bool) *putOutput[T] {
	if created {
		return &putOutput[T]{http.StatusCreated, body}
	}
	return &putOutput[T]{http.StatusOK, body}
}

// putResponses documents a putOutput.
func putResponses[T any](p *publicAPI, existed, created string) map[string]*huma.Response {
	body := schemaFor[T](p.api)
	return map[string]*huma.Response{
		"200":     answer(existed, "application/json", body),
		"201":     answer(created, "application/json", body),
		"default": p.errorsOf(),
	}
}
