package membership

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/registry"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

// gossipOnly is a node that has nothing but its gossip, which alone tells a goodbye from a death.
type gossipOnly struct {
	*cluster.Members
	row registry.Row
}

func (g *gossipOnly) Close(ctx context.Context) error {
	g.Leave(ctx)
	return nil
}

// replaceNodes stops five nodes at a time and starts five others, and returns those that any node saw dead.
func replaceNodes(t *testing.T, width, exits int, blocked nodetest.Traffic) (dead []string) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		seenDead := map[string]bool{}
		observe := func(v *cluster.View) {
			mu.Lock()
			defer mu.Unlock()
			for i := range v.Others {
				if m := &v.Others[i]; m.State == registry.Dead {
					seenDead[m.Name] = true
				}
			}
		}
		var c *nodetest.Cluster[*gossipOnly]
		var epoch uint64
		c = nodetest.NewCluster(t, new(nodetest.Network), nodetest.Config(t), func(_ context.Context, cfg config.Config, m *nodetest.Machine) (*gossipOnly, error) {
			settings := cluster.Default()
			settings.Stage, settings.Node, settings.Secret, settings.Gossip, settings.Network = "test", cfg.Node.Name, m.Secret, m.Gossip, m.Network
			members, err := cluster.OpenMembers(settings, observe, func() {})
			if err != nil {
				return nil, err
			}
			epoch++
			life := registry.Life{Instance: model.Instance{Name: cfg.Node.Name, Epoch: epoch}, Boot: registry.Boot(fmt.Sprint(epoch))}
			members.Stand(life, registry.Addresses{Link: m.Link}, false)
			var rows []registry.Row
			for _, i := range c.Running() {
				rows = append(rows, c.Node(i).row)
			}
			members.Know(rows)
			return &gossipOnly{members, registry.Row{Instance: life.Instance, Addresses: registry.Addresses{Gossip: m.Gossip}}}, nil
		})
		c.Block(blocked, nil, nil)
		for i := range width {
			c.Start(i)
		}
		for first := 0; first < exits; first += 5 {
			time.Sleep(5 * time.Second)
			for i := first; i < first+5; i++ {
				c.Drain(i)
			}
			time.Sleep(3 * time.Second)
			for i := first; i < first+5; i++ {
				c.Start(width + i)
			}
		}
		time.Sleep(30 * time.Second)
		mu.Lock()
		defer mu.Unlock()
		dead = slices.Sorted(maps.Keys(seenDead))
	})
	return dead
}

func TestM10_AGoodbyeReachesAllNodesWithoutUDP(t *testing.T) {
	require.Empty(t, replaceNodes(t, 8, 5, nodetest.GossipUDP))
}

func TestSoakOnly_Goodbye_NoneOf300ExitsIsADeath(t *testing.T) {
	require.Empty(t, replaceNodes(t, 40, 300, 0))
}
