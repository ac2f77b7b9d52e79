package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestCluster_FriendsAtTwoNodesSeeEachOther(t *testing.T) {
	t.Parallel()
	r := planTown(t, 2, nil).start()
	r.befriend("alice", "bob")
	alice, bob := r.as("alice", 0), r.as("bob", 1)
	alice.at(0)
	bob.at(100)
	alice.sees(map[string]float64{"bob": 100})
	bob.sees(map[string]float64{"alice": 100})
	bob.at(300)
	alice.sees(map[string]float64{"bob": 300})

	operator := r.holder(nodetest.Key, 0)
	status := decodeAs[[]struct{ State, Node string }](t, operator.ok(http.MethodPost, "/v1/presence", msg{"users": []string{"bob"}}))
	require.Len(t, status, 1)
	require.Equal(t, "live", status[0].State)
	require.Equal(t, r.slots[1].Instance().String(), status[0].Node)
	operator.ok(http.MethodDelete, "/v1/users/alice/friends/bob", nil)
	alice.sees(nil)
	bob.sees(nil) // he is told at node 1 of what was done at node 0
	operator.ok(http.MethodPut, "/v1/users/alice/friends/bob", nil)
	alice.sees(map[string]float64{"bob": 300})
}

// TestCluster_ANodeDies while bob and carol are there. Bob comes back elsewhere, and
// carol does not.
func TestCluster_ANodeDies(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t, shortGrace, func(c *config.Config) {
		c.Presence.FixInterval = 5 * time.Minute // nobody is found by a resync
	})
	alice := r.as("alice", 0)
	alice.at(0)
	r.as("bob", 1).at(100)
	r.as("carol", 1).connect("phone").at(200)
	alice.sees(map[string]float64{"bob": 100, "carol": 200})
	r.kill(1)
	bob := r.as("bob", 2)
	bob.at(110)
	require.Eventually(t, func() bool {
		near := alice.near()
		require.Contains(t, near, "bob", "he flickers")
		return len(near) == 1
	}, patience, 200*time.Millisecond, "carol is a ghost")
	alice.sees(map[string]float64{"bob": 110})
	bob.sees(map[string]float64{"alice": 110})

	r.open(1)
	r.as("bob", 1).at(120)
	alice.sees(map[string]float64{"bob": 120})
	alice.at(10)
	r.as("bob", 1).sees(map[string]float64{"alice": 110})
}
