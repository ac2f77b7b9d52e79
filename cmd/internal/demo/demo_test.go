package demo

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
)

func TestDevNodes_LiveNodesTakeTurns(t *testing.T) {
	d := &devNodes{nodes: make([]devNode, 3)}
	for i := range d.nodes {
		d.nodes[i].way = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, i) })
	}
	ask := func(times int) string {
		w := httptest.NewRecorder()
		for range times {
			d.handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/ws?user=alice", nil))
		}
		return w.Body.String()
	}
	require.Equal(t, "012012", ask(6))
	d.nodes[1].way = nil
	require.Equal(t, "0202", ask(4))
	d.nodes[0].way, d.nodes[2].way = nil, nil
	require.Contains(t, ask(1), "try again")
}

func TestDevTown_Names(t *testing.T) {
	berlin, err := sim.FindCity("Berlin")
	require.NoError(t, err)
	town, err := NewTown(berlin, 200, 1)
	require.NoError(t, err)
	seen := map[string]bool{}
	for _, p := range town.personas {
		require.False(t, seen[p.User])
		seen[p.User] = true
	}
	for _, p := range town.people.People {
		require.False(t, seen[p.Name], p.Name)
		seen[p.Name] = true
	}
	friends := map[string]int{}
	for _, pair := range town.pairs {
		friends[string(pair.A)]++
		friends[string(pair.B)]++
	}
	for _, p := range town.personas {
		require.Equal(t, len(devNames)-1+1+len(devNear), friends[p.User])
	}
}
