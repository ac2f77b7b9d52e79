package host

import (
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestRunQueue_BlockedMailboxesDelayNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		workers := newDispatcher(2, t.Context().Done())
		q := &runQueue{dispatcher: &workers}
		const n = 3 * keepBacklog
		var runs [n]atomic.Int32
		for i := range n {
			q.Schedule(func() {
				if runs[i].Add(1); i%(workerRuns+1) < 3 {
					<-t.Context().Done()
				}
			})
		}
		synctest.Wait()
		for i := range runs {
			require.EqualValues(t, 1, runs[i].Load(), i)
		}
		require.False(t, q.spare)
		require.LessOrEqual(t, cap(q.waiting.items), keepBacklog, "H11")
	})
}
