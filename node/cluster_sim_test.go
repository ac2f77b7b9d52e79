package node_test

import (
	"context"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/node"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/node/nodetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/sim"
	"github.com/kith-nearby/kith/store"
)

func (r *ring) liveURLs() (urls []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.nodes {
		if n != nil {
			urls = append(urls, n.PublicURL())
		}
	}
	return urls
}

// TestCluster_PeopleSeeEachOtherWhileNodesDie compares what people at three nodes are
// shown with the simulator's oracle, while nodes are killed and return.
func TestCluster_PeopleSeeEachOtherWhileNodesDie(t *testing.T) {
	if testing.Short() {
		t.Skip("takes its time; left out with -short")
	}
	rounds := 3
	if s := os.Getenv("KITH_CLUSTERS"); s != "" {
		var err error
		rounds, err = strconv.Atoi(s)
		require.NoError(t, err, "KITH_CLUSTERS is a number of rounds")
	}
	for seed := range rounds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) { simulateDeaths(t, uint64(seed)) })
	}
}

func simulateDeaths(t *testing.T, seed uint64) {
	berlin, err := sim.FindCity("Berlin")
	require.NoError(t, err)
	people, err := sim.Make{Seed: seed, Users: 24, Friends: 10, SameCity: 1, Town: &berlin, Scatter: 3000}.Population()
	require.NoError(t, err)
	var pairs []store.Pair
	require.NoError(t, people.Each(func(a, b string) error {
		pairs = append(pairs, store.Pair{A: presence.PublicID(a), B: presence.PublicID(b)})
		return nil
	}))
	r := newRing(t, 3, func(c *config.Config) {
		// Nobody reports at the end, while the oracle waits for the last messages. Nobody
		// may go stale meanwhile.
		c.Presence.OfflineGrace, c.Presence.StaleAfter, c.Presence.FixInterval = time.Second, time.Minute, time.Second
	}, pairs...)
	front := nodetest.Front(t, r.liveURLs)

	auth, err := node.NewAuth(&r.cfg)
	require.NoError(t, err)
	cfg := sim.Default()
	cfg.URL, cfg.People, cfg.Seed = "ws"+strings.TrimPrefix(front, "http")+"/v1/ws", people, seed
	cfg.Token = func(user string) (string, error) { return auth.Issue(presence.PublicID(user), time.Hour, time.Now()) }
	// Gossip at twenty times its pace takes a busy node for dead now and then: who comes back
	// may be unseen for some seconds.
	cfg.Interval, cfg.Dropouts, cfg.Tolerance, cfg.Hold = time.Second, 0, 12*time.Second, 0
	cfg.Grace, cfg.Stale = r.cfg.Presence.OfflineGrace, r.cfg.Presence.StaleAfter
	s, err := sim.New(cfg)
	require.NoError(t, err)

	ctx, stop := context.WithCancel(t.Context())
	go func() {
		defer stop()
		random := rand.New(rand.NewPCG(seed, 7))
		for range 4 {
			<-time.After(time.Second + time.Duration(random.IntN(1000))*time.Millisecond)
			dead := random.IntN(len(r.nodes))
			r.kill(dead)
			<-time.After(time.Duration(random.IntN(2000)) * time.Millisecond)
			r.open(dead)
		}
	}()
	result := s.Run(ctx)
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
