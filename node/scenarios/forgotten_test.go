package scenarios

import (
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/node/config"
)

// TestNode_KeepsItsUsersWhateverRedisForgets: without gossip nobody else has the users
// of this node, so they notice nothing if Redis comes back with old data, or if the
// node's life has ended there.
func TestNode_KeepsItsUsersWhateverRedisForgets(t *testing.T) {
	t.Parallel()
	const registry, tombstones = "kith:dev:{live}:instance:n1", "kith:dev:{live}:tombstones"
	for name, test := range map[string]struct {
		happens func(*miniredis.Miniredis, model.Instance)
		ends    bool // the life
	}{
		"an old snapshot": {func(r *miniredis.Miniredis, _ model.Instance) {
			r.HSet(registry, "epoch", "1", "boot", "of-yesterday")
		}, false},
		"nothing is left": {func(r *miniredis.Miniredis, _ model.Instance) { r.FlushAll() }, false},
		"it was declared dead": {func(r *miniredis.Miniredis, i model.Instance) {
			// The score is the time of death: the reaper may drop an old tombstone before the next heartbeat.
			_, err := r.ZAdd(tombstones, float64(time.Now().UnixMilli()), i.String())
			require.NoError(t, err)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := miniredis.RunT(t)
			tw := newTown(t, func(c *config.Config) {
				c.Redis.URL, c.Liveness = "redis://"+server.Addr(), quickly()
				c.Presence.FixInterval = 200 * time.Millisecond
			})
			tw.befriend("ann", "bob")
			ann, bob := tw.person("ann", "phone"), tw.person("bob", "phone")
			ann.at(0)
			bob.at(100)
			ann.sees("near bob")
			bob.sees("near ann")
			first := tw.node.Instance()

			test.happens(server, first)
			if test.ends {
				eventually(t, func() bool { return tw.node.Instance() != first })
			}
			eventually(t, func() bool {
				return strings.HasSuffix(tw.node.Instance().String(), "#"+server.HGet(registry, "epoch"))
			}, "it is in the registry again")
			eventually(t, func() bool {
				entry, _ := server.Get("kith:dev:user:ann")
				return strings.Contains(entry, tw.node.Instance().String())
			}, "users are written again")
			require.Equal(t, test.ends, tw.node.Instance() != first)
			bob.at(200)
			ann.seesAt("bob", 200)
			require.Empty(t, ann.has())
			require.Empty(t, ann.disconnects(), "nobody was disconnected")
			require.Empty(t, bob.disconnects())
		})
	}
}
