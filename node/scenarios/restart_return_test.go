package scenarios

import (
	"testing"
	"time"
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
