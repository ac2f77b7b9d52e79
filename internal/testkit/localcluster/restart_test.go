package localcluster

import (
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestKill crashes the first node, which holds the leases, and checks the cluster without it
// and after its return.
func TestKill(t *testing.T) {
	t.Parallel()
	c := newCrowd(t, Options{Settings: "presence: {offline_grace: 3s, fix_interval: 2s}\n"}, 40, time.Second)
	time.Sleep(c.interval)
	c.Nodes[0].Kill()
	c.depart()
	c.unfriend(c.Nodes[1])
	time.Sleep(2 * c.interval)
	t.Logf("views correct on two nodes after %v at rest", c.rest())
	require.NoError(t, c.Nodes[0].Start(t.Context()))
	c.verify()
}

// TestRollingRestart restarts each node as soon as the previous one is ready.
func TestRollingRestart(t *testing.T) {
	t.Parallel()
	c := newCrowd(t, Options{Settings: "node: {drain_within: 15s}\n"}, 40, time.Second)
	for _, n := range c.Nodes {
		restart(t, n)
	}
	c.verify()
	assert.NoError(t, c.takeFalseEvents())
}

func restart(t *testing.T, n *Node) {
	n.Signal(syscall.SIGTERM)
	require.Eventually(t, n.Exited, patience, 20*time.Millisecond, "%s does not exit", n.Name)
	assert.Zero(t, n.Wait(), "exit code of %s", n.Name)
	require.NoError(t, n.Start(t.Context()))
}
