package redisbridge

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
)

// TestSentinel ends a primary that a sentinel watches: the bridge goes on with the
// replica that was promoted, says that it is another server, and knows what had
// been replicated.
func TestSentinel(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	primary := launch(t, "--repl-diskless-sync-delay", "0")
	replica := launch(t, "--replicaof", fmt.Sprintf("127.0.0.1 %d", primary.port))
	raw := replica.raw(t)
	poll(t, 20*time.Second, "the replica has what the primary has", func() bool {
		return infoField(raw.Info(ctx, "replication").Val(), "master_link_status") == "up"
	})
	config := filepath.Join(t.TempDir(), "sentinel.conf")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil,
		"sentinel monitor main 127.0.0.1 %d 1\nsentinel down-after-milliseconds main 300\nsentinel failover-timeout main 5000\n", primary.port), 0o600))
	sentinel := launch(t, config, "--sentinel")
	poll(t, 20*time.Second, "the sentinel knows the replica", func() bool {
		known, err := sentinel.raw(t).Do(ctx, "sentinel", "replicas", "main").Slice()
		return err == nil && len(known) == 1
	})

	b := open(t, "sentinel://"+sentinel.address()+"/main")
	require.Equal(t, "sentinel", b.client.mode())
	a := born(t, b, "a")
	first := must[registry.Done](t, b, registry.Beat{Life: a, Marker: "m"})
	require.NoError(t, primary.raw(t).Wait(ctx, 1, 5*time.Second).Err())
	poll(t, 10*time.Second, "the replica has the beat", func() bool {
		return raw.Get(ctx, b.keys.marker()).Val() == "m"
	})
	primary.Kill()
	poll(t, 90*time.Second, "a beat is acknowledged by the promoted replica", func() bool {
		r, err := b.Do(ctx, registry.Beat{Life: a, Marker: "n"})
		if err != nil {
			require.ErrorIs(t, err, registry.ErrUnreachable)
			return false
		}
		d := r.(registry.Done)
		require.Equal(t, registry.OK, d.Code)
		require.Equal(t, "m", d.Marker, "nothing was lost")
		require.NotEqual(t, first.Server, d.Server)
		return true
	})
	f, err := b.Facts(ctx)
	require.NoError(t, err)
	require.Equal(t, "sentinel", f.Mode)
	require.Equal(t, "master", f.Role)
}
