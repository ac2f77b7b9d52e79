package httpapi

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/kith-nearby/kith/internal/gateway/edge"
)

// requestBody is the Body of each request that may have one. huma copies a request whenever its
// context changes, so an assignment to Body can be lost. All copies share this value instead.
type requestBody struct {
	io.Closer
	source io.Reader
	peeked bytes.Buffer    // taken from source, and not yet returned by Read
	err    error           // of peekBody; net/http reports a truncated body only once, and then EOF
	begun  bool            // Read has returned data
	call   context.Context // see serveUntilLockout; nil until the caller is admitted
}

// wrapBody is the first middleware of every call.
func wrapBody(ctx huma.Context, next func(huma.Context)) {
	if r, _ := humago.Unwrap(ctx); r.ContentLength != 0 {
		r.Body = &requestBody{Closer: r.Body, source: r.Body}
	}
	next(ctx)
}

// Read fails once the credential of the call has ended. This covers reports of fixes, whose
// credential the store does not check.
func (b *requestBody) Read(p []byte) (n int, err error) {
	switch {
	case b.peeked.Len() > 0:
		n, err = b.peeked.Read(p)
	case b.err != nil:
		err = b.err
	default:
		n, err = b.source.Read(p)
	}
	b.begun = b.begun || n > 0
	if b.call != nil {
		if problem, ended := errors.AsType[*edge.Problem](context.Cause(b.call)); ended {
			return 0, problem
		}
	}
	return n, err
}

// peekBody returns up to limit bytes of r's body, and leaves them to be read. A call may peek once.
func peekBody(r *http.Request, limit int64) ([]byte, error) {
	b, ok := r.Body.(*requestBody)
	if !ok {
		return nil, nil
	}
	_, b.err = b.peeked.ReadFrom(io.LimitReader(b.source, limit))
	return b.peeked.Bytes(), b.err
}

var errBodyTaken = errors.New("a middleware has read or replaced the request's body")

// requireWholeBody adds a last middleware to each operation that takes a body. Without it, huma
// would treat a body that is gone as absent, and an SOS without a body starts instead of ending.
func (p *publicAPI) requireWholeBody(_ *huma.OpenAPI, op *huma.Operation) {
	if op.RequestBody == nil {
		return
	}
	op.Middlewares = append(slices.Clip(op.Middlewares), func(ctx huma.Context, next func(huma.Context)) {
		r, _ := humago.Unwrap(ctx)
		b, shared := r.Body.(*requestBody)
		whole := shared && !b.begun
		if r.ContentLength != 0 && !whole {
			p.refuse(ctx, p.fail(errBodyTaken))
			return
		}
		next(ctx)
	})
}
