package scenarios

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

func TestH3_WhyNamesABrokenLink(t *testing.T) {
	onNodes(t, 3, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		tw.as("ann", 1).connect("phone").at(0)
		bob := tw.as("bob", 2).connect("phone").at(30_000)
		for _, cut := range []func(a, b int){tw.cluster.CutLink, tw.cluster.RefuseLink} {
			bob.at(30_000)
			tw.wait(time.Second)
			for slot := range tw.slots {
				require.Equal(t, "too_far", tw.why(slot, "ann", "bob").Reason)
			}
			cut(1, 2)
			bob.at(0)
			for _, pause := range []time.Duration{time.Second, time.Minute} { // before and after the nodes notice
				tw.wait(pause)
				require.Equal(t, "ann does not see bob, because their nodes, n1 and n2, have no working link (see kith status).", tw.why(0, "ann", "bob").Text)
				require.Empty(t, tw.why(1, "ann", "bob").Reason, "this node cannot ask the other")
			}
			tw.heal()
			tw.wait(15 * time.Second)
			require.True(t, tw.why(0, "ann", "bob").Visible)
		}
	})
}

func TestH3_WhyNamesARestrictionThatWasNotStored(t *testing.T) {
	onNodes(t, 2, func(t *testing.T, tw *town) {
		tw.start().befriend("ann", "bob")
		tw.as("ann", 0).connect("phone").at(0)
		bob := tw.as("bob", 1).connect("phone").at(30_000)
		tw.cluster.StopDatabase()
		require.Equal(t, "error", bob.tryRequest(msg{"type": "share", "mode": "none"})["type"])
		tw.loseRetries() // or the node would store the hide as soon as the database is back
		tw.cluster.Heal()
		tw.wait(2 * time.Second)
		bob.at(0)
		tw.wait(time.Second)
		for _, got := range []string{tw.why(0, "ann", "bob").Text, tw.why(1, "ann", "bob").Text, tw.why(0, "bob", "ann").Text} {
			require.Contains(t, got, "a restriction of bob could not be stored")
		}
		bob.request(msg{"type": "share", "mode": "exact"})
		tw.wait(2 * time.Second)
		bob.at(10)
		tw.wait(time.Second)
		require.True(t, tw.why(0, "ann", "bob").Visible)
	})
}

func TestH4_WhyNamesTheOtherPlaces(t *testing.T) {
	onNodes(t, 2, func(t *testing.T, tw *town) {
		tw.start(func(c *config.Config) {
			c.Presence.Far, c.Presence.LastKnown, c.Presence.StaleAfter = true, time.Hour, time.Hour
		})
		says := func(want string) {
			t.Helper()
			tw.wait(2 * time.Second)
			for slot := range tw.slots {
				require.Equal(t, want, tw.why(slot, "ann", "bob").Text)
			}
		}
		ann, bob := tw.as("ann", 0).connect("phone").at(0), tw.as("bob", 1).connect("phone").at(0)
		const strangers = ", but not in the nearby view, because they are not friends."
		for _, s := range []*rawClient{ann, bob, tw.user("cy").at(0), tw.user("dan").at(0)} {
			s.request(msg{"type": "strangers", "on": true})
		}
		tw.tickStrangers()
		tw.tickStrangers()
		says("ann sees bob in the list of strangers" + strangers)
		ann.request(msg{"type": "strangers", "on": false})

		const optedOut = ", because they are not friends, and ann has not opted in to meet strangers."
		ann.request(msg{"type": "room", "op": "create", "room": "trip-to-the-lake", "open": true})
		says("ann does not see bob" + optedOut)
		bob.request(msg{"type": "room", "op": "join", "room": "trip-to-the-lake"})
		says("ann sees bob in room trip-to-the-lake, but not in the nearby view" + optedOut)
		bob.request(msg{"type": "room", "op": "position", "room": "trip-to-the-lake", "on": false})
		says("ann does not see bob" + optedOut)
		bob.request(msg{"type": "room", "op": "leave", "room": "trip-to-the-lake"})

		tw.befriend("ann", "bob")
		bob.at(30_000)
		says("ann sees bob among the far friends, but not in the nearby view, because bob is outside the viewer's radius of 8.05 km.")
		tw.as("bob", 1).ok(http.MethodPost, "/v1/me/sos", nil)
		bob.hangUp()
		tw.wait(2 * time.Minute)
		says("ann sees bob at a last known position and in an SOS, but not in the nearby view, because bob is offline.")
	})
}
