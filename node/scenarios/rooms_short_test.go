package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Bob has two devices, of which one has asked for short events.
func TestRoom_AKickOrAnEditIsAShortEventOrAState(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		old, author := n.user("bob"), n.user("max")
		old.do("create", msg{"room": "r", "open": true})
		app := n.anonymous().dial(msg{"token": n.token("bob"), "device": "app", "rooms": true, "short_events": true})
		app.event("state")
		author.look("r")
		author.do("send", msg{"room": "r", "text": "spam"})
		old.do("send", msg{"room": "r", "text": "stop it"})
		n.wait(time.Second)
		old.roomEvents()
		app.roomEvents()

		old.do("kick", msg{"room": "r", "user": "max"})
		require.Equal(t, "max", app.event("retracted")["user"])
		left := old.event("state")["messages"].([]any)
		require.Len(t, left, 1)
		require.Equal(t, "stop it", left[0].(map[string]any)["text"])

		n.as("bob", anyNode).ok(http.MethodPut, "/v1/rooms/r", msg{"name": "Walk", "capacity": 5})
		edited, state := app.event("edited"), old.event("state")
		require.Equal(t, "Walk", edited["name"])
		for _, field := range []string{"name", "until", "capacity"} {
			require.Equal(t, state[field], edited[field], field)
		}
		n.wait(time.Minute)
		require.NotContains(t, app.roomEvents(), "state")
		require.Subset(t, []string{"left", "positions"}, old.roomEvents())
	})
}
