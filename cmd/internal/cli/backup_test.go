package cli

import (
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func TestBackupUnderLoadHasEveryAcknowledgedFix(t *testing.T) {
	servers.Integration(t)
	cfg, restored, file := nodetest.Config(t), nodetest.Config(t), filepath.Join(t.TempDir(), "a b?.db")
	cfg.Node.Listen, cfg.Gateway.FixesPerS = nodetest.FreePort(t), 1000
	n, err := node.Open(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	defer func() { require.NoError(t, n.Close(t.Context())) }()
	crowd := nodetest.NewCrowd(t, &cfg, 4, 20*time.Millisecond)
	defer crowd.Hang()
	var acknowledged []int
	for _, c := range crowd.Clients {
		require.Eventually(t, func() bool { return c.Stats().Acked >= 20 }, patience, poll)
		acknowledged = append(acknowledged, int(c.Stats().Acked))
	}
	kith := func(command, data string) string {
		out, _ := exec.Command("kith", command, file, "--set", "node.data="+data).CombinedOutput()
		return string(out)
	}
	require.Contains(t, kith("backup", cfg.Node.Data), "verified")
	info, err := os.Stat(file)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode().Perm())
	require.Contains(t, kith("restore", cfg.Node.Data), "another process uses this database")
	require.Contains(t, kith("restore", restored.Node.Data), "verified")
	for i, least := range acknowledged {
		require.GreaterOrEqual(t, nodetest.History(t, &restored, presence.PublicID(fmt.Sprint("user", i))), least)
	}
}
