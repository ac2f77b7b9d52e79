package job

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"

	"github.com/kith-nearby/kith/internal/work/task"
	"github.com/kith-nearby/kith/presence"
)

// observe runs a job during a script, and returns the seconds at which it ran, and its log.
func observe(j Job, do Func, script func()) (runs []float64, log string) {
	var out strings.Builder
	began := time.Now()
	stop := task.Start(context.Background(), func(ctx context.Context) {
		j.Run(ctx, slog.New(slog.NewTextHandler(&out, nil)), func(ctx context.Context) (time.Duration, error) {
			runs = append(runs, time.Since(began).Seconds())
			return do(ctx)
		})
	})
	script()
	stop()
	return runs, out.String()
}

func TestAJobChoosesItsNextRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		waits := []time.Duration{AtOnce, 2500 * time.Millisecond, NextTick, Never}
		runs, log := observe(Job{Every: time.Second}, func(context.Context) (wait time.Duration, _ error) {
			wait, waits = waits[0], waits[1:]
			return wait, nil
		}, func() { time.Sleep(time.Hour) })
		assert.Equal(t, []float64{1, 1, 3.5, 4}, runs)
		assert.Empty(t, log)
	})
}

func TestASignalDuringARunCausesOneMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var wake Signal
		runs, _ := observe(Job{Every: time.Hour, Wake: &wake}, func(context.Context) (time.Duration, error) {
			time.Sleep(10 * time.Second)
			return NextTick, nil
		}, func() {
			for range 3 {
				time.Sleep(time.Second)
				wake.Notify()
			}
			time.Sleep(time.Minute)
		})
		assert.Equal(t, []float64{1, 11}, runs)
	})
}

func TestFailuresBackOffAndAreReportedOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var wake Signal
		failures, until := Failures.WithLabelValues("hanging"), time.Now().Add(90*time.Second)
		before := testutil.ToFloat64(failures)
		j := Job{Name: "hanging", Failure: "it hangs", Every: 20 * time.Second, First: AtOnce, Timeout: time.Second, Wake: &wake}
		runs, log := observe(j, func(ctx context.Context) (time.Duration, error) {
			if time.Now().Before(until) {
				wake.Notify()
				<-ctx.Done()
			}
			return Never, ctx.Err()
		}, func() { time.Sleep(time.Hour) })
		assert.Equal(t, []float64{0, 2, 5, 10, 19, 36, 57, 78, 99}, runs)
		assert.Equal(t, 2, strings.Count(log, "it hangs"))
		assert.Equal(t, 1, strings.Count(log, "works again"))
		assert.Equal(t, 8.0, testutil.ToFloat64(failures)-before)
	})
}

func TestAScheduledJobRunsAtTheFirstTickWithWork(t *testing.T) {
	for name, c := range map[string]struct {
		deadline, step   time.Duration // from the start; of the clock
		silent, unusable bool
		earliest, latest float64
	}{
		"work that is due":             {earliest: 2, latest: 2},
		"a deadline on a tick":         {deadline: 100 * time.Second, earliest: 100, latest: 100},
		"a deadline between ticks":     {deadline: 100001 * time.Millisecond, earliest: 101, latest: 101},
		"a commit without a signal":    {silent: true, earliest: 2, latest: 38},
		"a clock that is set forward":  {deadline: time.Hour, step: time.Hour, earliest: 10, latest: 16},
		"deadlines that are not known": {deadline: time.Hour, unusable: true, earliest: 1, latest: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var deadline, step atomic.Int64
				began := time.Now()
				deadline.Store(1 << 53)
				s := NewSchedule(func(context.Context) (Deadlines, error) {
					if c.unusable {
						return Deadlines{}, errors.New("damaged")
					}
					return Deadlines{Shares: presence.Millis(deadline.Load())}, nil
				})
				j := Job{Every: time.Second, Due: DueIn(s, Shares, func() time.Time { return time.Now().Add(time.Duration(step.Load())) })}
				runs, _ := observe(j, func(context.Context) (time.Duration, error) { return Never, nil }, func() {
					time.Sleep(1500 * time.Millisecond)
					if deadline.Store(began.Add(c.deadline).UnixMilli()); !c.silent {
						Commits(s).Notify()
					}
					time.Sleep(8 * time.Second)
					step.Store(int64(c.step))
					time.Sleep(5 * time.Minute)
				})
				if assert.Len(t, runs, 1) {
					assert.GreaterOrEqual(t, runs[0], c.earliest)
					assert.LessOrEqual(t, runs[0], c.latest)
				}
			})
		})
	}
}
