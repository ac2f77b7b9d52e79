package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

func TestLastKnown_ACrashKeepsThePositionThatAFriendHasSeen(t *testing.T) {
	t.Parallel()
	type step func(*town)
	share := func(friend presence.PublicID, mode presence.Mode) step {
		return func(tw *town) {
			require.NoError(tw.t, tw.node.Accounts.Share(tw.t.Context(), tw.id("bob"), friend, mode, 0, nil))
		}
	}
	nothing := func(*town) {}
	for name, c := range map[string]struct {
		before, after step    // the last move, and the crash
		km            float64 // 0 = no position
	}{
		"the phone stays silent":         {nothing, nothing, 106},
		"a hide follows":                 {nothing, share("", presence.None), 0},
		"a hide from one friend follows": {nothing, share("ann", presence.None), 0},
		"the last move is hidden":        {share("", presence.None), share("", presence.Exact), 103},
		"it is hidden from one friend":   {share("ann", presence.None), share("ann", presence.Exact), 103},
	} {
		t.Run(name, func(t *testing.T) {
			onOneAndThreeNodes(t, func(_ *testing.T, tw *town) {
				tw.start(keepingLastKnown, func(c *config.Config) { c.History.Enabled = new(false) })
				tw.befriend("ann", "bob")
				// A socket would let the node save the position as it closes.
				ann, bob := tw.watcher("ann"), tw.phone("bob", false)
				move := func(metres float64) {
					tw.wait(time.Minute)
					bob.moves(metres)
					bob.send()
				}
				move(100_000)
				move(3000)
				ann.pinned(map[string]float64{"bob": 103})
				c.before(tw)
				move(3000)
				tw.wait(time.Second)

				for i := range tw.slots {
					tw.kill(i)
				}
				if tw.cluster != nil { // or another node would resume bob from his entry
					tw.cluster.FlushRedis()
				}
				ann.leave()
				tw.open()
				c.after(tw)
				ann = tw.watcher("ann")
				tw.wait(time.Minute)
				require.Equal(tw.t, c.km == 0, len(ann.Far()) == 0)
				require.InDelta(tw.t, c.km, ann.Far()["bob"].DistanceM/1000, 0.1)
			})
		})
	}
}
