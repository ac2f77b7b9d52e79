package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Bob has two devices, of which one has asked for retractions.
func TestKick_RetractsByAnEventOrAState(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		old, author := n.user("bob"), n.user("max")
		old.do("create", msg{"room": "r", "open": true})
		app := n.anonymous().dial(msg{"token": n.token("bob"), "device": "app", "rooms": true, "retractions": true})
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
		n.wait(time.Minute)
		require.NotContains(t, app.roomEvents(), "state")
		require.NotContains(t, old.roomEvents(), "retracted")
	})
}
