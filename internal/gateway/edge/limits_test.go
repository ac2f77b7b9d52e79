package edge

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestGW11_Bucket(t *testing.T) {
	var b bucket
	q := Quota{PerS: 2, Burst: 3}
	for range 3 {
		require.Zero(t, b.Take(0, q, 1))
	}
	require.Equal(t, 500*time.Millisecond, b.Take(0, q, 1))
	require.Equal(t, 100*time.Millisecond, b.Take(400*time.Millisecond, q, 1))
	require.Zero(t, b.Take(500*time.Millisecond, q, 1), "refused frames cost nothing")
	require.Zero(t, b.Take(time.Hour, q, 3))
	require.NotZero(t, b.Take(time.Hour, q, 1), "no more than the burst gathers")
	require.Equal(t, 1500*time.Millisecond, b.Take(time.Hour, q, 4), "more than the burst is never had")
}

func TestGW11_Flood(t *testing.T) {
	run := func(perSecond []int) (closedIn int) {
		var f Flood
		for s, n := range perSecond {
			for i := range n {
				at := time.Duration(s)*time.Second + time.Duration(i)*time.Microsecond
				if _, closes := f.Frame(at, 1); closes {
					return s
				}
			}
		}
		return -1
	}
	require.Equal(t, 4, run([]int{11, 11, 11, 11, 11}), "in the fifth second")
	require.Equal(t, -1, run([]int{10, 10, 10, 10, 10, 10, 10}), "ten times is not more than ten times")
	require.Equal(t, -1, run([]int{50, 50, 50, 50, 5, 50, 50, 50, 50, 0, 50}), "a quiet second starts anew")
	require.Equal(t, -1, run([]int{5000}), "a burst is no flood")

	var f Flood
	for range 100 {
		wait, _ := f.Frame(0, 1)
		require.Zero(t, wait)
	}
	wait, closes := f.Frame(300*time.Millisecond, 1)
	require.Equal(t, 700*time.Millisecond, wait, "the rest of the second")
	require.False(t, closes)
}
