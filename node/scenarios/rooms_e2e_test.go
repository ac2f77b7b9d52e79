package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestRoomWithAGuest(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, n *town) {
		n.start()
		alice, bob := n.user("alice"), n.user("bob")
		alice.fix(1, 52.5, 13.4)
		alice.do("create", msg{"room": "first", "open": true})
		alice.event("state")
		alice.finds("first", "alice", 52.5) // nothing is shown before her shares are loaded
		room := alice.do("create", msg{"name": "Ride", "open": true})["room"].(string)
		state := alice.event("state")
		require.Equal(t, "Ride", state["name"])
		require.Equal(t, "owner", state["role"])
		require.Equal(t, 52.5, peers(state)["alice"]["lat"], "the last known position is shown at once")
		require.Equal(t, []any{}, state["pins"])
		require.Equal(t, []any{}, state["messages"])

		bob.do("join", msg{"room": room})
		state = bob.event("state")
		require.Equal(t, 52.5, peers(state)["alice"]["lat"], "at any distance, and no friends")
		require.Equal(t, "bob", alice.event("peer")["peer"].(map[string]any)["user"])
		bob.fix(1, -33.8, 151.2)
		alice.seesPeer("bob", -33.8)

		invite := alice.do("invite", msg{"room": room})
		require.True(t, slices.ContainsFunc(n.nodes(), func(node *Node) bool {
			return strings.HasPrefix(invite["url"].(string), node.PublicURL()+"/#")
		}), invite["url"])
		sam := n.anonymous().dial(msg{"invite": invite["invite"], "name": "Sam"})
		hello := sam.await("connected", nil)
		require.Regexp(t, "^guest~", hello["user"])
		require.Equal(t, room, hello["room"])
		state = sam.event("state")
		require.Equal(t, "guest", state["role"])
		require.Equal(t, -33.8, peers(state)["bob"]["lat"])
		require.Equal(t, "Sam", peers(state)[hello["user"].(string)]["name"])
		require.Equal(t, "Sam", bob.event("peer")["peer"].(map[string]any)["name"])
		sam.fix(1, 1, 2)
		bob.seesPeer(hello["user"].(string), 1)

		said := sam.do("send", msg{"room": room, "text": "hello"})
		for _, p := range []*rawClient{alice, bob, sam} {
			m := p.event("message")
			require.Equal(t, said["n"], m["n"])
			require.Equal(t, "hello", m["text"])
			require.Equal(t, hello["user"], m["user"])
		}
	})
}

// What a room is outlives a restart, and who was there is there again without a join.
func TestRoomOutlivesARestart(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(shortGrace, func(c *config.Config) { c.Node.DrainWithin = time.Second }) // or the grace would end during the drain
		alice, bob := n.user("alice"), n.user("bob")
		alice.do("create", msg{"room": "r", "name": "Ride", "capacity": 3, "open": true})
		alice.event("state")
		bob.do("join", msg{"room": "r"})
		alice.do("pin", msg{"room": "r", "key": "meet", "lat": 1, "lng": 2, "name": "Here"})
		invite := alice.do("invite", msg{"room": "r"})["invite"]
		sam := n.anonymous().guest(invite, "Sam")
		sam.do("send", msg{"room": "r", "text": "in memory only"})
		before := alice.look("r")

		n.restart()
		alice = n.user("alice")
		after := alice.event("state")
		require.Greater(t, after["v"], before["v"])
		require.Greater(t, after["n"], before["n"])
		require.Equal(t, []any{}, after["messages"])
		for _, field := range []string{"name", "role", "until", "capacity", "pins"} {
			require.Equal(t, before[field], after[field])
		}
		again := n.anonymous().dial(msg{"token": sam.hello["token"]})
		again.event("state")
		require.Equal(t, sam.hello["user"], alice.event("peer")["peer"].(map[string]any)["user"])
		require.Equal(t, after["n"].(float64)+1, again.do("send", msg{"room": "r", "text": "on"})["n"])

		// Bob does not come back, and his place is free once he cannot any more.
		eve := n.user("eve")
		require.Eventually(t, func() bool { return eve.call("join", msg{"room": "r"})["type"] == "ok" }, patience, 250*time.Millisecond)
		n.user("tom").refused("too_many", "join", msg{"room": "r"})
		bob = n.user("bob")
		bob.refused("not_found", "send", msg{"room": "r", "text": "?"})
	})
}
