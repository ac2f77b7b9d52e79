package stage_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/stage"
)

// b and c own rooms with guests. c dies, and a, which leads, purges it.
const purge = `seed=1 nodes=3 gossip=true skew=false length=4m0s idle=true config=quick
10s furnish node=1 n=2
20s furnish node=2 n=3
40s furnish node=2 n=2
1m0s crash node=2
`

// Whoever reaps may die before or after any command, and between any two items
// of one, or have each carried out twice: the end is the same.
func TestPurge_from_every_crash_point(t *testing.T) {
	whole, want := purged(t, "")
	require.Equal(t, 1, whole.Tally["claim silent"])
	require.Equal(t, 5, whole.Tally["peer reaped"])
	require.Equal(t, 5, whole.Tally["room reaped"])
	c := life(whole, "c")

	_, got := purged(t, "1m30s twice node=0 for=2m0s")
	require.Equal(t, want, got, "each command carried out twice")
	for items := range 12 {
		s, got := purged(t, fmt.Sprintf("1m30s crash-in node=0 n=%d", items))
		require.Equal(t, want, got, "died once %d items had gone", items)
		require.Equal(t, 1, s.Tally["died in a pipeline"])
	}
	for after := range 2 {
		// The first death is before the claim, the last when nothing of c is left.
		first, last := false, false
		for k := 1; !last; k++ {
			require.Less(t, k, 400, "the purge does not end")
			s, got := purged(t, fmt.Sprintf("1m30s crash-at node=0 other=%d n=%d", after, k))
			require.Equal(t, want, got, "died at command %d, other=%d", k, after)
			a := life(s, "a")
			first = first || a.Died < c.Claimed
			last = a.Died > c.Gone
		}
		require.True(t, first, "the first death is before the claim")
	}
}

// purged plays purge with one more fault, and returns all that is left of it.
func purged(t *testing.T, fault string) (*stage.Stage, []string) {
	t.Helper()
	p, err := stage.Parse(strings.NewReader(purge + fault))
	require.NoError(t, err)
	s := stage.New(p)
	s.Exact = fault == ""
	require.Empty(t, s.Run(), "with %s", fault)
	var left []string
	for r := range s.Redis.Rooms() {
		left = append(left, fmt.Sprintf("room %s of %s, %d peers", r.Room, r.Owner.Name, r.Peers))
	}
	for i, peer := range s.Redis.Peers() {
		left = append(left, fmt.Sprintf("peer %s/%s of %s is %s", i.Room, i.Peer, peer.Owner.Name, peer.Guest))
	}
	for g, peer := range s.Redis.Guests() {
		left = append(left, fmt.Sprintf("guest %s/%s is %s", g.Room, g.Guest, peer))
	}
	for x, i := range s.Redis.Indexed() {
		left = append(left, fmt.Sprintf("index of %s has %s/%s", x.Name, i.Room, i.Peer))
	}
	for _, d := range s.Redis.Departures() {
		left = append(left, fmt.Sprint("departure ", d)) // maybe more than once
	}
	slices.Sort(left)
	return s, slices.Compact(left)
}

// life is the first of that name.
func life(s *stage.Stage, name string) stage.Story {
	all := s.Stories()
	return all[slices.IndexFunc(all, func(l stage.Story) bool { return l.Life != (registry.Life{}) && l.Name == name })]
}
