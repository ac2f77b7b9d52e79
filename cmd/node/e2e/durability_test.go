package e2e

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// killRounds is how often a node is killed: KITH_KILL_ROUNDS, or 8, or with
// KITH_SOAK 2 000, which take ten minutes.
func killRounds(t testing.TB) int {
	if v := os.Getenv("KITH_KILL_ROUNDS"); v != "" {
		n, err := strconv.Atoi(v)
		require.NoError(t, err)
		return n
	}
	if soaking() {
		return 2000
	}
	return 8
}

// TestSoak_E2_KillsLoseNothingAcknowledged kills the node at a random moment, of
// its start too, again and again, while clients go on reporting.
func TestSoak_E2_KillsLoseNothingAcknowledged(t *testing.T) {
	t.Parallel()
	s := serve(t, "presence.offline_grace=1s")
	seed := uint64(time.Now().UnixNano())
	random := rand.New(rand.NewPCG(seed, 0))
	c := newCrew(t, s, 4, 10*time.Millisecond)
	rounds, began := killRounds(t), time.Now()
	for round := range rounds {
		// From the moment of the start: some kills hit the node before it serves.
		// Before every other one somebody has got something stored.
		if before := c.acked(); round%2 == 1 {
			require.Eventually(t, func() bool { return c.acked() > before }, patience, 10*time.Millisecond, "%s", s.process)
		}
		wait(time.Duration(random.Int64N(int64(450 * time.Millisecond))))
		require.True(t, s.kill(), "the node ended by itself: %s", s.process)
		s.launch()
	}
	c.finish(t)
	rows, connects := 0, 0
	for _, r := range c.all {
		rows += r.verify(t, s)
		connects += r.connects
	}
	require.GreaterOrEqual(t, connects, rounds/2, "clients got in between the kills")
	t.Logf("%d kills in %.0f s (seed %d): %d connections, %d fixes acknowledged, %d in history", rounds, time.Since(began).Seconds(), seed, connects, c.acked(), rows)
	require.Equal(t, c.acked(), rows)
}
