//go:build faults

package localcluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
)

// TestFault_Random has pairs of friends change their minds while a seeded schedule freezes,
// kills, cuts off and drains nodes. The subtests are named after their seeds.
func TestFault_Random(t *testing.T) {
	t.Parallel()
	for seed := range 20 * setting(t, "RUNS", 1) {
		t.Run(fmt.Sprintf("%02d", seed), func(t *testing.T) {
			t.Parallel()
			randomRun(t, uint64(seed))
		})
	}
}

func randomRun(t *testing.T, seed uint64) {
	opt := namespaces(t, 3)
	places := listenForPlaces(t, opt.Servers.Host)
	opt.Settings = "presence: {far: true, last_known: 1h, max_speed_mps: 0, dwell: 0s}\ngateway: {ip_connects_per_s: 1000}\n" + places.settings()
	c := start(t, opt)
	c.sql(t, journal)

	var pairs []*pair
	for i := range 3 * len(choices) {
		pairs = append(pairs, newPair(t, c, &choices[i%len(choices)], i, rand.New(rand.NewPCG(seed, uint64(i+1)))))
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var choosing sync.WaitGroup
	for _, p := range pairs {
		choosing.Go(func() { p.choose(t, ctx) })
	}
	random := rand.New(rand.NewPCG(seed, 0))
	between := func(least, most time.Duration) time.Duration {
		return least + time.Duration(random.Int64N(int64(most-least))).Round(100*time.Millisecond)
	}
	faults := []string{"freeze", "freeze", "kill", "cut", "drain"}
	random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	for _, fault := range faults[:4] {
		time.Sleep(between(3*time.Second, 6*time.Second))
		n, length := c.Nodes[random.IntN(len(c.Nodes))], between(2*time.Second, 14*time.Second)
		t.Logf("%s: %s %s for %v", time.Now().Format(time.TimeOnly), fault, n.Name, length)
		c.inject(t, fault, n, length)
	}
	stop()
	choosing.Wait()
	task.Pause(t.Context(), 3*time.Second) // for commands that still wait somewhere
	checkPromises(t, c, pairs, places)
}

func (c *Cluster) inject(t *testing.T, fault string, n *Node, length time.Duration) {
	switch fault {
	case "freeze":
		n.Signal(syscall.SIGSTOP)
		time.Sleep(length)
		n.Signal(syscall.SIGCONT)
	case "kill":
		n.Kill()
		time.Sleep(length / 2)
		require.NoError(t, n.Start(t.Context()))
	case "cut":
		database, err := url.Parse(c.primaryURL)
		require.NoError(t, err)
		heal := drop(t, n, "tcp %sport "+database.Port(), inbound)
		time.Sleep(2 * length)
		heal()
	case "drain":
		restart(t, n)
	}
}
