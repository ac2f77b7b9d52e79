package latest

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQueueMatchesAModel(t *testing.T) {
	const limit = 11
	q, r := New[int, int](limit), rand.New(rand.NewPCG(1, 2))
	var order []int
	values := map[int]int{}
	for step := range 5000 {
		key := r.IntN(16)
		_, present := values[key]
		switch op := r.IntN(10); {
		case op == 0:
			require.Equal(t, present, q.Remove(key))
			delete(values, key)
		case op == 1 && len(values) > 0:
			require.Len(t, q.Ready(), 1, "a waiting reader wakes")
			<-q.Ready()
			var want []int
			for ; len(order) > 0 && len(want) <= key; order = order[1:] {
				if v, ok := values[order[0]]; ok {
					want = append(want, v)
				}
				delete(values, order[0])
			}
			require.Equal(t, want, q.Take(make([]int, key+1)))
		case len(order) == limit && !slices.Contains(order, key):
			require.Equal(t, Full, q.Put(key, step))
		default:
			require.Equal(t, map[bool]Result{false: Added, true: Replaced}[present], q.Put(key, step))
			if values[key] = step; !slices.Contains(order, key) {
				order = append(order, key)
			}
		}
		require.Equal(t, len(values), q.Len())
	}
}
