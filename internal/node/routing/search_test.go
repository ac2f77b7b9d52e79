package routing

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/presence"
)

// oddUsersAt answers a search after a delay, as if one node were silent.
func oddUsersAt(home model.Instance, delay time.Duration, searches *atomic.Int32) searchPlan {
	return searchPlan{gap: maxSearchGap, ask: func(ctx context.Context, users []presence.UserID) (map[presence.UserID]Home, bool) {
		searches.Add(1)
		<-time.After(delay)
		found := map[presence.UserID]Home{}
		for _, user := range users {
			if user%2 == 1 && ctx.Err() == nil {
				found[user] = Home{home, model.Session(user)}
			}
		}
		return found, false
	}}
}

func TestSearcher_CallersShareSearchesAndWaitForOnlyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 2 * time.Second
		var s searcher
		var searches atomic.Int32
		var callers sync.WaitGroup
		for user := range presence.UserID(1000) {
			callers.Go(func() {
				began := time.Now()
				found, complete, err := s.find(t.Context(), []presence.UserID{user}, oddUsersAt(n2, delay, &searches))
				assert.NoError(t, err)
				assert.LessOrEqual(t, time.Since(began), delay+maxSearchGap)
				assert.Equal(t, user%2 == 1, complete)
				assert.Len(t, found, int(user%2))
			})
			time.Sleep(time.Millisecond)
		}
		callers.Wait()
		require.EqualValues(t, 1+time.Second/maxSearchGap, searches.Load())
	})
}

func TestSearcher_IsBoundedAndOutlivesItsFirstCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := searcher{began: time.Now()}
		plan := oddUsersAt(n2, 0, new(atomic.Int32))
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		var callers sync.WaitGroup
		defer callers.Wait()
		callers.Go(func() { _, _, _ = s.find(gone, []presence.UserID{1}, plan) })
		synctest.Wait()
		many := make([]presence.UserID, maxSought)
		for i := range many {
			many[i] = presence.UserID(i)
		}
		callers.Go(func() {
			found, _, _ := s.find(t.Context(), many, plan)
			assert.Len(t, found, maxSought/2)
		})
		synctest.Wait()
		_, _, err := s.find(t.Context(), []presence.UserID{1}, plan)
		require.ErrorIs(t, err, ports.ErrUnavailable)
	})
}
