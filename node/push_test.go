package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestPushPort_NeedsAKey(t *testing.T) {
	for _, key := range []string{"", push.NewKey()} {
		cfg := nodetest.Config(t)
		cfg.Push.PrivateKey = config.Secret(key)
		n, err := Open(t.Context(), cfg, quiet())
		require.NoError(t, err)
		port := n.pushPort()
		require.NoError(t, n.Close(t.Context()))
		require.Equal(t, key == "", port == nil)
	}
}
