// Package hugepage moves a large heap onto huge pages. Among many users nearly every
// message misses the TLB, which is especially costly in a virtual machine.
//
// It acts only on Linux 6.1 or later with transparent huge pages set to "madvise", where the
// Go runtime requests none. GODEBUG=disablethp=1 turns it off.
//
// Only memory that is already resident is moved, so the process does not grow.
package hugepage

import (
	"context"
	"runtime/metrics"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

// leastHeap is the size in bytes below which a heap is left alone.
const leastHeap = 256 << 20

// Watch calls Collapse whenever the heap has reached a new maximum, and once a minute for
// the blocks that have filled since, until ctx ends.
func Watch(ctx context.Context) {
	mapped, most := []metrics.Sample{{Name: "/memory/classes/total:bytes"}}, uint64(leastHeap)
	for last := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(task.UntilTick(2 * time.Second)):
		}
		if metrics.Read(mapped); mapped[0].Value.Uint64() > most+most/32 || time.Since(last) >= time.Minute {
			most, last = max(most, mapped[0].Value.Uint64()), time.Now()
			Collapse()
		}
	}
}
