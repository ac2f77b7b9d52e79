package scenarios

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
)

func TestMoves_TheOnlySocketTakesTheUserAndTheFriendsAlong(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t)
	bob := r.as("bob", 1).connect("phone").at(100)
	bob.first("friends")
	r.as("carol", 0).connect("phone").at(50_000).first("friends")
	alice := r.as("alice", 0).connect("phone").at(0)
	alice.sees("bob", 100)
	reads := r.metric("kith_friend_reads_total", "all")

	for i, node := range []int{2, 1, 0} {
		before := alice
		alice = r.as("alice", node).connect("phone")
		require.Equal(t, r.slots[node].Instance().String(), alice.hello["node"])
		require.EqualValues(t, model.Replaced, before.closed())
		view := alice.first("friends")
		require.True(t, view.Full)
		require.Len(t, view.Near, 1)
		require.False(t, view.Near[0].Entered)
		metres := float64(10 * (i + 1))
		alice.at(metres)
		bob.sees("alice", 100-metres)
	}
	bob.at(150)
	alice.sees("bob", 120)
	require.Equal(t, alice.home(), r.as("alice", 2).connect("tablet").home(), "a second device is proxied")
	require.Equal(t, reads, r.metric("kith_friend_reads_total", "all"))
	require.EqualValues(t, 3, r.metric("kith_moves_total", "socket"))
	require.False(t, bob.sawGone())
}

func TestMoves_ACrashConcernsOnlyTheDeadNodesUsers(t *testing.T) {
	t.Parallel()
	r := newRoutingTown(t)
	r.as("bob", 1).connect("phone").at(100).first("friends")
	alice := r.as("alice", 0).connect("phone").at(0)
	alice.sees("bob", 100)
	r.kill(1)
	reads := r.metric("kith_friend_reads_total", "all")
	r.as("bob", 2).connect("phone").at(110)
	alice.sees("bob", 110)
	require.Equal(t, reads+1, r.metric("kith_friend_reads_total", "all"))
	require.Zero(t, r.metric("kith_full_resyncs_total"))
}

func TestMoves_ACrowdedNodeShedsClients(t *testing.T) {
	t.Parallel()
	r := planTown(t, 2, nil).start(func(c *config.Config) { c.Cluster.Rebalance = true })
	var all []*rawClient
	for i := range 80 {
		all = append(all, r.as(fmt.Sprint("u", i), 0).connect("phone"))
	}
	closed := func(s *rawClient) bool { return len(s.all("closed")) > 0 }
	eventually(t, func() bool { return slices.ContainsFunc(all, closed) })
	require.EqualValues(t, model.Moved, all[slices.IndexFunc(all, closed)].closed())
}
