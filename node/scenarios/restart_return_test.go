package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
)

// After a quick restart, session numbers continue from a bound that is ahead of the clock.
func TestRestart_AFriendWhoLeavesAndReturnsIsSeenAgain(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(shortGrace)
		n.befriend("alice", "bob")
		n.restart()
		bob, alice := n.user("bob").at(0), n.user("alice").at(100)
		bob.sees("alice", 100)
		alice.hangUp()
		n.wait(15 * time.Second)
		alice = n.user("alice").at(110)
		bob.sees("alice", 110)
		alice.sees("bob", 110)
	})
}

// An open map has the record of the devices read before the repeated fix arrives.
func TestRestart_ARepeatedFixShowsAUserWithTwoDevices(t *testing.T) {
	onOneNode(t, func(t *testing.T, n *town) {
		n.start(func(c *config.Config) { c.Presence.Far = true })
		n.befriend("alice", "bob")
		report := func(s *rawClient, metres float64) msg {
			ts := n.now.now().UnixMilli()
			fix := msg{"type": "fix", "seq": ts, "ts": ts, "lat": latNorth(metres), "lng": 13.4, "acc": 5}
			s.send(fix)
			n.wait(2 * time.Second)
			return fix
		}
		phone, tablet := n.as("alice", anyNode).connect("phone"), n.as("alice", anyNode).connect("tablet")
		report(phone, 22)
		report(tablet, 44)
		tablet.hangUp()
		n.wait(time.Second)
		last := report(phone, 66)
		n.restart()

		bob, phone := n.user("bob").at(0), n.as("alice", anyNode).connect("phone")
		phone.request(msg{"type": "far", "on": true})
		n.wait(time.Second)
		require.False(t, bob.saw("alice", 66), "she only looks at the map")
		phone.send(last)
		bob.sees("alice", 66)
		phone.sees("bob", 66)
	})
}
