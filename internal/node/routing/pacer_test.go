package routing

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestH5_Pace(t *testing.T) {
	const moves = 1000
	for name, c := range map[string]struct {
		perSecond    float64
		due, delayed time.Duration // every 100th move is delayed
		takes        time.Duration
	}{
		"the rate":                     {perSecond: 100, due: time.Minute, takes: 10 * time.Second},
		"a rate above that of a timer": {perSecond: 2000, due: time.Minute, takes: 400 * time.Millisecond},
		"a short deadline":             {perSecond: 100, due: 2 * time.Second, takes: 2 * time.Second},
		"a busy process":               {perSecond: 100, due: time.Minute, delayed: 80 * time.Millisecond, takes: 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				left, began := moves, time.Now()
				p := pacer{perSecond: func() float64 { return max(c.perSecond, rateToFinish(left, began.Add(c.due))) }}
				for ; left > 0; left-- {
					require.True(t, p.wait(t.Context(), 1))
					if left%100 == 0 {
						time.Sleep(c.delayed)
					}
				}
				require.InDelta(t, c.takes.Seconds(), time.Since(began).Seconds(), 0.2)
				require.LessOrEqual(t, time.Since(began), c.due)
			})
		})
	}
}
