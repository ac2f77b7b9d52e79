package httpapi

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/ports"
)

type noHome struct{}

func (noHome) Route(context.Context, ports.RouteQuery) (ports.Peer, error) {
	return nil, ports.ErrUnavailable
}

// Without a home, the node looks into the body to see whether the call is an SOS, and then serves it.
func TestHT10_AnSOSEndsWithoutTheHome(t *testing.T) {
	for name, length := range map[string]int64{"with a length": int64(len(`{"on":false}`)), "chunked": -1} {
		t.Run(name, func(t *testing.T) {
			n := newAlertNode(t, func(_ *HTTPConfig, p *HTTPPorts) { p.Router = noHome{} })
			for _, token := range []string{n.token("ann"), annsBrowser} {
				r := newRequest("POST", sosPath, `{"on":false}`)
				r.ContentLength = length
				r.Header.Set("Authorization", "Bearer "+token)
				require.JSONEq(t, `{"on":false,"friends":3}`, n.serve(r).Body.String())
			}
			require.Equal(t, []string{"sos 1 false fixes 0", "sos 1 false fixes 0"}, n.calls)
		})
	}
}

func TestHT9_AnAppsSOSInABodyArrivesWithoutTheHome(t *testing.T) {
	n := newAlertNode(t, func(_ *HTTPConfig, p *HTTPPorts) { p.Router = noHome{} })
	w := n.call("", "POST", "/in/"+annsKey, "alarm=sos", "Content-Type", "application/x-www-form-urlencoded")
	require.Contains(t, edgetest.Problem(t, w, 503, "unavailable").Detail, "the SOS has started")
	require.Equal(t, []string{"sos 1 true fixes 0"}, n.calls)
}

func TestHT10_ABodyThatWasSentIsNeverAbsent(t *testing.T) {
	const sent = `{"on":false}`
	peek := func(r *http.Request) { _, _ = peekBody(r.WithContext(r.Context()), 4) }
	for name, c := range map[string]struct {
		body       io.Reader
		middleware func(*http.Request)
		status     int
		seen       string
	}{
		"untouched":       {strings.NewReader(sent), func(*http.Request) {}, 204, "a body"},
		"peeked":          {strings.NewReader(sent), peek, 204, "a body"},
		"empty":           {strings.NewReader(""), peek, 204, "no body"},
		"read":            {strings.NewReader(sent), func(r *http.Request) { _, _ = io.ReadAll(r.Body) }, 500, ""},
		"read to its end": {strings.NewReader(sent), func(r *http.Request) { _, _ = r.Body.Read(make([]byte, len(sent))) }, 500, ""},
		"replaced":        {strings.NewReader(sent), func(r *http.Request) { r.Body = http.NoBody }, 500, ""},
		"cut off":         {&cutOff{}, peek, 500, ""},
		"failing":         {iotest.ErrReader(io.ErrClosedPipe), peek, 500, ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, nil)
			p := newPublicAPI(HTTPConfig{}, HTTPPorts{Hub: b.hub}, b.auth, slog.New(slog.DiscardHandler))
			mux := http.NewServeMux()
			p.register(mux)
			var seen string
			op := huma.Operation{OperationID: "optional", Method: "POST", Path: "/optional"}
			op.Middlewares = huma.Middlewares{func(ctx huma.Context, next func(huma.Context)) {
				r, _ := humago.Unwrap(ctx)
				c.middleware(r)
				next(ctx)
			}}
			huma.Register(p.api, op, func(_ context.Context, in *struct{ Body *SOSChangeBody }) (*struct{}, error) {
				if seen = "a body"; in.Body == nil {
					seen = "no body"
				}
				return nil, nil
			})

			r, w := httptest.NewRequest("POST", "/optional", c.body), httptest.NewRecorder()
			r.ContentLength = -1 // chunked, so that no length reveals a loss
			mux.ServeHTTP(w, r)
			require.Equal(t, c.seen, seen)
			require.Equal(t, c.status, w.Code)
			if c.status == 500 {
				edgetest.Problem(t, w, 500, "internal")
			}
		})
	}
}

// cutOff is a body whose client hung up before the first byte. Like net/http, it says so only once.
type cutOff struct{ reported bool }

func (c *cutOff) Read([]byte) (int, error) {
	if c.reported {
		return 0, io.EOF
	}
	c.reported = true
	return 0, io.ErrUnexpectedEOF
}
