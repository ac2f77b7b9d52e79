package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/httpapi"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
)

func (c *caller) storedUser(user string) httpapi.UserBody {
	return decodeAs[httpapi.UserBody](c.tw.t, c.ok(http.MethodGet, "/v1/users/"+user, nil))
}

func TestABackendCreatesAUserWithAShare(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		backend := tw.start().holder(nodetest.Key, anyNode)
		inAnHour := presence.Millis(time.Now().Add(time.Hour).UnixMilli())
		for user, share := range map[string]httpapi.ShareBody{
			"hidden": {Mode: "none"}, "area": {Mode: "area"}, "exact": {Mode: "exact"}, "timed": {Mode: "none", Until: inAnHour, Then: "area"},
		} {
			backend.expect(201, "PUT /v1/users/"+user, msg{"share": share})
			require.Equal(t, share, backend.storedUser(user).Share)
			backend.expect(200, "PUT /v1/users/"+user, backend.storedUser(user))
			require.Equal(t, share, backend.storedUser(user).Share)

			backend.expect(201, "POST /v1/users/invited-"+user+"/invites", msg{"share": share, "friends": []string{"bob"}})
			require.Equal(t, share, backend.storedUser("invited-"+user).Share)
			require.Equal(t, "exact", backend.storedUser("bob").Share.Mode)
		}
		for _, share := range []any{"none", msg{}, msg{"mode": "hidden"}, msg{"mode": "none", "until": inAnHour / 1000}} {
			backend.expect(400, "PUT /v1/users/invalid", msg{"share": share})
		}
		backend.expect(404, "GET /v1/users/invalid", nil)

		tw.befriend("bob", "hidden")
		tw.befriend("bob", "exact")
		tw.as("hidden", anyNode).at(100)
		tw.as("exact", anyNode).at(200)
		bob := tw.as("bob", anyNode)
		bob.at(0)
		bob.sees(map[string]float64{"exact": 200})

		backend.expect(200, "PUT /v1/users/exact", msg{"share": msg{"mode": "none"}})
		tw.wait(time.Minute)
		bob.sees(nil)
	})
}

func TestABackendCannotLoosenAShare(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		backend := tw.start().holder(nodetest.Key, anyNode)
		backend.expect(201, "PUT /v1/users/ann", msg{"name": "Ann"})
		tw.ask("ann", http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "area"}})
		before := backend.storedUser("ann")
		inAnHour := time.Now().Add(time.Hour).UnixMilli()
		for _, share := range []msg{{"mode": "exact"}, {"mode": "exact", "until": inAnHour}, {"mode": "none", "until": inAnHour, "then": "exact"}} {
			for _, call := range []string{"PUT /v1/users/ann", "POST /v1/users/ann/invites"} {
				require.Contains(t, backend.expect(409, call, msg{"name": "Anna", "share": share}), `"field":"share"`)
			}
		}
		backend.expect(200, "PUT /v1/users/ann", msg{"user": "other", "created": 1})
		require.Equal(t, before, backend.storedUser("ann"))
	})
}

func TestABackendCreatesASuspendedUser(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		backend := tw.start().holder(nodetest.Key, anyNode)
		backend.expect(201, "PUT /v1/users/ann", msg{"suspended": true})
		require.True(t, backend.storedUser("ann").Suspended)
		backend.expect(200, "PUT /v1/users/ann", msg{"suspended": false})
		require.True(t, backend.storedUser("ann").Suspended, "only the call for suspensions lifts one")
	})
}

func TestNoCallIgnoresARestriction(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		ann, backend := tw.start(memberInvites).browserOf("ann"), tw.holder(nodetest.Key, anyNode)
		backend.expect(201, "PUT /v1/users/bob", nil)
		ann.expect(201, "PUT /v1/rooms/ride", nil)
		hidden, soon := msg{"mode": "none"}, time.Now().Add(time.Minute).UnixMilli()
		for _, c := range []struct {
			by    *caller
			call  string
			field string
			body  msg
		}{
			{backend, "PUT /v1/users/ann/friends/bob", "share", msg{"user": "bob", "share": hidden}},
			{backend, "PUT /v1/users/ann/friends/bob", "share", msg{"share": msg{"mode": "exact", "until": soon}}},
			{backend, "PUT /v1/users/ann/friends/bob", "until", msg{"until": soon}},
			{backend, "PUT /v1/users/ann/friends", "share", msg{"friends": []string{"bob"}, "share": hidden}},
			{backend, "POST /v1/users/ann/invites", "expires", msg{"expires": soon}},
			{backend, "POST /v1/users/ann/invites", "suspended", msg{"suspended": true}},
			{backend, "POST /v1/users/ann/devices", "for_s", msg{"device": "pixel", "for_s": 60}},
			{ann, "PUT /v1/me", "share", msg{"name": "Ann", "share": hidden}},
			{ann, "PUT /v1/me/friends/bob", "share", msg{"share": hidden}},
			{ann, "POST /v1/me/devices", "until", msg{"device": "pixel", "until": soon}},
			{ann, "POST /v1/me/invites", "expires", msg{"expires": soon}},
			{ann, "POST /v1/me/links", "until", msg{"until": soon}},
			{ann, "POST /v1/me/links", "share", msg{"share": msg{"mode": "area"}}},
			{ann, "PUT /v1/me/strangers", "until", msg{"until": soon}},
			{ann, "PUT /v1/me/strangers", "on", msg{"on": false}},
			{ann, "DELETE /v1/me/strangers", "end_matches", msg{"end_matches": true}},
			{ann, "PUT /v1/rooms/ride", "for_s", msg{"for_s": 60}},
			{ann, "POST /v1/rooms/ride/invites", "for_s", msg{"for_s": 60}},
		} {
			require.Contains(t, c.by.expect(400, c.call, c.body), `"field":"`+c.field+`"`, c.call)
			tw.wait(time.Second)
		}
		require.JSONEq(t, `{"friends":[]}`, backend.ok(http.MethodGet, "/v1/users/ann/friends", nil))

		// These ask for nothing that the call does not do.
		backend.expect(204, "PUT /v1/users/ann/friends/bob", msg{"user": "bob", "share": msg{"mode": "exact"}, "until": nil})
		backend.expect(204, "PUT /v1/users/ann/friends/bob", "no JSON")
		ann.ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "area"}})
		ann.expect(204, "PUT /v1/me", ann.ok(http.MethodGet, "/v1/me", nil))
	})
}
