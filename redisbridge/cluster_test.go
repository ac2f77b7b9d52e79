package redisbridge

import (
	"context"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/internal/registry/registrytest"
)

const slots = 16384

// launchCluster starts three masters that share the slots. flags gives each further arguments.
func launchCluster(tb testing.TB, flags ...func() []string) []*process {
	tb.Helper()
	ctx := context.Background()
	nodes := make([]*process, 3)
	for i := range nodes {
		args := []string{"--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--cluster-node-timeout", "5000"}
		for _, more := range flags {
			args = append(args, more()...)
		}
		nodes[i] = launch(tb, args...)
	}
	for i, n := range nodes {
		c := n.raw(tb)
		from, to := i*slots/len(nodes), (i+1)*slots/len(nodes)-1
		require.NoError(tb, c.ClusterAddSlotsRange(ctx, from, to).Err())
		require.NoError(tb, c.Do(ctx, "cluster", "set-config-epoch", i+1).Err())
	}
	for _, n := range nodes[1:] {
		meet := []any{"cluster", "meet", "127.0.0.1", n.port}
		if bus := n.raw(tb).ConfigGet(ctx, "cluster-port").Val()["cluster-port"]; bus != "0" {
			meet = append(meet, bus)
		}
		require.NoError(tb, nodes[0].raw(tb).Do(ctx, meet...).Err())
	}
	for _, n := range nodes {
		c := n.raw(tb)
		poll(tb, 30*time.Second, "the cluster is whole", func() bool {
			info := c.ClusterInfo(ctx).Val()
			known := c.ClusterNodes(ctx).Val()
			return infoField(info, "cluster_state") == "ok" && infoField(info, "cluster_known_nodes") == "3" &&
				infoField(info, "cluster_size") == "3" && !strings.Contains(known, "handshake")
		})
	}
	return nodes
}

func rawCluster(tb testing.TB, nodes []*process) redis.UniversalClient {
	tb.Helper()
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{nodes[0].address()}, Protocol: 2, DisableIdentity: true})
	tb.Cleanup(func() { _ = c.Close() })
	return c
}

func TestCluster(t *testing.T) {
	t.Parallel()
	nodes := launchCluster(t)
	raw := rawCluster(t, nodes)
	// A bridge finds the server of its keys from whichever it was told.
	subjects := func(t *testing.T, cfg registry.Config) registrytest.Subject {
		b := open(t, nodes[2].url(), func(o *Options) { o.Liveness, o.lax = cfg, true }, unhurried)
		require.Equal(t, "cluster", b.client.mode())
		cleanUp(t, b)
		return subject{b, t, raw, pass}
	}
	t.Run("Contract", func(t *testing.T) {
		soakOnly(t)
		contract(t, subjects)
	})
	t.Run("Differ", func(t *testing.T) { registrytest.Differ(t, subjects) })
	t.Run("ASlotMoves", func(t *testing.T) { slotMoves(t, nodes) })
	t.Run("TheMasterOfTheSlotIsGone", func(t *testing.T) { masterGone(t, nodes) })
}

// slotMoves gives the tag's slot to another server, of which the bridge hears by
// MOVED.
func slotMoves(t *testing.T, nodes []*process) {
	ctx := context.Background()
	b := open(t, nodes[0].url())
	cleanUp(t, b)
	a := born(t, b, "a")
	first := must[registry.Done](t, b, registry.Beat{Life: a}).Server
	slot := int(nodes[0].raw(t).ClusterKeySlot(ctx, b.keys.instances()).Val())
	at := slot * len(nodes) / slots
	from, to := nodes[at], nodes[(at+1)%len(nodes)]
	id := to.raw(t).Do(ctx, "cluster", "myid").Val()
	for _, k := range (subject{b, t, rawCluster(t, nodes), pass}).every() {
		require.NoError(t, from.raw(t).Unlink(ctx, k).Err())
	}
	for _, n := range []*process{to, from, nodes[(at+2)%len(nodes)]} {
		require.NoError(t, n.raw(t).Do(ctx, "cluster", "setslot", slot, "node", id).Err())
	}
	for _, c := range []registry.Command{registry.Release{Life: a, Room: "r"}, registry.Beat{Life: a}} {
		r := must[registry.Done](t, b, c)
		require.Equal(t, registry.Missing, r.Code, "%T: its keys are elsewhere, and it finds that place", c)
	}
	second := must[registry.Done](t, b, registry.Beat{Life: a}).Server
	require.NotEqual(t, first, second, "another server is another id")
	require.Equal(t, infoField(to.raw(t).Info(ctx, "server").Val(), "run_id"), second)
}

// masterGone ends the server of the tag's slot; there is no replica.
func masterGone(t *testing.T, nodes []*process) {
	b := open(t, nodes[0].url(), brief)
	a := born(t, b, "b")
	id := must[registry.Done](t, b, registry.Beat{Life: a}).Server
	for _, n := range nodes {
		if infoField(n.raw(t).Info(context.Background(), "server").Val(), "run_id") == id {
			n.Kill()
		}
	}
	requireUnreachable(t, b)
}

// Who starts before the cluster answers follows it like one who starts after.
func TestCluster_that_was_away_at_the_start(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	nodes := launchCluster(t)
	stage := newStage()
	slot := int(nodes[0].raw(t).ClusterKeySlot(ctx, newKeys(stage).instances()).Val())
	master := nodes[slot*len(nodes)/slots]
	replica := launch(t, "--cluster-enabled", "yes", "--cluster-config-file", "nodes.conf", "--cluster-node-timeout", "5000")
	r := replica.raw(t)
	require.NoError(t, r.ClusterMeet(ctx, "127.0.0.1", strconv.Itoa(master.port)).Err())
	id := master.raw(t).Do(ctx, "cluster", "myid").Val().(string)
	poll(t, 30*time.Second, "it replicates", func() bool { return r.ClusterReplicate(ctx, id).Err() == nil })
	poll(t, 30*time.Second, "it has the data", func() bool {
		return infoField(r.Info(ctx, "replication").Val(), "master_link_status") == "up"
	})
	for _, n := range nodes {
		poll(t, 30*time.Second, "all know it", func() bool { return strings.Count(n.raw(t).ClusterNodes(ctx).Val(), "slave") == 1 })
	}

	master.Signal(syscall.SIGSTOP)
	b := open(t, master.url(), func(o *Options) { o.Stage = stage })
	master.Signal(syscall.SIGCONT)
	a := born(t, b, "a")
	require.Equal(t, "cluster", b.client.mode())
	master.Kill()
	poll(t, time.Minute, "it beats at the new master", func() bool {
		r, err := b.Do(ctx, registry.Beat{Life: a})
		return err == nil && r.(registry.Done).Code == registry.OK
	})
}
