package edgetest

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/presence"
)

// Patience is how long a test waits for what must come; a loaded machine may need
// much of it.
const Patience = time.Minute

// Problem requires w to be an error of the API and returns it.
func Problem(t testing.TB, w *httptest.ResponseRecorder, status int, code string) edge.Problem {
	t.Helper()
	require.Equal(t, status, w.Code, w.Body.String())
	require.Equal(t, edge.ProblemType, w.Header().Get("Content-Type"))
	var p edge.Problem
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &p), w.Body.String())
	require.Equal(t, status, p.Status)
	require.Equal(t, code, p.Code, p.Detail)
	require.NotEmpty(t, p.Title)
	require.NotEmpty(t, p.Detail)
	return p
}

// StubInspector says what it is given.
type StubInspector struct {
	mu      sync.Mutex
	Sampled ports.Sample
	User    ports.UserLook
	Err     error
	Slow    bool // a Sample never comes back
	Asked   int
}

func (s *StubInspector) Sample(ctx context.Context, n int) (ports.Sample, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Asked = n
	if s.Slow {
		<-ctx.Done()
		return ports.Sample{}, ctx.Err()
	}
	return s.Sampled, s.Err
}

func (s *StubInspector) Look(context.Context, presence.PublicID) (ports.UserLook, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.User, s.Err
}

func (s *StubInspector) Set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

const (
	Secret = "0123456789abcdef0123456789abcdef"
	Key    = "operator-key-0001"
)

var Now = time.Unix(1_800_000_000, 0)

func Auth(t testing.TB) *edge.Auth {
	t.Helper()
	a, err := edge.NewAuth(edge.AuthConfig{HS256Secret: Secret, APIKeys: []string{Key, "another-operator-key-2"}})
	require.NoError(t, err)
	return a
}

// Sign makes a token with any claims.
func Sign(t testing.TB, method jwt.SigningMethod, key any, claims jwt.MapClaims, header map[string]any) string {
	t.Helper()
	token := jwt.NewWithClaims(method, claims)
	maps.Copy(token.Header, header)
	s, err := token.SignedString(key)
	require.NoError(t, err)
	return s
}

func Claims(changes jwt.MapClaims) jwt.MapClaims {
	c := jwt.MapClaims{"sub": "ann", "exp": Now.Add(time.Hour).Unix()}
	maps.Copy(c, changes)
	maps.DeleteFunc(c, func(_ string, v any) bool { return v == nil })
	return c
}

const TrackerNow = presence.Millis(1_800_000_000_000)

func Discard() *slog.Logger { return slog.New(slog.DiscardHandler) }

func NewRegistry() *prometheus.Registry { return prometheus.NewRegistry() }

func Ask(h http.Handler, method, target string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, "http://127.0.0.1:9090"+target, nil)
	for i := 0; i < len(headers); i += 2 {
		if headers[i] == "Host" {
			r.Host = headers[i+1]
			continue
		}
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}
