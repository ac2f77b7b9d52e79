package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestHealth_NamesANodeThatKeepsARemovedAPIKey(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Auth.APIKeys = []config.Secret{nodetest.Key, "leaked-" + nodetest.Key} })
		tw.cfg.Auth.APIKeys = []config.Secret{nodetest.Key}
		restart := func(slots ...int) {
			for _, slot := range slots {
				tw.drain(slot)
				tw.open(slot)
			}
			tw.wait(15 * time.Second)
		}
		restart(0, 1)
		h := tw.health(0)
		require.Len(t, h.Warnings, 1)
		require.Contains(t, h.Summary, "node "+tw.slots[2].Instance().Name+" accepts an API key that another node refuses")
		require.Empty(t, tw.unready(2))
		restart(2)
		require.Empty(t, tw.health(0).Warnings)
	})
}
