package routing

import (
	"context"
	"sync"
	"time"

	"github.com/kith-nearby/kith/internal/work/task"
)

const (
	// maxCatchUp is how far a pacer makes up for lost time.
	maxCatchUp = 100 * time.Millisecond
	// A pacer sleeps for a limited time, because its rate may change, and for a least time, so
	// that moves at a high rate share a timer.
	shortestNap, longestNap = time.Millisecond, maxCatchUp / 2
)

// pacer spaces moves evenly. Several goroutines may share it.
type pacer struct {
	perSecond func() float64 // positive

	mu     sync.Mutex
	credit float64 // moves that may begin
	at     time.Time
}

// wait returns when so many moves may begin. It returns false if ctx has ended.
func (p *pacer) wait(ctx context.Context, moves int) bool {
	for ctx.Err() == nil {
		early := p.take(float64(moves))
		if early == 0 {
			return true
		}
		task.Pause(ctx, min(early, longestNap))
	}
	return false
}

// take uses up the credit for so many moves, or returns how long that takes to accrue.
func (p *pacer) take(moves float64) (early time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	rate, now := p.perSecond(), time.Now()
	p.credit += rate * min(now.Sub(p.at), maxCatchUp).Seconds()
	p.credit, p.at = min(p.credit, moves+rate*maxCatchUp.Seconds()), now
	if p.credit < moves {
		return max(time.Duration((moves-p.credit)/rate*float64(time.Second)), shortestNap)
	}
	p.credit -= moves
	return 0
}
