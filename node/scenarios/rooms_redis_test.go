package scenarios

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/redisbridge"
)

// Redis says which instance serves a room and how many are there. Rooms go on without it.
func TestRoomsStandInRedis(t *testing.T) {
	t.Parallel()
	server := startRedis(t)
	n := newTown(t, often, func(c *config.Config) {
		c.Redis.URL, c.Redis.Stage, c.Liveness = server.url(), "rooms", quickly()
	})
	bridge, err := redisbridge.Open(t.Context(), redisbridge.Options{URL: server.url(), Stage: "rooms", Liveness: registry.Config(n.cfg.Liveness)})
	require.NoError(t, err)
	t.Cleanup(func() { _ = bridge.Close() })
	stands := func(room presence.RoomID, owner model.Instance, peers int) {
		t.Helper()
		var row registry.RoomRow
		eventually(t, func() bool {
			reply, err := bridge.Do(t.Context(), registry.ReadRoom{Room: room, Stale: 60_000})
			row, _ = reply.(registry.RoomRow)
			return err == nil && row.Owner == owner && row.Peers == peers
		}, "%v", &row)
	}
	alice, bob := n.user("alice"), n.user("bob")
	alice.do("create", msg{"room": "r", "open": true})
	bob.do("join", msg{"room": "r"})
	stands("r", n.node.Instance(), 2)
	bob.do("leave", msg{"room": "r"})
	stands("r", n.node.Instance(), 1)

	server.do("FLUSHALL")
	stands("r", n.node.Instance(), 1)
	bob.do("join", msg{"room": "r"})
	stands("r", n.node.Instance(), 2)

	server.do("CLIENT", "PAUSE", "2000", "ALL")
	bob.do("send", msg{"room": "r", "text": "without redis"})
	alice.event("message")
	bob.do("leave", msg{"room": "r"})
	stands("r", n.node.Instance(), 1)

	alice.do("close", msg{"room": "r"})
	stands("r", model.Instance{}, 0)
	alice.do("create", msg{"room": "s", "open": true})
	stands("s", n.node.Instance(), 1)
	alice.hangUp()
	bob.hangUp()
	eventually(t, func() bool { return n.node.Ready.NotReady() == "" }, "a paused instance releases nothing")
	n.close()
	stands("s", model.Instance{}, 0)
}
