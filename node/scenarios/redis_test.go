package scenarios

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestNode_WithRedis(t *testing.T) {
	t.Parallel()
	server := miniredis.RunT(t)
	cfg := nodetest.Config(t)
	cfg.Redis.URL, cfg.Liveness = "redis://"+server.Addr(), unhurried()
	n, err := openNode(t.Context(), cfg, quiet())
	require.NoError(t, err)
	eventually(t, func() bool { return n.Ready.NotReady() == "" })
	first := n.Instance()
	require.True(t, server.Exists("kith:dev:{live}:instance:n1"))

	other := cfg
	other.Node.Name, other.Node.Data = "n2", t.TempDir()
	_, err = openNode(t.Context(), other, quiet())
	require.ErrorContains(t, err, "instance "+first.String()+` is live in stage "dev"`)

	require.NoError(t, n.Close(t.Context()))
	for _, key := range server.Keys() {
		require.NotContains(t, key, "n1", "what is left after a goodbye")
		require.NotContains(t, key, "leader")
	}
	n, err = openNode(t.Context(), cfg, quiet())
	require.NoError(t, err)
	require.Greater(t, n.Instance().Epoch, first.Epoch)
	require.NoError(t, n.Close(t.Context()))
}

func TestNode_StartsWithoutItsRedis(t *testing.T) {
	t.Parallel()
	server := miniredis.RunT(t)
	cfg := nodetest.Config(t)
	cfg.Redis.URL = "redis://" + server.Addr()
	server.SetError("LOADING Redis is loading the dataset in memory")
	n, err := openNode(t.Context(), cfg, quiet())
	require.NoError(t, err)
	require.Equal(t, "fenced", n.Ready.NotReady())
	server.SetError("")
	eventually(t, func() bool { return n.Ready.NotReady() == "" })
	require.NoError(t, n.Close(t.Context()))
}

// TestNode_TwoThatStartWhileRedisIsAway opens two nodes on one stage. Once Redis is
// back, one of them ends, and the other says why.
func TestNode_TwoThatStartWhileRedisIsAway(t *testing.T) {
	t.Parallel()
	server := miniredis.RunT(t)
	server.SetError("LOADING Redis is loading the dataset in memory")
	var nodes []*Node
	var logs []*nodetest.Buffer
	for _, name := range []string{"a", "b"} {
		cfg := nodetest.Config(t)
		cfg.Node.Name, cfg.Redis.URL, cfg.Liveness = name, "redis://"+server.Addr(), quickly()
		logs = append(logs, &nodetest.Buffer{})
		n, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.NewTextHandler(logs[len(logs)-1], nil))})
		require.NoError(t, err)
		nodes = append(nodes, n)
	}
	server.SetError("")
	var why error
	ended := 0
	select {
	case why = <-nodes[0].Failed():
	case why = <-nodes[1].Failed():
		ended = 1
	case <-time.After(patience):
		t.Fatal("both go on")
	}
	left := 1 - ended
	require.ErrorContains(t, why, "instance "+nodes[left].Instance().String()+` is live in stage "dev" of this redis`)
	eventually(t, func() bool {
		return strings.Contains(logs[left].String(), "level=ERROR") && strings.Contains(logs[left].String(), "instance="+nodes[ended].Instance().String())
	})
	require.NoError(t, nodes[ended].Close(t.Context()))
	select {
	case why = <-nodes[left].Failed():
		t.Fatal("both end: ", why)
	default:
	}
	require.NoError(t, nodes[left].Close(t.Context()))
}

// TestNode_RenamedAfterAKill starts beside the fresh row of a node that was killed
// a moment ago. TestCompany_WhoIsNone in package liveness shows that it then stays.
func TestNode_RenamedAfterAKill(t *testing.T) {
	t.Parallel()
	server := miniredis.RunT(t)
	now := time.Now().UnixMilli()
	const dead = "old#1"
	for k, v := range map[string]string{"epoch": "1", "boot": "0123456789abcdef", "state": "live", "seq": "9", "public": "http://" + nodetest.FreePort(t)} {
		server.HSet("kith:dev:{live}:instance:old", k, v)
	}
	_, err := server.ZAdd("kith:dev:{live}:instances", float64(now), dead)
	require.NoError(t, err)
	cfg := nodetest.Config(t)
	cfg.Redis.URL, cfg.Liveness = "redis://"+server.Addr(), unhurried()
	log := &nodetest.Buffer{}
	n, err := openNode(t.Context(), cfg, node.Options{Log: slog.New(slog.NewTextHandler(log, nil))})
	require.NoError(t, err)
	require.Contains(t, log.String(), "is not responding; if it is still running, the newer of the two will exit")
	eventually(t, func() bool { return n.Ready.NotReady() == "" })
	require.Empty(t, n.Failed())
	require.NotContains(t, log.String(), "ERROR")
	require.NoError(t, n.Close(t.Context()))
}

// unhurried is the liveness of production, ten times as slow, for tests in which one command
// to Redis must succeed: its deadline is a fraction of the heartbeat interval.
func unhurried() config.Liveness {
	l := config.Default().Liveness
	for _, d := range []*time.Duration{&l.Heartbeat, &l.TTL, &l.Stale, &l.Confirm, &l.Lease, &l.Renew, &l.Unknown, &l.Grace} {
		*d *= 10
	}
	return l
}

// quickly is the liveness of production, about five times as fast, for tests that wait for it.
func quickly() config.Liveness {
	return config.Liveness{
		Heartbeat: time.Second, TTL: 4 * time.Second, Stale: 6 * time.Second, Confirm: 6 * time.Second,
		Lease: 6 * time.Second, Renew: time.Second, Unknown: time.Minute, Grace: time.Second,
	}
}
