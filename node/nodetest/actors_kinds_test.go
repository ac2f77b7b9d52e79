package nodetest_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
	"github.com/kith-nearby/kith/actors/host"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

func kindOf(offset actors.Kind, name string, scope node.Scope) node.Kind {
	newCore := func(uint64, time.Time) actors.Core { return &probe{stage: &stage{}} }
	return node.Kind{Scope: scope, Spec: host.Spec{Kind: actors.FirstAppKind + offset, Name: name, New: newCore}}
}

func openWith(ctx context.Context, cfg config.Config, m *nodetest.Machine, kinds ...node.Kind) (*node.Node, error) {
	return node.Open(ctx, cfg, node.Options{Log: slog.New(slog.DiscardHandler), Machine: m, Kinds: kinds})
}

func TestANodeWithRenumberedKindsDoesNotJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		running := []node.Kind{kindOf(0, "zone", node.Durable), kindOf(1, "game", node.Room), kindOf(2, "index", node.Hashed), kindOf(3, "worker", node.Local)}
		compatible := []node.Kind{running[0], kindOf(2, "renamed", node.Hashed), kindOf(3, "index", node.Local), kindOf(4, "garage", node.Durable)}
		c := nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			if cfg.Node.Name == "n0" {
				return openWith(ctx, cfg, m, running...)
			}
			for want, kind := range map[string]node.Kind{
				`is "garage" \(Durable\) here and "zone" \(Durable\) on node n0`: kindOf(0, "garage", node.Durable),
				`is "race" \(Room\) here and "game" \(Room\) on node n0`:         kindOf(1, "race", node.Room),
				`is "zone" \(Hashed\) here and "zone" \(Durable\)`:               kindOf(0, "zone", node.Hashed),
				`is "index" \(Singleton\) here and "index" \(Hashed\)`:           kindOf(2, "index", node.Singleton),
				`is "worker" \(Hashed\) here and "worker" \(Local\)`:             kindOf(3, "worker", node.Hashed),
				`kind "zone" has the number \d+ here and \d+ on node n0`:         kindOf(9, "zone", node.Durable),
				`kind "game" has the number \d+ here and \d+ on node n0`:         kindOf(9, "game", node.Room),
			} {
				n, err := openWith(ctx, cfg, m, kind)
				if err == nil {
					n.Kill()
				}
				require.Error(t, err, want)
				require.Regexp(t, want, err.Error())
			}
			return openWith(ctx, cfg, m, compatible...)
		})
		c.Start(0, 1)
		c.Await()
	})
}

func TestOfTwoNodesThatStartTogetherWithOtherKinds_OneDoesNotJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c *nodetest.Cluster[*node.Node]
		c = nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			if cfg.Node.Name == "n0" {
				n, err := node.Open(ctx, cfg, node.Options{
					Log: slog.New(slog.DiscardHandler), Machine: m, Kinds: []node.Kind{kindOf(0, "garage", node.Durable)},
					Services: func(*host.Services) { c.Start(1) }, // n0 has found no other node, and has not registered
				})
				if err == nil {
					n.Kill()
				}
				require.ErrorContains(t, err, `"zone" (Durable) on node n1`)
			}
			return openWith(ctx, cfg, m, kindOf(0, "zone", node.Durable))
		})
		c.Start(0)
		c.Await()
	})
}

func TestTheYoungerNodeFailsIfKindsCouldNotBeComparedAtItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), func(ctx context.Context, cfg config.Config, m *nodetest.Machine) (*node.Node, error) {
			return openWith(ctx, cfg, m, kindOf(0, "kind_of_"+cfg.Node.Name, node.Durable))
		})
		c.Start(0)
		c.CutLink(0, 1)
		c.Start(1)
		c.Heal()
		sleep(30 * time.Second)
		require.Empty(t, c.Node(0).Failed())
		require.NotEmpty(t, c.Node(1).Failed())
		require.ErrorContains(t, <-c.Node(1).Failed(), "kind_of_n0")
	})
}
