package job

import (
	"context"
	"time"
)

type clockKey struct{}

// WithClock carries a node's clock to work whose interface has no parameter for the time.
func WithClock(ctx context.Context, now func() time.Time) context.Context {
	return context.WithValue(ctx, clockKey{}, now)
}

// Clock returns the clock of WithClock, or else the real one.
func Clock(ctx context.Context) func() time.Time {
	if now, _ := ctx.Value(clockKey{}).(func() time.Time); now != nil {
		return now
	}
	return time.Now
}
