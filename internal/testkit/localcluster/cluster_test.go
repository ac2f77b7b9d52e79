package localcluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/testkit/servers"
)

// TestCluster runs its subtests in order on one cluster of three nodes.
func TestCluster(t *testing.T) {
	t.Parallel()
	servers.Integration(t)
	servers.Need(t, "redis-server")
	settings := fmt.Sprintf("presence: {offline_grace: 3s, fix_interval: 2s}\nfeed: {ring: [%q]}\n", "redis://"+servers.StartRedis(t).Addr)
	c := newCrowd(t, Options{Settings: settings}, 21, time.Second)
	t.Run("DashboardHasData", func(t *testing.T) { checkDashboard(t, c.Cluster) })
	t.Run("Kill", func(t *testing.T) { // the first node holds the leases
		c.t = t
		c.Nodes[0].Kill()
		c.depart()
		c.unfriend(c.Nodes[1])
		time.Sleep(2 * c.interval)
		t.Logf("views correct on two nodes after %v at rest", c.rest())
		require.NoError(t, c.Nodes[0].Start(c.owner.Context()))
		c.verify()
	})
	t.Run("ReadinessFollowsPostgres", func(t *testing.T) { checkReadiness(t, c.Cluster) })
}
