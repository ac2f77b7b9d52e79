package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/node/backing"
	"github.com/kith-nearby/kith/internal/node/probe"
	"github.com/kith-nearby/kith/internal/wire"
)

// TestCluster_WebhooksOverlookThatSomebodyMoves to another node, since theirs has died. Who
// does not come back has gone, for both sides.
func TestCluster_WebhooksOverlookThatSomebodyMoves(t *testing.T) {
	t.Parallel()
	r := newJobsTown(t, 10*time.Second)
	r.open()
	r.as("alice", 0).at(0)
	r.as("bob", 1).at(100)
	r.as("carol", 1).connect("phone").at(200)
	r.hook.hearsOfAlice("near", "near")
	r.kill(1)
	r.as("bob", 2).at(110)
	r.hook.hearsOfAlice("near", "near gone")
}

// Nodes that share SQLite have no auditor. Their review counts from the end of the node.
func TestCommon_WebhooksReportTheUsersOfAKilledNodeGone(t *testing.T) {
	onOneNode(t, func(t *testing.T, tw *town) {
		b := newBackend(tw)
		b.hooks(&tw.cfg)
		ctx := probe.With(t.Context(), &probe.Probe{Settings: tw.settings})
		common, err := backing.Open(ctx, &tw.cfg, tw.opt.Log, tw.opt.Now, probe.From(ctx).Transport, nil)
		require.NoError(t, err)
		t.Cleanup(func() { assert.NoError(t, common.Close()) })
		tw.opt.Command.Parts = common
		tw.start().befriend("alice", "bob")
		tw.user("alice").at(0)
		tw.user("bob").at(100)
		returnWithin := tw.cfg.Presence.OfflineGrace + tw.cfg.Presence.FixInterval
		tw.wait(returnWithin + time.Second) // past the first review
		tw.kill(0)
		tw.open()
		tw.wait(returnWithin - time.Second)
		require.Equal(t, 2, b.count())
		b.hears(wire.FriendGone, "alice", "bob")
		b.hears(wire.FriendGone, "bob", "alice")
	})
}
