package node

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/task"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/registry"
)

// admissionConfig is the configuration of a cluster with its own database and Redis.
func admissionConfig(t *testing.T) (config.Config, *miniredis.Miniredis) {
	cfg, redis := nodetest.Config(t), miniredis.RunT(t)
	cfg.Store.URL, cfg.Redis.URL = nodetest.Postgres(t)+"&pool_max_conns=2", "redis://"+redis.Addr()
	cfg.Cluster = config.Cluster{Secret: "the secret of the cluster", Gossip: "127.0.0.1:0", Link: "127.0.0.1:0"}
	return cfg, redis
}

func openNamed(t *testing.T, cfg config.Config, name string, opt Options) *Node {
	t.Helper()
	cfg.Node.Name = name
	if opt.Log == nil {
		opt.Log = slog.New(slog.DiscardHandler)
	}
	n, err := Open(t.Context(), cfg, opt)
	require.NoError(t, err)
	t.Cleanup(n.Kill)
	return n
}

func awaitStatus(t *testing.T, n *Node, check func(*assert.CollectT, ports.ClusterInfo)) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		info, err := n.overview.Cluster(t.Context())
		require.NoError(c, err)
		check(c, info)
	}, 2*time.Minute, 100*time.Millisecond)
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
	cfg, _ := admissionConfig(t)
	running := openNamed(t, cfg, "n1", Options{})
	awaitLinked(t, running)
	instance := running.Instance()
	otherDatabase, otherRedis := nodetest.Postgres(t), "redis://"+miniredis.RunT(t).Addr()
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
			n, err := Open(t.Context(), cfg, Options{Log: slog.New(slog.DiscardHandler)})
			if err == nil { // the first check timed out on a busy machine
				defer n.Kill()
				require.Eventually(t, func() bool { return len(n.Failed()) > 0 }, time.Minute, 100*time.Millisecond)
				err = <-n.Failed()
			}
			require.ErrorContains(t, err, tc.reason)
			require.Empty(t, running.Failed())
			require.Equal(t, instance, running.Instance())
			if tc.name == "n1" { // doctor also runs beside its own node
				tc.reason = "has the same secret, database and settings"
			}
			require.EventuallyWithT(t, func(c *assert.CollectT) {
				require.Contains(c, fmt.Sprint(LookAtPostgres(t.Context(), &cfg)), tc.reason)
			}, time.Minute, 100*time.Millisecond)
		})
	}
}

func TestAdmission_OneSingleNodePerDatabase(t *testing.T) {
	t.Parallel()
	cfg := nodetest.Config(t)
	cfg.Store.URL = nodetest.Postgres(t)
	for range 2 {
		require.Contains(t, fmt.Sprint(LookAtPostgres(t.Context(), &cfg)), "will be created", "doctor creates nothing")
	}
	first := openNamed(t, cfg, "n1", Options{})
	_, err := Open(t.Context(), cfg, Options{Log: slog.New(slog.DiscardHandler)})
	require.ErrorContains(t, err, "in use by the single node n1")
	first.Kill()
	openNamed(t, cfg, "n1", Options{})
}

func TestAdmission_WarnsOfClockSkew(t *testing.T) {
	t.Parallel()
	cfg, _ := admissionConfig(t)
	var log nodetest.Buffer
	openNamed(t, cfg, "n1", Options{})
	openNamed(t, cfg, "n2", Options{Log: slog.New(slog.NewTextHandler(&log, nil)), Now: func() time.Time { return time.Now().Add(3 * time.Second) }})
	require.EventuallyWithT(t, func(c *assert.CollectT) { require.Contains(c, log.String(), "clock skew") }, time.Minute, 100*time.Millisecond)
}

func TestClusterStatus_NamesSilentAndReapedNodes(t *testing.T) {
	t.Parallel()
	cfg, _ := admissionConfig(t)
	cfg.Liveness = quickLiveness
	n1, n2 := openNamed(t, cfg, "n1", Options{}), openNamed(t, cfg, "n2", Options{})
	awaitLinked(t, n1, n2)
	probe := registry.Probe{Life: registry.Life{Instance: n2.Instance()}} // without a public address
	require.Eventually(t, func() bool { return n1.clustered().place.Probe(t.Context(), probe) }, time.Minute, 100*time.Millisecond)

	n2.clustered().others.Peers.Close()
	awaitStatus(t, n1, func(c *assert.CollectT, info ports.ClusterInfo) { require.Equal(c, []string{"n2"}, info.Partial) })
	n2.Kill()
	awaitStatus(t, openNamed(t, cfg, "n2", Options{}), func(c *assert.CollectT, info ports.ClusterInfo) {
		require.NotNil(c, info.LastReap)
		require.Equal(c, n2.Instance(), info.LastReap.Instance)
		require.Equal(c, "superseded", info.LastReap.Reason)
	})
}

var quickLiveness = config.Liveness{
	Heartbeat: time.Second, TTL: 4 * time.Second, Stale: 6 * time.Second, Confirm: time.Minute,
	Lease: 6 * time.Second, Renew: time.Second, Unknown: time.Minute, Grace: time.Second,
}

// After an outage longer than liveness.stale, an empty Redis gives every node a new epoch.
func TestAdmission_UsersSurviveALostRegistry(t *testing.T) {
	t.Parallel()
	cfg, redis := admissionConfig(t)
	cfg.Liveness, cfg.Presence.FixInterval, cfg.Presence.OfflineGrace = quickLiveness, time.Second, time.Minute
	n1, n2 := openNamed(t, cfg, "n1", Options{}), openNamed(t, cfg, "n2", Options{})
	awaitLinked(t, n1, n2)
	first := &town{t: t, node: n1, auth: n1.auth, url: n1.PublicURL()}
	second := &town{t: t, node: n2, auth: n2.auth, url: n2.PublicURL()}
	first.befriend("alice", "bob")
	alice, bob := first.person("alice", "phone"), second.person("bob", "phone")
	alice.at(0)
	bob.at(100)
	alice.seesAt("bob", 100)

	before1, before2 := n1.Instance(), n2.Instance()
	redis.SetError("LOADING Redis is loading the dataset in memory")
	task.Pause(t.Context(), cfg.Liveness.Stale+cfg.Liveness.Heartbeat)
	require.True(t, n1.clustered().place.Paused())
	require.NotEqual(t, ports.Fenced, n1.ready.NotReady())
	bob.at(200)
	alice.seesAt("bob", 200)

	redis.FlushAll()
	redis.SetError("")
	require.Eventually(t, func() bool { return n1.Instance() != before1 && n2.Instance() != before2 }, time.Minute, 50*time.Millisecond)
	awaitLinked(t, n1, n2)
	task.Pause(t.Context(), 3*cfg.Presence.FixInterval) // lets the resyncs finish
	bob.at(300)
	alice.seesAt("bob", 300)
	require.Equal(t, []string{"near bob"}, alice.has())
	require.Equal(t, []string{"near alice"}, bob.has())
}
