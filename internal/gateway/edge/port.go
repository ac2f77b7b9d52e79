package edge

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"log/slog"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/fence"
	"github.com/kith-nearby/kith/internal/sys/stack"
	"github.com/kith-nearby/kith/internal/wire"
	"github.com/kith-nearby/kith/presence"
)

const SocketPath = "/v1/ws"

// Port is what stands around every call of the HTTP API: routing, limits,
// headers, metrics, the log, and the last catch for panics. WebSockets pass
// through it untouched.
type Port struct {
	Mux   *http.ServeMux
	Pages http.Handler // for paths that the mux does not have; nil = 404
	Hint  string       // where to read what there is
	// Slots is of which a call takes one; nil = it needs none.
	Slots func(*http.Request) chan struct{}
	// Within bounds a call, whatever it waits for; 0 = not at all.
	Within time.Duration
	Now    func() time.Time
	Log    *slog.Logger
	Seen   *httpMetrics
	Fence  *fence.Fence // of the calls that take a slot; nil = none
	// Protective selects the calls that pass the Fence, because their handlers deal with a pause; nil = none.
	Protective func(*http.Request) bool
}

// Handler puts everything around e's mux, with guard as the innermost.
func (e *Port) Handler(guard func(http.Handler) http.Handler) http.Handler {
	calls := e.observe(e.recover(guard(http.HandlerFunc(e.route))))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == SocketPath && r.Method == http.MethodGet {
			e.Mux.ServeHTTP(w, r) // the upgrade needs the server's own ResponseWriter
			return
		}
		calls.ServeHTTP(w, r)
	})
}

// route finds the call, or answers 404 and 405 as problems.
func (e *Port) route(w http.ResponseWriter, r *http.Request) {
	h, pattern := e.Mux.Handler(r)
	switch {
	case !cleanPath(r):
		e.noPath().Write(w)
	case pattern == "":
		e.noCall(h, w, r)
	default:
		ctx := r.Context()
		if slots := e.Slots(r); slots != nil {
			if ctx = e.Fence.Command(ctx, fence.ConnAge(ctx), func() bool { return r.Context().Err() != nil }); fence.Paused(ctx) {
				w.Header().Set("Connection", "close") // a new connection is trusted sooner
				if e.Protective == nil || !e.Protective(r) {
					r.Pattern = pattern
					Paused().Write(w)
					return
				}
			}
			select {
			case slots <- struct{}{}:
				defer func() { <-slots }()
			default:
				e.Seen.full.Inc()
				Unavailable("the server is handling too many requests; try again").Write(w)
				return
			}
		}
		e.call(ctx, w, r)
	}
}

// Paused refuses a call that may have waited through a pause of the process.
func Paused() *Problem {
	return Unavailable("this node was paused, so the request was not carried out; try again")
}

func (e *Port) call(ctx context.Context, w http.ResponseWriter, r *http.Request) {
	if e.Within == 0 {
		e.Mux.ServeHTTP(w, r)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, e.Within)
	defer cancel()
	bounded := r.WithContext(ctx)
	defer func() { r.Pattern = bounded.Pattern }() // observe reads it, also after a panic
	e.Mux.ServeHTTP(&Steady{w, time.Now().Add(AnswerWithin)}, bounded)
}

// An answer is written in pieces. A client that does not take one in time is cut off.
const (
	PieceBytes   = 16 << 10
	PieceWithin  = 20 * time.Second
	AnswerWithin = 2 * time.Minute // for all of them
)

// Steady writes to clients that go on reading.
type Steady struct {
	http.ResponseWriter
	Until time.Time
}

func (s *Steady) Unwrap() http.ResponseWriter { return s.ResponseWriter }

func (s *Steady) Write(b []byte) (written int, err error) {
	out := http.NewResponseController(s.ResponseWriter)
	for {
		end := time.Now().Add(PieceWithin)
		if end.After(s.Until) {
			end = s.Until
		}
		_ = out.SetWriteDeadline(end) // tests have writers without deadlines
		n, err := s.ResponseWriter.Write(b[:min(len(b), PieceBytes)])
		written += n
		if b = b[n:]; err != nil || len(b) == 0 {
			return written, err
		}
	}
}

// ExtendAnswer gives the client another answerWithin for the next part of a long response.
func ExtendAnswer(w http.ResponseWriter) {
	switch w := w.(type) {
	case *Steady:
		w.Until = time.Now().Add(AnswerWithin)
	case interface{ Unwrap() http.ResponseWriter }:
		ExtendAnswer(w.Unwrap())
	}
}

// cleanPath reports whether a request's path has no empty, "." or ".." parts.
// The mux would redirect such a request; an API answers 404 instead.
func cleanPath(r *http.Request) bool {
	p := r.URL.EscapedPath()
	clean := path.Clean(p)
	return p == clean || p == clean+"/"
}

// noCall answers what the mux has no call for. Its own handler knows which
// methods the path has, and says so in Allow.
func (e *Port) noCall(muxAnswer http.Handler, w http.ResponseWriter, r *http.Request) {
	said := &muted{header: http.Header{}}
	muxAnswer.ServeHTTP(said, r)
	if said.status == http.StatusMethodNotAllowed {
		allow := said.header.Get("Allow")
		NewProblem(http.StatusMethodNotAllowed, wire.NotFound, "method %s is not allowed for this path; use %s", r.Method, allow).With("Allow", allow).Write(w)
		return
	}
	if e.Pages != nil && !strings.HasPrefix(r.URL.Path, "/v1/") {
		e.Pages.ServeHTTP(w, r)
		return
	}
	e.noPath().Write(w)
}

// noSuchPath must not change, because nodes recognize it in the responses of other releases.
const noSuchPath = "no such path"

func (e *Port) noPath() *Problem {
	return NewProblem(http.StatusNotFound, wire.NotFound, noSuchPath+"; see %s", e.Hint)
}

// muted keeps the status and header of an answer and drops its body.
type muted struct {
	header http.Header
	status int
}

func (m *muted) Header() http.Header         { return m.header }
func (m *muted) WriteHeader(status int)      { m.status = status }
func (m *muted) Write(b []byte) (int, error) { return len(b), nil }

// recover answers a panic with 500. The log gets where it happened and the type
// of what was thrown, never the value, which may hold a position.
func (e *Port) recover(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			v := recover()
			if v == nil {
				return
			}
			if v == http.ErrAbortHandler {
				panic(v)
			}
			e.Seen.panics.Inc()
			e.Log.Error("a call panicked", "route", r.Pattern, "type", fmt.Sprintf("%T", v), "stack", stack.OfPanic())
			if t, ok := w.(*tally); ok && t.status == 0 {
				Internal().Write(w)
			}
		}()
		next.ServeHTTP(w, r)
	})
}

// observe sets the headers that every answer has, counts, and logs. A path may
// hold a user id and a query anything, so both stay out: the route stands for
// them.
func (e *Port) observe(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		secure(w.Header())
		began := e.Now()
		t := &tally{ResponseWriter: w}
		next.ServeHTTP(t, r)
		took := e.Now().Sub(began)
		route := routeLabel(r)
		e.Seen.done(route, t.code(), took)
		e.Log.Debug("call", "route", route, "status", t.code(), "took", took, "bytes", t.bytes)
	})
}

// secure sets the headers of an API that is no web page. Pages replace them.
func secure(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
}

// routeLabel is the mux's pattern, or one word for all requests without one,
// so that no client can add label values.
func routeLabel(r *http.Request) string {
	if r.Pattern == "" {
		return "none"
	}
	return r.Pattern
}

// tally notes what is answered.
type tally struct {
	http.ResponseWriter
	status int
	bytes  int64
}

// Unwrap lets http.ResponseController through, which sets deadlines.
func (t *tally) Unwrap() http.ResponseWriter { return t.ResponseWriter }

func (t *tally) WriteHeader(status int) {
	if t.status == 0 {
		t.status = status
	}
	t.ResponseWriter.WriteHeader(status)
}

func (t *tally) Write(b []byte) (int, error) {
	if t.status == 0 {
		t.status = http.StatusOK
	}
	n, err := t.ResponseWriter.Write(b)
	t.bytes += int64(n)
	return n, err
}

func (t *tally) code() int {
	if t.status == 0 {
		return http.StatusOK
	}
	return t.status
}

type httpMetrics struct {
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	full     prometheus.Counter
	panics   prometheus.Counter
}

// NewHTTPMetrics registers the metrics of one port, "public" or "admin". busy
// says how many requests are being served.
func NewHTTPMetrics(reg prometheus.Registerer, port string, busy func() float64) *httpMetrics {
	reg = prometheus.WrapRegistererWith(prometheus.Labels{"port": port}, reg)
	m := &httpMetrics{
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "kith_http_requests_total", Help: "HTTP requests completed, excluding WebSockets.",
		}, []string{"route", "status"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "kith_http_request_seconds", Help: "Time from a request's header to the end of its response.",
			Buckets: []float64{.001, .005, .025, .1, .25, .5, 1, 2.5, 10},
		}, []string{"route"}),
		full: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_http_refused_full_total", Help: "HTTP requests refused because too many were being served.",
		}),
		panics: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "kith_http_panics_total", Help: "HTTP calls that panicked.",
		}),
	}
	reg.MustRegister(m.requests, m.seconds, m.full, m.panics, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_http_busy", Help: "HTTP requests in progress, excluding WebSockets and calls with an API key.",
	}, busy))
	m.AddRoute("none")
	return m
}

// AddRoute starts the series of a route's server errors at 0, so that rate() sees the
// first one. All statuses of all routes would be thousands of series.
func (m *httpMetrics) AddRoute(route string) {
	m.requests.WithLabelValues(route, "500")
	m.requests.WithLabelValues(route, "503")
}

func (m *httpMetrics) done(route string, status int, took time.Duration) {
	m.requests.WithLabelValues(route, strconv.Itoa(status)).Inc()
	m.seconds.WithLabelValues(route).Observe(took.Seconds())
}

func WriteBody(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.MarshalWrite(w, body) // the client is gone if this fails
}

// NewServer returns a server with the limits that the public and the admin port
// need. The deadlines for bodies and answers do not touch WebSockets, which
// leave the server with their upgrade.
func NewServer(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ConnContext:       fence.ConnContext,
		ReadHeaderTimeout: 5 * time.Second,
		ReadTimeout:       90 * time.Second, // a CPU profile takes 30 s; bodies have shorter deadlines of their own
		WriteTimeout:      AnswerWithin,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

func Millis(t time.Time) presence.Millis { return presence.Millis(t.UnixMilli()) }
