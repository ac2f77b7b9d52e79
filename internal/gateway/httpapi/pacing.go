package httpapi

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/gateway/edge"
	"github.com/kith-nearby/kith/internal/work/task"
)

// A report beyond a rate limit is delayed rather than refused, because GPSLogger starts a
// file again after any error. The delays of one request stay below the 10 s for which
// Android's HTTP client waits by default.
const (
	requestPatience = time.Second // enough for edge.CallsAtOnce requests at the default rate
	fixesPatience   = 6 * time.Second
)

// rateLimit is one of the limits of an edge.Allowance.
type rateLimit interface {
	Book(now time.Duration, q edge.Quota, n int, patience time.Duration) (wait time.Duration, ok bool)
}

// take charges one request of this kind. It returns 0, or how long the caller must wait
// before trying again.
func (kind callKind) take(ctx context.Context, limit rateLimit, now time.Duration, q edge.Quota) time.Duration {
	var patience time.Duration
	if kind == reportCall {
		patience = requestPatience
	}
	wait, ok := limit.Book(now, q, 1, patience)
	return delay(ctx, wait, ok)
}

// takeFixes is take for the limits on n fixes.
func (p *publicAPI) takeFixes(ctx context.Context, n int) time.Duration {
	most, hub := callerOf(ctx).most, p.ports.Hub
	now := hub.At(p.cfg.Now())
	wait, ok := most.Fixes.Book(now, edge.Quota{PerS: p.cfg.FixesPerS, Burst: p.cfg.Fixes}, n, fixesPatience)
	if ok {
		var shared time.Duration
		shared, ok = most.Backlog.Book(now, hub.Backlog(), n, fixesPatience)
		wait = max(wait, shared)
	}
	return delay(ctx, wait, ok)
}

// delay waits for a booking and returns 0. Without a booking, or if ctx ends, it returns the wait.
func delay(ctx context.Context, wait time.Duration, booked bool) time.Duration {
	if !booked {
		return max(wait, time.Millisecond)
	}
	if wait > 0 && !task.Pause(ctx, wait) {
		return wait
	}
	return 0
}
