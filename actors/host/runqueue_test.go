package host

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/actors"
)

func TestRunQueue_BlockedMailboxesDelayNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := openToys(t, Spec{Kind: toyKind}, Ports{})
		q := &h.kinds[toyKind].queue
		const n = 3 * keepBacklog
		var runs [n]atomic.Int32
		for i := range n {
			h.Start(toyAddress(uint64(i)), effects(func(*actors.Outbox) {
				if runs[i].Add(1); i%(workerRuns+1) < 3 {
					<-t.Context().Done()
				}
			}))
		}
		synctest.Sleep(time.Second)
		for i := range runs {
			require.EqualValues(t, 1, runs[i].Load(), i)
		}
		require.False(t, q.spare)
		require.LessOrEqual(t, cap(q.waiting.items), keepBacklog, "H11")
	})
}
