//go:build faults

package localcluster

import (
	"fmt"
	"net/http"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFault_Freeze(t *testing.T) {
	t.Parallel()
	c := busyCrowd(t, Options{})
	rename := func(at *Node, user, i int) error {
		return call(t.Context(), http.MethodPut, "http://"+at.Public+"/v1/users/"+c.people[user].Name, c.APIKey, map[string]string{"name": fmt.Sprint("name ", i)}, nil)
	}
	// Keep the node inside write transactions, so that it freezes while it holds the lock.
	frozen, freezeAt := c.Nodes[0], time.Now().Add(300*time.Millisecond)
	var writers sync.WaitGroup
	for user := range 8 {
		writers.Go(func() {
			for i := 0; time.Since(freezeAt) < time.Second; i++ {
				_ = rename(frozen, user, i)
			}
		})
	}
	time.Sleep(time.Until(freezeAt))
	frozen.Signal(syscall.SIGSTOP)
	time.AfterFunc(8*time.Second, func() { frozen.Signal(syscall.SIGCONT) })
	c.depart()
	var longest time.Duration
	for i := 0; time.Since(freezeAt) < 8*time.Second; i++ {
		longest = max(longest, eventually(t, patience, func() error { return rename(c.Nodes[1], 100+i, i) }))
		time.Sleep(100 * time.Millisecond)
	}
	writers.Wait()
	t.Logf("longest account change on another node: %v", longest)
	assert.LessOrEqual(t, longest, 5*time.Second)
	c.verify()
}

func TestFault_RestartAtOtherPorts(t *testing.T) {
	t.Parallel()
	c := busyCrowd(t, Options{})
	n := c.Nodes[1]
	n.Kill()
	c.depart()
	require.NoError(t, n.choosePorts())
	require.NoError(t, n.Start(t.Context()))
	c.reloadNginx(t)
	c.unfriend(n)
	c.verify()
}

func TestFault_RedisDown(t *testing.T) {
	t.Parallel()
	c := busyCrowd(t, Options{})
	redis(t, c.Cluster, "SAVE")
	c.Redis.Kill()
	c.depart()
	c.unfriend(c.Nodes[1])
	for range 60 {
		time.Sleep(time.Second)
		require.NoError(t, c.seenMoving())
		for _, n := range c.Nodes {
			require.True(t, n.isReady(t.Context()), "%s is not ready", n.Name)
		}
	}
	var err error
	c.Redis, err = c.Redis.Restart(t.Context())
	require.NoError(t, err)
	c.verify()
}

func TestFault_PostgresDown(t *testing.T) {
	t.Parallel()
	c := busyCrowd(t, Options{})
	c.Postgres.Signal(syscall.SIGQUIT) // immediate shutdown: the next start is a crash recovery
	c.Postgres.Wait()
	c.depart()
	for range 30 {
		time.Sleep(time.Second)
		require.NoError(t, c.seenMoving())
	}
	var err error
	c.Postgres, err = c.Postgres.Restart(t.Context())
	require.NoError(t, err)
	c.verify()
}

func TestFault_Partition(t *testing.T) {
	t.Parallel()
	partition(t, inbound, outbound)
}

func TestFault_OneWayPartition(t *testing.T) {
	t.Parallel()
	partition(t, inbound)
}

// partition separates the first node from the others. All still reach nginx and the databases.
func partition(t *testing.T, directions ...direction) {
	c := busyCrowd(t, namespaces(t, 3))
	heal := drop(t, c.Nodes[0], addressesOf(c.Nodes[1], c.Nodes[2]), directions...)
	over := time.After(40 * time.Second)
	c.depart()
	c.unfriend(c.Nodes[1])
	<-over
	heal()
	c.verify()
}

// seenMoving checks that connected friends in range see recent positions of each other.
func (c *crowd) seenMoving() error {
	oldest := time.Now().Add(-3 * c.interval).UnixMilli()
	var problems []string
	for _, p := range c.people {
		for _, d := range p.devices {
			view := d.View()
			for name, f := range p.friends {
				if len(f.devices) > 0 && !f.stationary && alwaysNear(p, f) && view[name].TS < oldest {
					problems = append(problems, fmt.Sprintf("%v does not see %v move", p, f))
				}
			}
		}
	}
	return summary(problems)
}

func restart(t *testing.T, n *Node) {
	n.Signal(syscall.SIGTERM)
	require.Eventually(t, n.Exited, patience, 20*time.Millisecond, "%s does not exit", n.Name)
	assert.Zero(t, n.Wait(), "exit code of %s", n.Name)
	require.NoError(t, n.Start(t.Context()))
}
