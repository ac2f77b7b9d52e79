package node

import (
	"testing"
	"time"

	"github.com/kith-nearby/kith/node/config"
)

// TestCluster_WebhooksOverlookThatSomebodyMoves to another node, since theirs has died. Who
// does not come back has gone, for both sides.
func TestCluster_WebhooksOverlookThatSomebodyMoves(t *testing.T) {
	t.Parallel()
	r := planTown(t, 3, nil)
	b := newBackend(r)
	r.start(b.hooks, shortGrace, func(c *config.Config) { c.Presence.FixInterval = time.Second })
	r.befriend("alice", "bob")
	r.befriend("alice", "carol")
	r.as("alice", 0).at(0)
	r.as("bob", 1).at(100)
	r.as("carol", 1).connect("phone").at(200)
	b.hearsOfAlice("near", "near")
	r.kill(1)
	r.as("bob", 2).at(110)
	b.hearsOfAlice("near", "near gone")
}
