package scenarios

import (
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestOpen_WaitsForPostgreSQL(t *testing.T) {
	t.Parallel()
	servers.Shared(t, servers.PostgresVariable)
	servers.Need(t, "postgres")
	server, address, err := servers.Postgres(t.Context(), filepath.Join(servers.Dir(t), "postgres"), servers.Options{})
	require.NoError(t, err)
	server.Stop()
	cfg := nodetest.Config(t)
	cfg.Store.URL = address
	var log nodetest.Buffer
	opened := make(chan error, 1)
	go func() {
		n, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
		if err == nil {
			n.Kill()
		}
		opened <- err
	}()
	eventually(t, func() bool {
		return len(opened) > 0 || strings.Contains(log.String(), "waiting for PostgreSQL")
	})
	server, err = server.Restart(t.Context())
	require.NoError(t, err)
	defer server.Stop()
	eventually(t, func() bool { return len(opened) > 0 })
	require.NoError(t, <-opened)
}
