package scenarios

import (
	"testing"
	"time"
)

// All users are on the node that crashes, so no friend has their actors resumed. The fix
// interval exceeds the test's patience, so only the rule for crashes can end their views.
func TestAudit_ACrashedNodesViewsEndAfterTheGrace(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, 2*time.Second)
	r.cfg.Presence.FixInterval = 2 * patience
	r.open(0)
	r.as("alice", 0).connect("phone").at(0)
	r.as("bob", 0).connect("phone").at(100)
	r.as("carol", 0).connect("phone").at(200)
	r.hook.hearsOfAlice("near", "near")
	r.open(1)
	r.kill(0)
	r.hook.hearsOfAlice("near gone", "near gone")
}
