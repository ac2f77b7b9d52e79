package task

import (
	"context"
	"time"
)

// Grid is the spacing of the instants at which periodic jobs run. Waking an idle process
// costs more than most of these jobs, so they share their wake-ups.
const Grid = 200 * time.Millisecond

// origin differs between processes, so that the nodes of a cluster do not poll at the same instant.
var origin = time.Now()

// Phase returns how much of the current period has passed. The periods of all callers share an origin.
func Phase(period time.Duration) time.Duration {
	if since := time.Since(origin); since >= 0 {
		return since % period
	}
	return time.Duration(time.Now().UnixNano()) % period // a virtual clock, whose runs must be repeatable
}

// UntilTick returns the time until a job with this interval is due next, which is at most the
// interval. An interval longer than Grid is rounded down to a multiple of it.
func UntilTick(interval time.Duration) time.Duration {
	if interval <= 0 {
		return 0
	}
	if interval > Grid {
		interval = interval.Truncate(Grid)
	}
	return interval - Phase(interval)
}

// Tick waits until a job with this interval is due. It returns false if ctx ends first.
func Tick(ctx context.Context, interval time.Duration) bool { return Pause(ctx, UntilTick(interval)) }
