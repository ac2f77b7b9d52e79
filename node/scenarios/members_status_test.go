package scenarios

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/cluster"
	"github.com/kith-nearby/kith/internal/node/membership"
	"github.com/kith-nearby/kith/node/nodetest"
)

func TestWidth_EventsCostAFewCallsPerNode(t *testing.T) {
	t.Parallel()
	const nodes = 6
	operate(t, nodes, func(t *testing.T, c *operated) {
		time.Sleep(11 * time.Second) // each node checks those that started after it
		require.Empty(t, c.problems(0))
		synctest.Wait()
		c.writes.Store(0)
		require.Empty(t, c.problems(0))
		require.LessOrEqual(t, c.writes.Load(), int64(2*(nodes-1)), "calls of a health request")

		// All of this ends before the checks that each node repeats once a minute.
		connections := func(event string, perNode int, happen func()) {
			t.Helper()
			c.dials.Store(0)
			happen()
			time.Sleep(11 * time.Second)
			t.Logf("RESULT %s: %d connections", event, c.dials.Load())
			require.LessOrEqual(t, c.dials.Load(), int64(perNode*nodes), event)
		}
		// Admission in both directions, a stream and a connection for calls, some of them retried.
		connections("join", 9, func() { c.Start(nodes) })
		connections("drain", 2, func() { require.NoError(t, c.Drain(nodes)()) })
		connections("death", 2, func() { c.lose(1) })
	})
}

// namesBrokenLink asks node 0 about a fault between the other two.
func namesBrokenLink(t *testing.T, within time.Duration, begin func(*operated)) {
	operate(t, 3, func(t *testing.T, c *operated) {
		begin(c)
		time.Sleep(within)
		require.Contains(t, strings.Join(c.problems(0), "\n"), "Node n2 has no working link to node n1")
		c.Heal()
		time.Sleep(15 * time.Second)
		require.Empty(t, c.problems(0))
	})
}

func TestHealth_NamesASilentLink(t *testing.T) {
	t.Parallel()
	namesBrokenLink(t, 16*time.Second, func(c *operated) { c.CutLink(1, 2) })
}

func TestSoakOnly_Health_NamesALinkPortThatOneNodeCannotDial(t *testing.T) {
	t.Parallel()
	namesBrokenLink(t, 95*time.Second, func(c *operated) { c.Block(nodetest.LinkTCP, []int{2}, []int{1}) })
}

func TestHealth_NamesBlockedUDP(t *testing.T) {
	t.Parallel()
	operate(t, 3, func(t *testing.T, c *operated) {
		c.Block(nodetest.GossipUDP, nil, nil)
		require.NoError(t, c.Drain(2)())
		time.Sleep(30 * time.Second)
		require.Equal(t, []string{
			"Node n0 gets no answers to gossip over UDP; open the port of cluster.gossip for UDP between it and n1.",
			"Node n1 gets no answers to gossip over UDP; open the port of cluster.gossip for UDP between it and n0.",
		}, c.warnings(0))
		require.Empty(t, c.problems(0), "the clean stop is no death")

		doctor := cluster.Default()
		doctor.Stage, doctor.Secret, doctor.Network = c.Config.Redis.Stage, []byte(nodetest.Secret), c.network.Machine().Network
		identity, err := membership.Identify(t.Context(), &doctor, "127.1.0.0:7947", time.Now)
		require.NoError(t, err)
		require.Equal(t, []string{"n1"}, identity.WithoutUDP)

		c.Heal()
		time.Sleep(5 * time.Second)
		require.Empty(t, c.warnings(0))
	})
}
