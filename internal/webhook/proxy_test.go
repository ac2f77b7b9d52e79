package webhook

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
)

// The endpoint's name exists only for the proxy, which tunnels to a server on loopback.
func TestProxy_TunnelsToTheEndpoint(t *testing.T) {
	var delivered atomic.Int32
	backend := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		assert.Empty(t, r.Header.Get("Proxy-Authorization"))
		delivered.Add(1)
	}))
	defer backend.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Equal(t, "CONNECT backend.invalid:443", r.Method+" "+r.Host)
		assert.Equal(t, "Basic a2l0aDpwdw==", r.Header.Get("Proxy-Authorization"))
		out, err := net.Dial("tcp", backend.Listener.Addr().String())
		if !assert.NoError(t, err) {
			return
		}
		defer out.Close()
		in, _, err := http.NewResponseController(w).Hijack()
		if !assert.NoError(t, err) {
			return
		}
		defer in.Close()
		_, _ = io.WriteString(in, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(in, out) }()
		_, _ = io.Copy(out, in)
	}))
	defer proxy.Close()

	var rebound atomic.Bool
	w := &Webhooks{metrics: newMetrics(), c: Config{
		Now:       time.Now,
		Endpoints: []Endpoint{{URL: "https://backend.invalid/kith", Proxy: "http://kith:pw@" + proxy.Listener.Addr().String()}},
		dns: func(context.Context, string, string) ([]netip.Addr, error) {
			if rebound.Load() {
				return []netip.Addr{netip.MustParseAddr("127.0.0.1")}, nil
			}
			return nil, errors.New("no DNS in this network")
		},
	}}
	s, err := w.sender(t.Context(), 0)
	require.NoError(t, err)
	transport := s.client.Transport.(*http.Transport)
	transport.DisableKeepAlives = true
	transport.TLSClientConfig = backend.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	transport.TLSClientConfig.ServerName = "127.0.0.1"
	require.NoError(t, s.send(t.Context(), &store.Event{}))
	rebound.Store(true)
	require.ErrorIs(t, s.send(t.Context(), &store.Event{}), ErrPrivate)
	require.EqualValues(t, 1, delivered.Load())
}

func TestCheckProxy(t *testing.T) {
	for _, good := range []string{"", "http://proxy:3128", "https://kith:pw@proxy/"} {
		require.NoError(t, CheckProxy(good), good)
	}
	for _, bad := range []string{"proxy:3128", "ftp://proxy", "http://", "http://proxy/proxy.pac", "http://kith:1#2@proxy"} {
		require.ErrorIs(t, CheckProxy(bad), ErrProxy, bad)
	}
}
