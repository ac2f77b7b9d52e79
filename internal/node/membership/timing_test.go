package membership

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestResync_IsPacedByTheDatabase(t *testing.T) {
	var fast, slow readTime
	for range 1000 {
		fast.observe(100 * time.Microsecond)
		slow.observe(4 * time.Millisecond)
	}
	require.Less(t, fast.spread(100, 30*time.Second), 2*time.Second)
	require.Equal(t, 30*time.Second, fast.spread(50_000, 30*time.Second))
	require.InDelta(t, 100, slow.spread(50_000, 30*time.Second).Seconds(), 1)
	require.Equal(t, maxResync, slow.spread(1_000_000, 30*time.Second))
}

func TestClockSkew(t *testing.T) {
	now := time.Now()
	require.Zero(t, clockSkew(now, now.Add(9*time.Second), now.Add(10*time.Second)), "a slow call is no skew")
}
