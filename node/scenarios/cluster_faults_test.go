package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each fault of a cluster in virtual time has its documented effect, and friends see each other again afterwards.
func TestVirtualCluster_Faults(t *testing.T) {
	t.Parallel()
	hidesMove := func(t *testing.T, _ *town, bob *rawClient) { require.False(t, bob.saw("ann", 200)) }
	showsMove := func(t *testing.T, _ *town, bob *rawClient) { require.True(t, bob.saw("ann", 200)) }
	for name, c := range map[string]struct {
		begin  func(*virtualCluster)
		effect func(*testing.T, *town, *rawClient)
	}{
		"cut link":     {func(c *virtualCluster) { c.CutLink(0, 1) }, hidesMove},
		"refused link": {func(c *virtualCluster) { c.RefuseLink(0, 1) }, hidesMove},
		"another link": {func(c *virtualCluster) { c.CutLink(0, 2) }, showsMove},
		"partition": {func(c *virtualCluster) { c.Partition(0) }, func(t *testing.T, tw *town, bob *rawClient) {
			hidesMove(t, tw, bob)
			require.Equal(t, 1, metricOf(tw.slots[0], "kith_members"))
			require.Equal(t, 2, metricOf(tw.slots[1], "kith_members"))
		}},
		"Redis down": {func(c *virtualCluster) { c.StopRedis() }, func(t *testing.T, tw *town, bob *rawClient) {
			showsMove(t, tw, bob)
			_, health := tw.admin(1).do(http.MethodGet, "/v1/health", nil)
			require.Contains(t, health, "Redis")
		}},
		"Redis flushed": {(*virtualCluster).FlushRedis, showsMove},
		"database down": {(*virtualCluster).StopDatabase, func(t *testing.T, tw *town, bob *rawClient) {
			showsMove(t, tw, bob)
			tw.as("bob", 1).expect(http.StatusServiceUnavailable, "GET /v1/me", nil)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			onNodes(t, 3, func(t *testing.T, tw *town) {
				tw.start().befriend("ann", "bob")
				ann, bob := tw.as("ann", 0).connect("phone").at(100), tw.as("bob", 1).connect("phone").at(0)
				bob.sees("ann", 100)

				c.begin(tw.cluster)
				ann.at(200)
				tw.wait(15 * time.Second)
				c.effect(t, tw, bob)

				tw.heal()
				ann.at(300)
				bob.sees("ann", 300)
			})
		})
	}
}
