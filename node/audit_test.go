package node_test

import (
	"testing"
	"time"
)

// All users are on the node that crashes, so no friend has their actors resumed. The fix
// interval exceeds the test's patience, so only the rule for crashes can end their views.
func TestAudit_ACrashedNodesViewsEndAfterTheGrace(t *testing.T) {
	t.Parallel()
	r := newJobsRing(t, 2*time.Second)
	r.cfg.Presence.FixInterval = 2 * time.Minute
	r.open(0)
	r.as("alice", 0).connect(t, "phone").at(0)
	r.as("bob", 0).connect(t, "phone").at(100)
	r.as("carol", 0).connect(t, "phone").at(200)
	r.hears("near", "near")
	r.open(1)
	r.kill(0)
	r.hears("near gone", "near gone")
}
