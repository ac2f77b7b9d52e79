package scenarios

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/node/doctor"
	"github.com/kith-nearby/kith/internal/push"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
)

func awaitStatus(t *testing.T, n *Node, check func(*assert.CollectT, ports.ClusterInfo)) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		info, err := n.Overview.Cluster(t.Context())
		require.NoError(c, err)
		check(c, info)
	}, patience, poll)
}

// awaitLinked waits until every node reports a link between each pair of them.
func awaitLinked(t *testing.T, nodes ...*Node) {
	t.Helper()
	for _, n := range nodes {
		awaitStatus(t, n, func(c *assert.CollectT, info ports.ClusterInfo) {
			require.Len(c, info.Members, len(nodes))
			require.Empty(c, info.Partial)
			require.NotNil(c, info.Lease)
			for i, m := range info.Members {
				require.Equal(c, nodes[i].Instance(), m.Instance)
				require.Equal(c, len(nodes)-1, m.Links)
			}
		})
	}
}

func TestAdmission_RefusesOnlyTheNewcomer(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil).configure(onPostgres(t))
	tw.open(1)
	cfg, running := tw.cfg, tw.slots[1]
	awaitLinked(t, running)
	instance := running.Instance()
	otherDatabase, otherRedis := pgtest.URL(t), "redis://"+miniredis.RunT(t).Addr()
	for _, tc := range []struct {
		name, reason string
		change       func(*config.Config)
	}{
		{"secret", "different cluster.secret", func(c *config.Config) { c.Cluster.Secret += "!" }},
		{"stage", "in use by the cluster with redis.stage dev", func(c *config.Config) { c.Redis.Stage = "prod" }},
		{"database", "n1 uses a different database", func(c *config.Config) { c.Store.URL = otherDatabase }},
		{"redis", "with a different Redis", func(c *config.Config) { c.Redis.URL = otherRedis }},
		{"strangers", "strangers.min_people is 1 here and 3 on node n1", func(c *config.Config) { c.Strangers.MinPeople = 1 }},
		{"single", "in use by the cluster", func(c *config.Config) { c.Cluster.Secret, c.Redis.URL = "", "" }},
		{"n1", "a node named n1 is already running", func(*config.Config) {}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			cfg := cfg
			cfg.Node.Name = tc.name
			tc.change(&cfg)
			n, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
			if err == nil { // the first check timed out on a busy machine
				defer n.Kill()
				eventually(t, func() bool { return len(n.Failed()) > 0 })
				err = <-n.Failed()
			}
			require.ErrorContains(t, err, tc.reason)
			require.Empty(t, running.Failed())
			require.Equal(t, instance, running.Instance())
			if tc.name == "n1" { // doctor also runs beside its own node
				tc.reason = "has the same secret, database and settings"
			}
			require.EventuallyWithT(t, func(c *assert.CollectT) {
				require.Contains(c, fmt.Sprint(doctor.LookAtPostgres(t.Context(), &cfg)), tc.reason)
			}, patience, poll)
		})
	}
}

func TestAdmission_OneSingleNodePerDatabase(t *testing.T) {
	t.Parallel()
	empty := pgtest.Empty(t)
	tw := planTown(t, 1, nil).configure(func(c *config.Config) { c.Store.URL = empty })
	cfg := tw.cfg
	for range 2 {
		require.Contains(t, fmt.Sprint(doctor.LookAtPostgres(t.Context(), &cfg)), "will be created", "doctor creates nothing")
	}
	tw.open()
	_, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.DiscardHandler)})
	require.ErrorContains(t, err, "in use by the single node n1")
	tw.kill(0)
	tw.open()
}

func TestAdmission_WarnsOfClockSkew(t *testing.T) {
	t.Parallel()
	tw, _, _ := routedPair(t, 3*time.Second)
	eventually(t, func() bool { return strings.Contains(tw.log.String(), "clock skew") })
}

func TestClusterStatus_NamesSilentAndReapedNodes(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil).start(onPostgres(t), fastTakeover)
	n1, n2 := tw.slots[0], tw.slots[1]
	awaitLinked(t, n1, n2)
	probe := registry.Probe{Life: registry.Life{Instance: n2.Instance()}} // without a public address
	eventually(t, func() bool { return n1.Place.Probe(t.Context(), probe) })

	n2.Others.Peers.Close()
	awaitStatus(t, n1, func(c *assert.CollectT, info ports.ClusterInfo) {
		require.Equal(c, []string{n2.Config.Node.Name}, info.Partial)
	})
	tw.kill(1)
	tw.open(1)
	awaitStatus(t, tw.slots[1], func(c *assert.CollectT, info ports.ClusterInfo) {
		require.NotNil(c, info.LastReap)
		require.Equal(c, n2.Instance(), info.LastReap.Instance)
		require.Equal(c, "superseded", info.LastReap.Reason)
	})
}

// After an outage longer than liveness.stale, an empty Redis gives every node a new epoch.
func TestAdmission_UsersSurviveALostRegistry(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil).start(onPostgres(t), fastTakeover, func(c *config.Config) { c.Presence.FixInterval = time.Second })
	cfg, redis, n1, n2 := tw.cfg, tw.redis, tw.slots[0], tw.slots[1]
	awaitLinked(t, n1, n2)
	tw.befriend("alice", "bob")
	tw.url = n1.PublicURL()
	alice := tw.person("alice", "phone")
	tw.url = n2.PublicURL()
	bob := tw.person("bob", "phone")
	alice.at(0)
	bob.at(100)
	alice.seesAt("bob", 100)

	before1, before2 := n1.Instance(), n2.Instance()
	redis.SetError("LOADING Redis is loading the dataset in memory")
	task.Pause(t.Context(), cfg.Liveness.Stale+cfg.Liveness.Heartbeat)
	require.True(t, n1.Place.Paused())
	require.NotEqual(t, ports.Fenced, n1.Ready.NotReady())
	bob.at(200)
	alice.seesAt("bob", 200)

	redis.FlushAll()
	redis.SetError("")
	eventually(t, func() bool { return n1.Instance() != before1 && n2.Instance() != before2 })
	awaitLinked(t, n1, n2)
	task.Pause(t.Context(), 3*cfg.Presence.FixInterval) // lets the resyncs finish
	bob.at(300)
	alice.seesAt("bob", 300)
	require.Equal(t, []string{"near bob"}, alice.has())
	require.Equal(t, []string{"near alice"}, bob.has())
}

func TestAdmission_WarnsOfAnotherPushKey(t *testing.T) {
	t.Parallel()
	tw := planTown(t, 2, nil).configure(onPostgres(t))
	tw.open(0)
	tw.cfg.Push.PrivateKey = config.Secret(push.NewKey())
	eventually(t, func() bool {
		return strings.Contains(fmt.Sprint(doctor.LookAtPostgres(t.Context(), &tw.cfg)), "push.private_key")
	})
	tw.open(1)
	eventually(t, func() bool { return strings.Contains(tw.log.String(), "push.private_key") })
}
