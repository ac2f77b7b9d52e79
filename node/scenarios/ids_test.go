package scenarios

import (
	"math"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// TestIDsOfIdentityProviders are taken on every way through a node: the API, sockets,
// views, Redis, traces, history and erasing.
func TestIDsOfIdentityProviders(t *testing.T) {
	t.Parallel()
	server := miniredis.RunT(t)
	tw := newTown(t, func(c *config.Config) { c.Redis.URL = "redis://" + server.Addr() })
	users := []string{"auth0|5f7c8ec7", "anna+1@example.com", "='o:~neil", strings.Repeat("|", presence.MaxPublicID)}
	inPath := make([]string, len(users))
	for i, user := range users {
		inPath[i] = url.PathEscape(user)
	}
	tw.befriend(inPath...)
	people := make([]*person, len(users))
	for i, user := range users {
		people[i] = tw.person(user, "Kim's phone")
		people[i].at(float64(100 * i))
	}
	for i, p := range people {
		for j, other := range users {
			if i != j {
				p.seesAt(other, 100*math.Abs(float64(i-j)))
			}
		}
		eventually(t, func() bool { return server.Exists("kith:dev:user:" + users[i]) })
		var b socket.TraceBody
		status, _ := tw.adminGet("/v1/users/"+inPath[i]+"/trace", &b)
		require.Equal(t, http.StatusOK, status)
		require.Equal(t, p.user, b.User)
		for _, format := range []string{"json", "geojson", "gpx", "csv"} {
			status, _ := tw.operator(http.MethodGet, "/v1/users/"+inPath[i]+"/history?format="+format, nil)
			require.Equal(t, http.StatusOK, status)
		}
	}
	require.NoError(t, people[0].Friend(t.Context(), "remove", users[2]))
	people[2].sees("gone " + users[0] + " unfriended")
	status, _ := tw.operator(http.MethodDelete, "/v1/users/"+inPath[1], nil)
	require.Equal(t, http.StatusNoContent, status)
	people[3].sees("gone " + users[1] + " offline")
}
