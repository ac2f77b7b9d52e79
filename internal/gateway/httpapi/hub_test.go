package httpapi

import (
	"log/slog"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/socket"
)

// newTestHub returns a hub with a changed default configuration.
func newTestHub(t testing.TB, reg prometheus.Registerer, change func(*socket.SocketConfig)) *socket.Hub {
	t.Helper()
	cfg := socket.DefaultSocketConfig()
	change(&cfg)
	h, err := socket.NewHub(cfg, reg, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	t.Cleanup(h.Stop)
	return h
}
