package together

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// server echoes requests after a millisecond, or after an hour if one is negative.
type server struct {
	mu    sync.Mutex
	sizes []int
}

func (s *server) run(_ context.Context, requests []int) []int {
	s.mu.Lock()
	s.sizes = append(s.sizes, len(requests))
	s.mu.Unlock()
	if slices.Min(requests) < 0 {
		<-time.After(time.Hour)
	}
	<-time.After(time.Millisecond)
	return requests
}

func TestCallsDuringARoundTripShareTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Queue[int, int]
		var s server
		var calls sync.WaitGroup
		for i := range 1 + MaxBatch + 5 {
			calls.Go(func() {
				answer, err := q.Do(t.Context(), i, s.run)
				assert.NoError(t, err)
				assert.Equal(t, i, answer)
			})
		}
		calls.Wait()
		require.Equal(t, []int{1, MaxBatch, 5}, s.sizes)
	})
}

func TestAHungRoundTripHoldsUpOnlyItsOwnCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Queue[int, int]
		var s server
		go func() { _, _ = q.Do(t.Context(), -1, s.run) }()
		synctest.Wait()
		began := time.Now()

		short, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		_, err := q.Do(short, 1, s.run)
		require.ErrorIs(t, err, context.DeadlineExceeded)

		answer, err := q.Do(t.Context(), 2, s.run)
		require.NoError(t, err)
		require.Equal(t, 2, answer)
		require.Equal(t, patience+time.Millisecond, time.Since(began))
		time.Sleep(time.Hour)
	})
}
