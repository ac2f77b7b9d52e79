package scenarios

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// finds waits until the state of a room shows a user at a latitude.
func (p *rawClient) finds(room, user string, lat float64) {
	p.t.Helper()
	require.Eventually(p.t, func() bool { return peers(p.look(room))[user]["lat"] == lat }, patience, 250*time.Millisecond)
}

func TestRoomMemberWithoutASocket(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		report := func(lat float64) {
			status, got := n.rest("alice", "POST", "/v1/fixes", msg{"fixes": []msg{{"seq": in(0), "ts": in(0), "lat": lat, "lng": 13.4}}})
			require.Equal(t, []any{http.StatusOK, 1.0}, []any{status, got["accepted"]}, got)
		}
		bob := n.user("bob")
		n.rest("alice", "PUT", "/v1/rooms/before", msg{"open": true})
		report(52.5)
		bob.finds("before", "alice", 52.5)
		n.rest("operator", "PUT", "/v1/rooms/after", msg{"owner": "alice", "open": true})
		bob.finds("after", "alice", 52.5)

		n.restart()
		report(52.5001)
		n.user("bob").finds("before", "alice", 52.5001)
	})
}

func TestRoomGuestNames(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start(often)
		alice := n.user("alice")
		alice.do("create", msg{"room": "r", "open": true})
		alice.event("state")
		sam := n.anonymous().guest(alice.do("invite", msg{"room": "r"})["invite"], "Sam")
		alice.event("peer")
		sam.do("join", msg{"room": "r", "name": "Samira"})
		require.Equal(t, "Samira", alice.event("peer")["peer"].(map[string]any)["name"])
		require.Equal(t, "Samira", peers(sam.look("r"))[sam.hello["user"].(string)]["name"], "a join without a name keeps it")

		sam.do("send", msg{"room": "r", "text": "bye"})
		sam.do("leave", msg{"room": "r"})
		alice.event("left")
		require.Equal(t, "Samira", n.user("bob").look("r")["messages"].([]any)[0].(map[string]any)["name"])
	})
}

func TestRoomKeepsTheOwnersSeat(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start()
		alice, bob := n.user("alice"), n.user("bob")
		alice.do("create", msg{"room": "r", "capacity": 2, "open": true})
		bob.look("r")
		alice.hangUp()
		eventually(t, func() bool {
			_, got := n.rest("operator", "GET", "/v1/rooms/r", nil)
			return got["peers"] == 1.0
		})
		require.Equal(t, "The room is full.", n.user("eve").refused("too_many", "join", msg{"room": "r"})["message"])
		require.Len(t, n.user("alice").look("r")["peers"], 2)
	})
}

// At the default limits: seven session descriptions and their ICE candidates.
func TestRoomCarriesTheStartOfACall(t *testing.T) {
	onOneNodeOrMore(t, func(t *testing.T, n *town) {
		n.start()
		alice, bob := n.user("alice"), n.user("bob")
		alice.do("create", msg{"room": "r", "open": true})
		bob.look("r")
		var signals []string
		for i := range 200 {
			size := 300
			if i < 7 {
				size = 10_000
			}
			signals = append(signals, fmt.Sprint(i, strings.Repeat("x", size)))
			alice.send(msg{"type": "room", "op": "signal", "id": fmt.Sprint(i), "room": "r", "to": "bob", "data": signals[i]})
		}
		alice.do("send", msg{"room": "r", "text": "other frames still pass"})
		for _, m := range alice.seen {
			require.NotEqual(t, "error", m["type"], m)
		}
		for _, data := range signals {
			require.Equal(t, data, bob.event("signal")["data"])
		}
	})
}
