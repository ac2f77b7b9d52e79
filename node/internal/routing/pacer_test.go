package routing

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestH5_Pace(t *testing.T) {
	const moves, perSecond = 1000, 100
	for name, c := range map[string]struct {
		deadline, blockedFor, takes time.Duration
	}{
		"the rate":             {deadline: time.Minute, takes: 10 * time.Second},
		"a short deadline":     {deadline: 2 * time.Second, takes: 2 * time.Second},
		"busy receivers":       {deadline: 1000 * time.Hour, blockedFor: 20 * time.Second, takes: 30 * time.Second},
		"receivers never take": {deadline: time.Minute, blockedFor: time.Hour, takes: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, began := newPacer(perSecond), time.Now()
				for left := moves; left > 0; left-- {
					require.True(t, p.wait(t.Context(), began.Add(c.deadline), left, func() bool { return time.Since(began) < c.blockedFor }))
				}
				require.InDelta(t, c.takes.Seconds(), time.Since(began).Seconds(), 0.2)
				require.LessOrEqual(t, time.Since(began), c.deadline)
			})
		})
	}
}
