package durablestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/actor/durable"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

// slowStore takes some virtual time for each transaction, and ignores its context. It fences the key
// "stale", and gives each other op its own tenure back.
type slowStore struct {
	Store
	takes time.Duration
	most  int // ops per transaction
	err   error

	batches []int
}

func (s *slowStore) ApplyDurable(_ context.Context, ops []durable.Op, _ presence.Millis) ([]*durable.Outcome, error) {
	outcomes := make([]*durable.Outcome, min(len(ops), s.most))
	s.batches = append(s.batches, len(outcomes))
	<-time.After(s.takes)
	for i := range outcomes {
		if ops[i].Key != "stale" {
			outcomes[i] = &durable.Outcome{Tenure: ops[i].Tenure}
		}
	}
	return outcomes, s.err
}

type result struct {
	durable.Outcome
	err   error
	after time.Duration
}

type fixture struct {
	*Service
	t    *testing.T
	logs bytes.Buffer
	stop func()
}

func start(t *testing.T, db Store) *fixture {
	f := &fixture{t: t}
	f.Service = New(db, time.Now, slog.New(slog.NewTextHandler(&f.logs, nil)), prometheus.NewRegistry())
	f.stop = background(t, f.Run)
	return f
}

// background runs do until stop is called or the test ends.
func background(t testing.TB, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { do(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func row(key string) durable.Row { return durable.Row{Kind: "order", Key: key} }

// submit returns a channel with the result. A second call of done panics.
func (f *fixture) submit(op durable.Op) <-chan result {
	c, began := make(chan result, 1), time.Now()
	f.Submit(&op, func(o durable.Outcome, err error) {
		c <- result{o, err, time.Since(began)}
		close(c)
	})
	return c
}

func TestSubmit_CommitsAtOnceWhenIdleAndInGroupsUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := &slowStore{takes: time.Millisecond, most: 200}
		f := start(t, db)
		first := f.submit(durable.Op{Row: row("first")})
		synctest.Wait()
		stale := f.submit(durable.Op{Row: row("stale")})
		var others []<-chan result
		for i := range 499 {
			others = append(others, f.submit(durable.Op{Row: row(fmt.Sprint(i)), Tenure: uint64(i)}))
		}
		require.Equal(t, result{after: time.Millisecond}, <-first)
		require.ErrorIs(t, (<-stale).err, durable.ErrFenced)
		for i, c := range others {
			r := <-c
			require.NoError(t, r.err)
			require.EqualValues(t, i, r.Tenure)
		}
		require.Equal(t, []int{1, 200, 200, 100}, db.batches)
		require.Zero(t, f.bytes)
		require.Empty(t, f.logs.String())
	})
}

func TestSubmit_FailsWithinFiveSecondsWhileTheDatabaseHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := &slowStore{takes: time.Minute, most: 1}
		f := start(t, db)
		var all []<-chan result
		for range 70 {
			all = append(all, f.submit(durable.Op{Row: row("secret"), State: []byte("secret")}))
			time.Sleep(700 * time.Millisecond)
		}
		for _, c := range all {
			r := <-c
			require.ErrorIs(t, r.err, store.ErrUnavailable)
			require.LessOrEqual(t, r.after, 5*time.Second)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		require.Len(t, db.batches, 1, "no second transaction starts beside the first")
		db.takes = 0
		require.NoError(t, (<-f.submit(durable.Op{Row: row("a")})).err)
		require.Contains(t, f.logs.String(), "timed out")
		require.NotContains(t, f.logs.String(), "secret")
	})
}

func TestSubmit_BoundsTheWaitBehindASlowDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := start(t, &slowStore{takes: 4 * time.Second, most: 1})
		var last <-chan result
		for range 100 {
			last = f.submit(durable.Op{Row: row("a")})
		}
		require.Equal(t, result{err: errTimeout, after: 32 * time.Second}, <-last)
	})
}

func TestSubmit_ReportsErrorsAndThrottlesTheirLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := &slowStore{most: 1, err: errors.New("disk full")}
		f := start(t, db)
		for range 100 {
			require.ErrorIs(t, (<-f.submit(durable.Op{Row: row("a")})).err, db.err)
		}
		require.Equal(t, 1, strings.Count(f.logs.String(), "disk full"))
	})
}

func TestSubmit_BoundsTheQueueAndFailsItAtTheEnd(t *testing.T) {
	for size, fit := range map[int]int{0: maxQueued, durable.MaxState: 1023} {
		synctest.Test(t, func(t *testing.T) {
			f := start(t, &slowStore{takes: time.Second, most: 1})
			op, results := durable.Op{Row: row("a"), State: make([]byte, size)}, map[error]int{}
			var mu sync.Mutex
			for range fit + 1 {
				f.Submit(&op, func(_ durable.Outcome, err error) {
					mu.Lock()
					defer mu.Unlock()
					results[err]++
				})
			}
			synctest.Wait()
			f.stop()
			require.Equal(t, map[error]int{errFull: 1, nil: 1, errStopped: fit - 1}, results)
			require.Equal(t, result{err: errStopped}, <-f.submit(op))
		})
	}
}

func TestSubmit_RefusesWhatWouldFailItsTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := start(t, nil)
		for want, ops := range map[string][]durable.Op{
			"kind and key":        {{Row: row("")}, {Row: row("a\x00")}, {Row: row("\xff")}, {Row: row(strings.Repeat("a", 256))}, {Row: durable.Row{Key: "a"}}},
			"the limit is 262144": {{Row: row("a"), State: make([]byte, durable.MaxState+1)}},
			"the limit is 1000":   {{Row: row("a"), Users: make([]presence.PublicID, durable.MaxUsers+1)}},
			"each user":           {{Row: row("a"), Users: []presence.PublicID{"\xff"}}},
			"sorted":              {{Row: row("a"), Users: []presence.PublicID{"a", "a"}}},
		} {
			for _, op := range ops {
				require.ErrorContains(t, (<-f.submit(op)).err, want)
			}
		}
	})
}
