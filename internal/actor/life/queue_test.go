package life

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestQueue_YieldsTimersAsSortingDoes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q queue
		timers, set := make([]timer, 60), map[*timer]entry{}
		for order, n := range rapid.SliceOfN(rapid.IntRange(0, len(timers)-1), 100, 200).Draw(t, "timers") {
			if at := rapid.Int64Range(-5, 20).Draw(t, "at"); at < 0 {
				q.remove(&timers[n])
				delete(set, &timers[n])
			} else {
				set[&timers[n]] = entry{at, uint64(order), &timers[n]}
				q.set(set[&timers[n]])
			}
		}
		sorted := slices.SortedFunc(maps.Values(set), func(a, b entry) int {
			return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.order, b.order))
		})
		for _, want := range sorted {
			require.Same(t, want.timer, q[0].timer)
			q.remove(want.timer)
			require.Zero(t, want.timer.place)
		}
		require.Empty(t, q)
	})
}
