package node

import (
	"log/slog"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// openAlone opens a memory-only node in virtual time, for tests that need no clients.
func openAlone(t *testing.T, cfg config.Config) *Node {
	sqlitetest.In(t, cfg.Node.Data)
	n, err := Open(t.Context(), cfg, Options{Log: slog.New(slog.DiscardHandler), Machine: new(nodetest.Network).Machine()})
	require.NoError(t, err)
	t.Cleanup(n.Kill)
	return n
}

// Invariant 24 of liveness: in memory-only mode nothing is there that could call a
// Redis, or reap.
func TestNode_MemoryOnlyHasNothingOfRedis(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := openAlone(t, nodetest.Config(t))
		require.IsType(t, singleMode{}, n.mode, "which has no place, cache or homes")
		require.Empty(t, n.ready.NotReady())
		families, err := n.metrics.Gather()
		require.NoError(t, err)
		require.NotEmpty(t, families)
		for _, f := range families {
			require.NotRegexp(t, "^kith_(reaper|instance|cache|beat)", f.GetName())
		}
		require.NoError(t, n.Close(t.Context()))
	})
}
