package routing

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/task"
)

// maxCatchUp is how far a pacer makes up for lost time.
const maxCatchUp = 100 * time.Millisecond

// pacer spaces moves evenly.
type pacer struct {
	interval time.Duration
	next     time.Time
}

func newPacer(perSecond int) *pacer { return &pacer{interval: time.Second / time.Duration(perSecond)} }

// wait returns when the next of left moves may begin: in its turn and while blocked (which
// may be nil) is false, but soon enough for all to begin by the deadline. It returns false if
// ctx has ended.
func (p *pacer) wait(ctx context.Context, deadline time.Time, left int, blocked func() bool) bool {
	now := time.Now()
	if earliest := now.Add(-maxCatchUp); p.next.Before(earliest) {
		p.next = earliest
	}
	latest := now.Add(deadline.Sub(now) / time.Duration(left))
	for ; now.Before(latest) && ctx.Err() == nil; now = time.Now() {
		if now.Before(p.next) {
			task.Pause(ctx, min(p.next.Sub(now), latest.Sub(now)))
		} else if blocked != nil && blocked() {
			task.Pause(ctx, min(drainPoll, latest.Sub(now)))
		} else {
			break
		}
	}
	if p.next.After(now) { // the deadline has overruled the rate
		p.next = now
	}
	p.next = p.next.Add(p.interval)
	return ctx.Err() == nil
}
