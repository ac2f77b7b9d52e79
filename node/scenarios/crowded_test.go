package scenarios

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/socket"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

var hideChoice = msg{"choice": msg{"type": "share", "mode": "none"}}

// crowd exceeds gateway.connects_per_s.
func (c *caller) crowd() {
	for {
		if resp, _ := c.do(http.MethodGet, "/v1/ws", nil); resp.StatusCode == http.StatusServiceUnavailable {
			return
		}
	}
}

func TestCrowded_UsersStayWhileTheNodeRefusesConnections(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) { c.Gateway.ConnectsPerS = 5 })
		ann := tw.as("ann", anyNode)
		for _, name := range []string{"returns", "lost", "hides", "closes"} {
			tw.befriend("ann", name)
			s := tw.user(name).at(100)
			if tw.wait(time.Second); name == "closes" {
				require.NoError(t, s.ws.Close(websocket.StatusNormalClosure, ""))
			}
			s.hangUp()
		}
		ann.at(0)
		afterAGrace := func(want ...string) {
			t.Helper()
			for range 31 {
				ann.crowd()
				tw.wait(time.Second)
			}
			near := ann.near()
			require.Len(t, near, len(want))
			for _, name := range want {
				require.Contains(t, near, name)
			}
		}
		afterAGrace("returns", "lost", "hides")
		tw.as("hides", anyNode).ok(http.MethodPost, "/v1/me/choices", hideChoice)
		afterAGrace("returns", "lost")
		tw.wait(20 * time.Second)
		tw.user("returns")
		tw.wait(10 * time.Second)
		require.Len(t, ann.near(), 1)
		require.Contains(t, ann.near(), "returns")
	})
}

// The node refuses nobody here, as when its listen backlog overflows.
func TestCrowded_UsersStayWhileOthersReturnInSurges(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		tw.start()
		tw.befriend("ann", "bob")
		ann, bob := tw.user("ann").at(0), tw.user("bob").at(100)
		ann.sees("bob", 100)
		bob.hangUp()
		tw.wait(25 * time.Second)
		for i := range 210 {
			name := fmt.Sprint("user", i/7)
			tw.befriend(name)
			tw.as(name, anyNode).connect(fmt.Sprint("phone", i))
		}
		tw.wait(25 * time.Second)
		require.False(t, ann.sawGone())
		tw.wait(10 * time.Second)
		require.True(t, ann.sawGone())
	})
}

func TestCrowded_ADeadNodesUsersStayButCanHide(t *testing.T) {
	t.Parallel()
	tw := newRoutingTown(t, func(c *config.Config) { c.Presence.OfflineGrace, c.Gateway.ConnectsPerS = 3*time.Second, 2 })
	tw.befriend("alice", "suspended", "timed")
	tw.syncChanges()
	alice := tw.as("alice", 0)
	alice.at(0)
	shown := map[string]float64{"bob": 100, "carol": 200, "suspended": 300, "timed": 400}
	for user, distance := range shown {
		tw.as(user, 1).connect("phone").at(distance)
	}
	tw.as("timed", 1).ok(http.MethodPost, "/v1/me/choices", msg{"choice": msg{"type": "share", "mode": "exact", "then": "none", "until": tw.now.now().Add(time.Hour).UnixMilli()}})
	alice.sees(shown)
	for user := range shown {
		eventually(t, func() bool {
			e, _ := tw.slots[0].Cache.Lookup(t.Context(), presence.PublicID(user))
			return e.Located
		})
	}
	eventually(t, func() bool {
		tw.as("alice", 2).crowd()
		_, anywhere := socket.CrowdOf(tw.slots[0].Hub).Until()
		return !anywhere.IsZero()
	}, "a node does not learn that another is crowded")
	for _, n := range tw.nodes() { // a busy machine could miss the short grace between two announcements
		socket.CrowdOf(n.Hub).NoteRemote(time.Hour)
	}

	dead := tw.slots[1].Instance()
	tw.kill(1)
	for _, n := range tw.nodes() {
		eventually(t, func() bool {
			at, died := n.Others.DiedAt(dead)
			return died && time.Since(at) > 4*time.Second
		})
	}
	require.Len(t, alice.near(), len(shown))
	tw.as("carol", 2).ok(http.MethodPost, "/v1/me/choices", hideChoice)
	// Neither of these starts an actor that could tell alice.
	_, err := tw.slots[2].Store.Suspend(t.Context(), tw.id("suspended"))
	require.NoError(t, err)
	_, _, err = tw.slots[2].Store.ExpireAll(t.Context(), tw.id("timed"), presence.Millis(tw.now.now().Add(time.Hour).UnixMilli()))
	require.NoError(t, err)
	alice.sees(map[string]float64{"bob": 100})

	// Bob's last connection goes through another node, which must pass on that it was closed on purpose.
	phone := tw.as("bob", 2).connect("phone")
	tablet := tw.as("bob", 0).connect("tablet")
	require.Equal(t, phone.home(), tablet.home())
	require.Len(t, alice.near(), 1)
	require.NoError(t, phone.ws.Close(websocket.StatusNormalClosure, ""))
	eventually(t, func() bool { return tw.slots[2].Hub.Clients() == 0 })
	require.NoError(t, tablet.ws.Close(websocket.StatusNormalClosure, ""))
	alice.sees(nil)
}
