// Package job runs the periodic work on the database; see docs/design/store.md#background-jobs.
//
// A failed job is retried after a second, and that pause doubles up to the job's interval. At most one warning is
// logged per job and minute. On SQLite, one query finds the next deadline of the frequent jobs, which sleep until
// then or until a commit. That query is repeated every 30 s, so a lost wake-up only causes a delay.
package job

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kith-nearby/kith/internal/work/task"
)

// Special waits. Any other is a plain duration.
const (
	NextTick time.Duration = 0
	AtOnce   time.Duration = -1
	Never    time.Duration = 100 * 365 * 24 * time.Hour
)

const (
	defaultTimeout = time.Minute
	firstRetry     = time.Second // doubles with each failure, up to the job's interval
	warnEvery      = time.Minute
	// maxSleep bounds the delay after the clock has been set forward. Waking up makes no query.
	maxSleep = 5 * time.Second
)

// Failures covers the whole process, as the metrics of the Go runtime do.
var Failures = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "kith_job_failures_total", Help: "Failed runs of background jobs, which are retried.",
}, []string{"name"})

// Func runs a job once, and returns the wait until its next run. After an error, the backoff applies instead.
type Func func(context.Context) (wait time.Duration, err error)

// Periodic adapts a function that runs at every tick.
func Periodic(do func(context.Context) error) Func {
	return func(ctx context.Context) (time.Duration, error) { return NextTick, do(ctx) }
}

// AtOnceIf returns the wait of a job that works in batches.
func AtOnceIf(more bool) time.Duration {
	if more {
		return AtOnce
	}
	return NextTick
}

// Job describes when work runs, and how its failures are reported.
type Job struct {
	Name    string        // in logs and metrics
	Failure string        // the message of a warning
	Every   time.Duration // between ticks
	First   time.Duration // the wait before the first run
	Timeout time.Duration // of one run; 0 = defaultTimeout
	Due     Due           // skips the ticks at which there is no work; may be nil
	Wake    *Signal       // ends any wait except the backoff; may be nil
}

// Run calls do, one call at a time, until ctx ends.
func (j Job) Run(ctx context.Context, log *slog.Logger, do Func) {
	failures := Failures.WithLabelValues(j.Name)
	var backoff time.Duration
	var warned time.Time
	for wait, woken, outage := j.First, j.Wake.Next(), false; j.await(ctx, wait, woken); {
		woken = j.Wake.Next() // before the run, which may miss what happens during it
		within, cancel := context.WithTimeout(ctx, cmp.Or(j.Timeout, defaultTimeout))
		next, err := do(within)
		cancel()
		switch {
		case ctx.Err() != nil:
		case err == nil:
			if outage {
				log.Info("a background job works again", "job", j.Name)
			}
			wait, backoff, outage = next, 0, false
		default:
			if failures.Inc(); time.Since(warned) >= warnEvery {
				log.Warn(j.Failure, "job", j.Name, "err", err)
				warned, outage = time.Now(), true
			}
			backoff = min(max(2*backoff, firstRetry), j.Every)
			wait, woken = backoff, nil
		}
	}
}

// await returns false if ctx ends before the next run.
func (j Job) await(ctx context.Context, wait time.Duration, woken <-chan struct{}) bool {
	sleep := func(d time.Duration, changed <-chan struct{}) (uninterrupted bool) {
		if d <= 0 { // an expired timer can crash the race detector; see task.Pause
			return ctx.Err() == nil
		}
		select {
		case <-time.After(d):
			return true
		case <-changed:
			return true
		case <-woken:
		case <-ctx.Done():
		}
		return false
	}
	for sleep(cmp.Or(wait, task.UntilTick(j.Every)), nil) && wait == NextTick && j.Due != nil {
		// This sleep ends early, so that a deadline that falls on a tick does not miss it.
		if left, changed := j.Due(ctx); left <= 0 || !sleep(min(left-time.Millisecond, maxSleep), changed) {
			break
		}
	}
	return ctx.Err() == nil
}
