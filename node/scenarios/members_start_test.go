package scenarios

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
)

const allTraffic = nodetest.GossipUDP | nodetest.GossipTCP | nodetest.LinkTCP

// report sends a fix of Ana to a node, and returns the status.
func (c *operated) report(i int) int {
	c.t.Helper()
	auth, err := node.NewAuth(&c.Config)
	require.NoError(c.t, err)
	token, err := auth.Issue("ana", time.Hour, time.Now())
	require.NoError(c.t, err)
	status, _ := c.call(http.MethodPost, i, 8080, "/v1/fixes", token, `{"device":"phone","fixes":[{"lat":52.5,"lng":13.4}]}`)
	return status
}

func TestStart_ABlockedNodeTakesNoUsers(t *testing.T) {
	t.Parallel()
	takesNoUsers(t, map[string]func(*operated){
		"both ports":        func(c *operated) { c.Partition(1) },
		"inbound link port": func(c *operated) { c.Block(nodetest.LinkTCP, nil, []int{1}) },
	})
}

func TestSoakOnly_Start_OtherFirewalls(t *testing.T) {
	t.Parallel()
	newcomer := []int{1}
	takesNoUsers(t, map[string]func(*operated){
		"inbound":             func(c *operated) { c.Block(allTraffic, nil, newcomer) },
		"outbound":            func(c *operated) { c.Block(allTraffic, newcomer, nil) },
		"refused link":        func(c *operated) { c.RefuseLink(0, 1) },
		"inbound gossip port": func(c *operated) { c.Block(nodetest.GossipUDP|nodetest.GossipTCP, nil, newcomer) },
	})
}

// takesNoUsers starts node 1 behind each of the firewalls.
func takesNoUsers(t *testing.T, firewalls map[string]func(*operated)) {
	for name, block := range firewalls {
		t.Run(name, func(t *testing.T) {
			operate(t, 1, func(t *testing.T, c *operated) {
				require.Less(t, c.report(0), 300)
				block(c)
				c.Start(1)
				time.Sleep(20 * time.Second)
				require.False(t, c.ready(1))
				require.Equal(t, http.StatusServiceUnavailable, c.report(1))
				require.Less(t, c.report(0), 300)
				require.Contains(t, strings.Join(c.problems(1), "\n"), "Node n1 is starting, and has no connection in both directions with node n0")

				c.Heal()
				time.Sleep(15 * time.Second)
				require.True(t, c.ready(1))
				require.Less(t, c.report(1), 300)

				block(c)
				time.Sleep(20 * time.Second)
				require.True(t, c.ready(1), "a serving node never returns to starting")
			})
		})
	}
}

func TestSoakOnly_Start_ABlockedNodeWaitsThroughOtherEvents(t *testing.T) {
	t.Parallel()
	operate(t, 1, func(t *testing.T, c *operated) {
		c.Partition(1, 2)
		c.Start(1, 2)
		waits := func(after string) {
			t.Helper()
			time.Sleep(20 * time.Second)
			require.False(t, c.ready(1) || c.ready(2), after)
		}
		waits("they reach only each other")

		c.FlushRedis()
		waits("Redis has lost the serving node's entry")

		c.Start(3)
		require.NoError(t, c.Drain(0)())
		waits("the serving node is now the youngest")

		c.Kill(3)
		time.Sleep(20 * time.Second)
		require.True(t, c.ready(1) && c.ready(2), "no other node is left")
	})
}

func TestSoakOnly_Start_NodesStartTogether(t *testing.T) {
	t.Parallel()
	for name, blocked := range map[string]bool{"open ports": false, "blocked ports": true} {
		t.Run(name, func(t *testing.T) {
			operate(t, 0, func(t *testing.T, c *operated) {
				c.StopRedis() // so that they register at about the same time
				c.Start(0, 1, 2)
				c.Heal()
				want := 3
				if blocked {
					c.Block(allTraffic, nil, nil)
					want = 1
				}
				time.Sleep(30 * time.Second)
				ready := 0
				for _, i := range c.Running() {
					if c.ready(i) {
						ready++
					}
				}
				require.Equal(t, want, ready)
			})
		})
	}
}

func TestStart_AfterAllNodesHaveCrashed(t *testing.T) {
	t.Parallel()
	operate(t, 2, func(t *testing.T, c *operated) {
		c.Partition(1) // its machine is gone
		c.Kill(0)
		c.Kill(1)
		c.Start(2)
		require.True(t, c.ready(2))
		c.Start(0)
		require.True(t, c.ready(0))
	})
}

func TestStart_AnotherClusterHasADeadNodesAddress(t *testing.T) {
	t.Parallel()
	operate(t, 2, func(t *testing.T, c *operated) {
		foreign := cluster.Default()
		c.adjust = func(_ *config.Config, m *nodetest.Machine) { foreign.Network, foreign.Link = m.Network, m.Link }
		c.Start(2)
		c.Kill(2)
		foreign.Stage, foreign.Node, foreign.Secret = "other", "x", []byte("the secret of another cluster")
		links, err := cluster.OpenStreams(foreign, nil)
		require.NoError(t, err)
		defer links.Kill()

		// A wrong secret is still refused.
		c.adjust = func(cfg *config.Config, m *nodetest.Machine) {
			wrong, wrongCfg := *m, *cfg
			wrong.Secret = []byte("not the secret of this cluster")
			wrongCfg.Node.Name = "wrong"
			_, err := node.Open(context.Background(), wrongCfg, node.Options{Log: slog.New(slog.DiscardHandler), Machine: &wrong})
			require.ErrorContains(t, err, "has a different cluster.secret")
		}
		c.Start(3)
		require.True(t, c.ready(3))
	})
}
