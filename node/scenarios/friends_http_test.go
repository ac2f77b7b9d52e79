package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestFriendsOverHTTP(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, tw *town) {
		ann, bob := tw.start().browserOf("ann"), tw.as("bob", anyNode)
		socket := bob.connect("phone").at(0)
		ann.at(100)
		for _, ends := range []func(){
			func() { ann.expect(204, "DELETE /v1/me/friends/bob", nil) },
			func() { bob.expect(204, "DELETE /v1/me/friends/ann", nil) },
		} {
			ann.expect(204, "PUT /v1/me/friends/bob", nil)
			ann.expect(204, "PUT /v1/me/friends/bob", nil)
			require.Equal(t, []string{"ann"}, bob.people("requests"))
			ends()
			ends()
			require.Empty(t, append(bob.people("requests"), ann.people("asked")...))
		}
		ann.expect(204, "PUT /v1/me/friends/bob", nil)
		bob.expect(204, "PUT /v1/me/friends/ann", nil)
		socket.sees("ann", 100)
		ann.expect(204, "DELETE /v1/me/friends/bob", nil)
		bob.sees(nil)

		require.Equal(t, "ok", socket.request(msg{"type": "friend", "op": "block", "user": "ann"})["type"])
		require.Equal(t, ann.expect(404, "PUT /v1/me/friends/nobody", nil), ann.expect(404, "PUT /v1/me/friends/bob", nil))
		ann.expect(204, "DELETE /v1/me/friends/nobody", nil)
		ann.expect(400, "PUT /v1/me/friends/ann", nil)
		tw.holder(tw.pixelKey(anyNode, "ann"), anyNode).expect(403, "PUT /v1/me/friends/bob", nil)
	})
}

func TestFriendsOverHTTP_HaveTheRulesOfTheSocket(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Auth.ClientFriends = new(false) }).befriend("ann", "bob")
		ann := tw.as("ann", anyNode)
		ann.expect(403, "PUT /v1/me/friends/bob", nil)
		free := tw.refuseChoices()
		require.Contains(t, ann.expect(503, "DELETE /v1/me/friends/bob", nil), heldText)
		free()
		socket := ann.connect("phone")
		for socket.request(msg{"type": "friend", "op": "remove", "user": "nobody"})["type"] == "ok" {
			tw.wait(200 * time.Millisecond)
		}
		ann.expect(429, "DELETE /v1/me/friends/bob", nil)
	})
}
