package edge

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/wire"
)

const ProblemType = "application/problem+json"

// Problem is every error of the HTTP API: RFC 9457 with a code of docs/troubleshooting.md.
// It holds nothing of the request but the name of a field.
type Problem struct {
	Title  string `json:"title" example:"Bad Request" doc:"The HTTP status text"`
	Status int    `json:"status" example:"400" doc:"The HTTP status"`
	Code   string `json:"code" enum:"bad_json,bad_field,bad_coordinate,bad_time,unauthorized,forbidden,not_found,conflict,too_many,too_large,unavailable,internal" doc:"A machine-readable error code"`
	Detail string `json:"detail" example:"limit must be from 1 to 10000" doc:"A description of the error and its remedy"`
	Field  string `json:"field,omitempty" example:"limit" doc:"The invalid field, parameter or header, if any"`

	header http.Header
}

func NewProblem(status int, code wire.Code, format string, args ...any) *Problem {
	return &Problem{Title: http.StatusText(status), Status: status, Code: code.String(), Detail: fmt.Sprintf(format, args...)}
}

func BadField(field, format string, args ...any) *Problem {
	p := NewProblem(http.StatusBadRequest, wire.BadField, format, args...)
	p.Field = field
	return p
}

func (p *Problem) With(header, value string) *Problem {
	if p.header == nil {
		p.header = http.Header{}
	}
	p.header.Set(header, value)
	return p
}

// RetryAfter sets the header in whole seconds, rounded up and at least 1.
func (p *Problem) RetryAfter(d time.Duration) *Problem {
	return p.With("Retry-After", strconv.Itoa(max(1, int(math.Ceil(d.Seconds())))))
}

func (p *Problem) Error() string { return p.Detail }

// GetStatus makes a Problem a huma.StatusError.
func (p *Problem) GetStatus() int { return p.Status }

// GetHeaders makes a Problem a huma.HeadersError.
func (p *Problem) GetHeaders() http.Header { return p.header }

// ContentType is called by huma with the negotiated type.
func (p *Problem) ContentType(string) string { return ProblemType }

// Write sends p outside of huma.
func (p *Problem) Write(w http.ResponseWriter) {
	for k, v := range p.header {
		w.Header()[k] = v
	}
	w.Header().Set("Content-Type", ProblemType)
	w.WriteHeader(p.Status)
	_ = json.MarshalWrite(w, p) // the client is gone if this fails
}

// Statuses are the HTTP statuses of the error codes.
var Statuses = map[wire.Code]int{
	wire.BadJSON:       http.StatusBadRequest,
	wire.BadField:      http.StatusBadRequest,
	wire.BadCoordinate: http.StatusBadRequest,
	wire.BadTime:       http.StatusBadRequest,
	wire.Unauthorized:  http.StatusUnauthorized,
	wire.Forbidden:     http.StatusForbidden,
	wire.NotFound:      http.StatusNotFound,
	wire.Conflict:      http.StatusConflict,
	wire.TooMany:       http.StatusTooManyRequests,
	wire.TooLarge:      http.StatusRequestEntityTooLarge,
	wire.Unavailable:   http.StatusServiceUnavailable,
	wire.Internal:      http.StatusInternalServerError,
}

// WireProblem is an error of the wire as HTTP says it.
func WireProblem(e *wire.Error) *Problem {
	p := NewProblem(Statuses[e.Code], e.Code, "%s", e.Message)
	p.Field = e.Field
	if e.Code == wire.Unavailable {
		p.RetryAfter(time.Second)
	}
	return p
}

// PortProblem is what a port returned as HTTP says it. The text of an error
// that is not known stays inside.
func PortProblem(err error) *Problem {
	switch {
	case errors.Is(err, ports.ErrBadCursor):
		return BadField("cursor", "the cursor is not valid for this query; start again without it")
	case errors.Is(err, ports.ErrSelf):
		return BadField("b", "the two users are the same; a user cannot be their own friend")
	case errors.Is(err, ports.ErrTooMany): // not 429: waiting does not help
		return NewProblem(http.StatusConflict, wire.TooMany, "one of the two users has reached the friend limit")
	}
	return WireProblem(PortError(err))
}

func Internal() *Problem {
	return WireProblem(wire.NewError(wire.Internal, "", ""))
}

func Unavailable(detail string) *Problem {
	return WireProblem(wire.NewError(wire.Unavailable, "", detail))
}
