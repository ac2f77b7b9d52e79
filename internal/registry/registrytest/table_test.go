package registrytest

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestTable_is_a_map_and_can_be_taken_back(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := shared{keep: 5}
		var got table[int, int]
		want := map[int]int{}
		var past []map[int]int
		for range rapid.IntRange(0, 80).Draw(t, "steps") {
			k := rapid.IntRange(0, 30).Draw(t, "key")
			before := maps.Clone(want)
			switch rapid.IntRange(0, 4).Draw(t, "what") {
			case 0, 1:
				v := rapid.Int().Draw(t, "value")
				got.set(&s, k, v)
				want[k] = v
				past = append(past, before)
			case 2, 3:
				_, had := want[k]
				require.Equal(t, had, got.del(&s, k))
				delete(want, k)
				if had {
					past = append(past, before)
				}
			case 4:
				n := min(k%7, len(past), 5)
				require.Equal(t, min(n, len(s.past)), s.back(n))
				if n > 0 {
					want = past[len(past)-n]
					past = past[:len(past)-n]
				}
				// What was lost has left fewer steps to lose.
				past = past[len(past)-min(len(past), len(s.past)):]
			}
			s.end()
			require.Equal(t, want, maps.Collect(got.all))
			require.Equal(t, len(want), got.len())
			v, ok := got.get(k)
			require.Equal(t, want[k], v)
			require.Equal(t, ok, got.has(k))
		}
	})
}

func TestTable_pages_miss_nothing_that_stays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s shared
		var got table[int, struct{}]
		for k := range 40 {
			got.set(&s, k, struct{}{})
		}
		stay := map[int]bool{}
		for k := range 40 {
			stay[k] = rapid.Bool().Draw(t, "stays")
		}
		seen := map[int]bool{}
		for from := uint64(0); ; {
			from = got.page(from, rapid.IntRange(1, 9).Draw(t, "page"), func(k int, _ struct{}) { seen[k] = true })
			if from == 0 {
				break
			}
			for range 5 {
				k := rapid.IntRange(0, 60).Draw(t, "key")
				if !stay[k] && !got.del(&s, k) && len(got.slots) < 100 {
					got.set(&s, k, struct{}{})
				}
			}
		}
		for k, stays := range stay {
			require.True(t, seen[k] || !stays, k)
		}
	})
}
