package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
)

// A failover of Redis can bring back the entry of a home that the user has left. A missing
// entry and an outdated one must both lead to the real home.
func TestCacheLoss_RequestsFindTheOnlyHome(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start().befriend("alice", "bob")
		tw.as("alice", 0).at(0)
		tw.as("bob", 0).at(100)
		tw.wait(2 * time.Second)
		cache := tw.slots[1].Cache
		for what, damage := range map[string]func(){
			"missing": tw.cluster.FlushRedis,
			"outdated": func() {
				tw.cluster.FlushRedis()
				_, ours, err := cache.Claim(t.Context(), model.Entry{User: "alice", Session: 1}, nil)
				require.NoError(t, err)
				require.True(t, ours)
			},
		} {
			for _, n := range tw.nodes() {
				n.Homes.Doubt()
			}
			damage()
			resp, answer := tw.as("alice", 2).do(http.MethodPost, "/v1/fixes", msg{"fixes": []msg{{"seq": 2, "lat": latNorth(0), "lng": 13.4}}})
			require.Equal(t, http.StatusOK, resp.StatusCode, "%s: %s", what, answer)
			for i, n := range tw.slots {
				session, err := n.Views.Here(t.Context(), tw.id("alice"))
				require.NoError(t, err)
				require.Equal(t, i == 0, session != 0, "%s: an actor on node %d", what, i)
			}
			tw.wait(10 * time.Second)
		}

		bob := tw.as("bob", 0)
		bob.sees(map[string]float64{"alice": 100})
		tw.cluster.FlushRedis()
		tw.as("alice", 2).ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "none"}})
		bob.sees(nil)
	})
}
