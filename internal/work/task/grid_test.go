package task

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTicksShareTheGridAndAreNeverLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		for _, interval := range []time.Duration{Grid, 250 * time.Millisecond, time.Second, 1250 * time.Millisecond, time.Minute} {
			for range 10 {
				time.Sleep(37 * time.Millisecond)
				before := time.Now()
				require.True(t, Tick(t.Context(), interval))
				require.Positive(t, time.Since(before))
				require.LessOrEqual(t, time.Since(before), interval)
				require.Zero(t, time.Since(start)%Grid)
			}
		}
	})
}
