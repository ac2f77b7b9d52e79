package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/edgetest"
	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/internal/wire"
)

func TestWebSocketsPassThroughThePublicPort(t *testing.T) {
	b := newBench(t, nil)
	sockets := socket.NewSockets(newTestHub(t, edgetest.NewRegistry(), func(*socket.SocketConfig) {}), socket.SocketPorts{Readiness: b}, b.auth)
	addr := serveBench(t, NewPublicHandler(HTTPConfig{}, HTTPPorts{Readiness: b}, b.auth, sockets, edgetest.Discard(), edgetest.NewRegistry()))
	ctx, cancel := context.WithTimeout(context.Background(), edgetest.Patience)
	defer cancel()
	c, _, err := websocket.Dial(ctx, "ws://"+addr+"/v1/ws", &websocket.DialOptions{Subprotocols: []string{socket.Subprotocol}})
	require.NoError(t, err)
	defer func() { _ = c.CloseNow() }()
	require.Equal(t, socket.Subprotocol, c.Subprotocol())
	require.NoError(t, c.Write(ctx, websocket.MessageText, []byte(`{"type":"still","id":"q"}`)))
	_, answer, err := c.Read(ctx)
	require.NoError(t, err)
	require.Contains(t, string(answer), wire.NotConnected.String())
}

func BenchmarkReport(b *testing.B) {
	for _, n := range []int{1, 100} {
		b.Run(fmt.Sprintf("fixes=%d", n), func(b *testing.B) {
			bench := newBench(b, func(c *HTTPConfig) { c.RequestsPerS, c.Requests, c.FixesPerS, c.Fixes = 1e9, 1<<30, 1e9, 1<<30 })
			report, token := fixes(n), "Bearer "+bench.token("ann")
			b.ReportAllocs()
			for b.Loop() {
				clear(bench.history)
				bench.log.Reset()
				if w := bench.call("", "POST", "/v1/fixes", report, "Authorization", token); w.Code != http.StatusOK {
					b.Fatal(w.Body.String())
				}
			}
		})
	}
}
