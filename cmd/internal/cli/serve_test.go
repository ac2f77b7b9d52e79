package cli

import (
	"context"
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestOpenUntil_ASignalWhileStartingIsHeard(t *testing.T) {
	signals := make(chan os.Signal, 2)
	signals <- syscall.SIGTERM
	cfg := nodetest.Config(t)
	n, err := openUntil(signals, func(ctx context.Context) (*node.Node, error) {
		return node.Open(ctx, cfg, node.Options{Log: quietLogger()})
	})
	if err != nil { // the usual case
		require.ErrorContains(t, err, "stopped by a signal (terminated) while starting")
		return
	}
	require.Len(t, signals, 1, "it came too late for Open, and is there for whoever serves")
	require.NoError(t, n.Close(t.Context()))
}
