package node_test

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// total sums a series over the nodes that run.
func (r *ring) total(series string) (sum float64) {
	line := regexp.MustCompile("\n" + regexp.QuoteMeta(series) + " (.*)")
	for _, n := range r.nodes {
		if n == nil {
			continue
		}
		_, body := (&guest{url: n.AdminURL(), http: r.client}).raw(r.t, http.MethodGet, "/metrics", "")
		match := line.FindStringSubmatch(body)
		require.NotNil(r.t, match, series)
		value, err := strconv.ParseFloat(match[1], 64)
		require.NoError(r.t, err)
		sum += value
	}
	return sum
}

const listReads = `kith_friend_reads_total{kind="all"}`

func TestMoves_TheOnlySocketTakesTheUserAndTheFriendsAlong(t *testing.T) {
	r := routingRing(t, nil)
	bob := r.as("bob", 1).connect(t, "phone").at(100)
	bob.first("friends")
	r.as("carol", 0).connect(t, "phone").at(50_000).first("friends")
	alice := r.as("alice", 0).connect(t, "phone").at(0)
	alice.sees("bob", 100)
	reads := r.total(listReads)

	for i, node := range []int{2, 1, 0} {
		before := alice
		alice = r.as("alice", node).connect(t, "phone")
		require.Equal(t, r.nodes[node].Instance().String(), alice.hello.Node)
		require.EqualValues(t, presence.Replaced, before.first("closed").Code)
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
	require.Equal(t, alice.hello, r.as("alice", 2).connect(t, "tablet").hello, "a second device is proxied")
	require.Equal(t, reads, r.total(listReads))
	require.EqualValues(t, 3, r.total(`kith_moves_total{reason="socket"}`))
	for _, f := range bob.all("friends") {
		require.Empty(t, f.Gone)
	}
}

func TestMoves_ACrashConcernsOnlyTheDeadNodesUsers(t *testing.T) {
	r := routingRing(t, nil)
	r.as("bob", 1).connect(t, "phone").at(100).first("friends")
	alice := r.as("alice", 0).connect(t, "phone").at(0)
	alice.sees("bob", 100)
	r.kill(1)
	reads := r.total(listReads)
	r.as("bob", 2).connect(t, "phone").at(110)
	alice.sees("bob", 110)
	require.Equal(t, reads+1, r.total(listReads))
	require.Zero(t, r.total("kith_full_resyncs_total"))
}

func TestMoves_ACrowdedNodeShedsClients(t *testing.T) {
	r := newRing(t, 2, func(c *config.Config) { c.Cluster.Rebalance = true })
	var all []*routedSocket
	for i := range 80 {
		all = append(all, r.as(presence.PublicID(fmt.Sprint("u", i)), 0).connect(t, "phone"))
	}
	closed := func(s *routedSocket) bool { return len(s.all("closed")) > 0 }
	require.Eventually(t, func() bool { return slices.ContainsFunc(all, closed) }, time.Minute, 50*time.Millisecond)
	require.EqualValues(t, presence.Moved, all[slices.IndexFunc(all, closed)].first("closed").Code)
}
