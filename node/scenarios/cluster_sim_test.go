package scenarios

import (
	"cmp"
	"context"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/sim"
	"github.com/kith-nearby/kith/node/config"
)

// TestCluster_PeopleSeeEachOtherWhileNodesDie compares what people at three nodes are
// shown with the simulator's oracle, while nodes are killed and return.
func TestCluster_PeopleSeeEachOtherWhileNodesDie(t *testing.T) {
	t.Parallel()
	rounds := 1
	if s := os.Getenv("KITH_CLUSTERS"); s != "" {
		var err error
		rounds, err = strconv.Atoi(s)
		require.NoError(t, err, "KITH_CLUSTERS is a number of rounds")
	}
	first, err := strconv.Atoi(cmp.Or(os.Getenv("KITH_SEED"), "0"))
	require.NoError(t, err, "KITH_SEED is a number")
	for seed := first; seed < first+rounds; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) { simulateDeaths(t, uint64(seed)) })
	}
}

func simulateDeaths(t *testing.T, seed uint64) {
	berlin, err := sim.FindCity("Berlin")
	require.NoError(t, err)
	people, err := sim.Make{Seed: seed, Users: 24, Friends: 10, SameCity: 1, Town: &berlin, Scatter: 3000}.Population()
	require.NoError(t, err)
	r := newCluster(t, func(c *config.Config) {
		// Nobody reports at the end, while the oracle waits for the last messages. Nobody
		// may go stale meanwhile.
		c.Presence.OfflineGrace, c.Presence.StaleAfter, c.Presence.FixInterval = time.Second, time.Minute, time.Second
	})
	cfg := r.simulation(people, r.url)
	cfg.Seed = seed
	// A user who reconnects may be unseen until gossip has noticed the death.
	cfg.Interval, cfg.Dropouts, cfg.Tolerance, cfg.Hold = time.Second, 0, 12*time.Second, 0

	s, err := sim.New(cfg)
	require.NoError(t, err)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	over := make(chan sim.Result, 1)
	go func() { over <- s.Run(ctx) }()
	random := rand.New(rand.NewPCG(seed, 7))
	for range 4 {
		<-time.After(time.Second + time.Duration(random.IntN(1000))*time.Millisecond)
		dead := random.IntN(len(r.slots))
		r.kill(dead)
		<-time.After(time.Duration(random.IntN(2000)) * time.Millisecond)
		r.open(dead)
	}
	stop()
	result := <-over
	for _, f := range result.Examples {
		// A crash can lose a fix that a friend on the same node has seen. The user then resumes
		// at the fix before it, until the client sends it again.
		if f.Why == "moved back to an earlier position" {
			result.Faults[f.Kind]--
		}
	}
	require.NoError(t, result.Err(), "%v", result.Examples)
	require.Zero(t, result.GaveUp+result.Unsettled, "%v", result.Lost)
	require.Positive(t, result.Near)
}
