package scenarios

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/nodetest"
)

// rest makes a call as a user, or as "operator", and decodes the answer.
func (tw *town) rest(who, method, path string, body any) (int, msg) {
	tw.t.Helper()
	token := nodetest.Key
	if who != "operator" {
		token = tw.token(who)
	}
	status, answer := tw.call(method, path, token, body)
	return status, decodeAs[msg](tw.t, cmp.Or(answer, "{}"))
}

func TestRoomsOverHTTP(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice, bob := n.user("alice"), n.user("bob")
		for i, c := range []struct {
			who, method, path string
			body              any
			status            int
			code              string
		}{
			{"alice", "PUT", "/v1/rooms/r", msg{"name": "Ride", "capacity": 5}, 201, ""},
			{"alice", "PUT", "/v1/rooms/r", msg{"open": false}, 200, ""},
			{"bob", "PUT", "/v1/rooms/r", msg{"name": "Mine"}, 409, "conflict"},
			{"bob", "GET", "/v1/rooms/r", nil, 404, "not_found"},
			{"bob", "DELETE", "/v1/rooms/r", nil, 404, "not_found"},
			{"bob", "POST", "/v1/rooms/r/invites", nil, 404, "not_found"},
			{"alice", "GET", "/v1/rooms/a%20b", nil, 400, "bad_field"},
			{"alice", "PUT", "/v1/rooms/s", msg{"capacity": 1}, 400, "bad_field"},
			{"alice", "PUT", "/v1/rooms/s", msg{"until": 5}, 400, "bad_time"},
			{"alice", "PUT", "/v1/rooms/s", msg{"until": in(-time.Minute)}, 400, "bad_time"},
			{"alice", "PUT", "/v1/rooms/s", msg{"owner": "bob"}, 400, "bad_field"},
			{"alice", "PUT", "/v1/rooms/s", msg{"name": fmt.Sprintf("%065d", 1)}, 413, "too_large"},
			{"alice", "POST", "/v1/rooms/r/invites", msg{"uses": -1}, 400, "bad_field"},
			{"alice", "GET", "/v1/rooms?cursor=%20", nil, 400, "bad_field"},
			{"operator", "PUT", "/v1/rooms/s", nil, 400, "bad_field"},
			{"operator", "PUT", "/v1/rooms/s", msg{"owner": "nobody"}, 404, "not_found"},
			{"operator", "PUT", "/v1/rooms/s", msg{"owner": "bob"}, 201, ""},
			{"operator", "PUT", "/v1/rooms/s", msg{"owner": "alice"}, 409, "conflict"},
		} {
			status, got := n.rest(c.who, c.method, c.path, c.body)
			require.Equal(t, c.status, status, "%d: %v", i, got)
			if c.code != "" {
				require.Equal(t, c.code, got["code"], "%d: %v", i, got)
			}
		}
		_, got := n.rest("alice", "GET", "/v1/rooms/r", nil)
		require.Equal(t, []any{"Ride", 5.0, false, "alice", "owner", 0.0}, []any{got["name"], got["capacity"], got["open"], got["owner"], got["role"], got["peers"]})

		// What is changed here is seen there at once, and the owner of a room joins like others.
		alice.do("join", msg{"room": "r"})
		require.Equal(t, "owner", alice.event("state")["role"])
		_, got = n.rest("alice", "POST", "/v1/rooms/r/invites", msg{"role": "member"})
		bob.do("join", msg{"room": "r", "invite": got["invite"]})
		bob.event("state")
		n.rest("operator", "PUT", "/v1/rooms/r", msg{"name": "Walk"})
		require.Equal(t, "Walk", bob.event("state")["name"])

		list := func(who string) (all []any) {
			_, got := n.rest(who, "GET", "/v1/rooms", nil)
			for _, r := range got["rooms"].([]any) {
				all = append(all, r.(map[string]any)["room"])
			}
			return all
		}
		require.Equal(t, []any{"r"}, list("alice"))
		require.Equal(t, []any{"r", "s"}, list("bob"))
		require.Equal(t, []any{"r", "s"}, list("operator"))
		for i := range 101 {
			if i%20 == 0 {
				n.rest("operator", "PUT", fmt.Sprintf("/v1/users/u%d", i/20), nil)
			}
			status, got := n.rest("operator", "PUT", fmt.Sprintf("/v1/rooms/t%03d", i), msg{"owner": fmt.Sprintf("u%d", i/20)})
			require.Equal(t, 201, status, "%v", got)
		}
		_, got = n.rest("operator", "GET", "/v1/rooms", nil)
		require.Len(t, got["rooms"], 100)
		_, got = n.rest("operator", "GET", "/v1/rooms?cursor="+got["next"].(string), nil)
		require.Len(t, got["rooms"], 3)
		require.Nil(t, got["next"])

		status, _ := n.rest("alice", "DELETE", "/v1/rooms/r", nil)
		require.Equal(t, 204, status)
		require.Equal(t, "closed", bob.event("closed")["reason"])
	})
}
