package backlog

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/work/task"
)

func TestB1B3_AnOutageKeepsTheOrderAndTheBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		var written [][]int
		back := time.Now().Add(time.Minute)
		w := New(Config[int]{Limit: 4, Batch: 2, Write: func(_ context.Context, some []int) error {
			if time.Now().Before(back) {
				return errors.New("down")
			}
			written = append(written, some)
			return nil
		}})
		stop := task.Start(t.Context(), w.Job(slog.New(slog.NewTextHandler(&log, nil))))
		for i := range 6 {
			require.Equal(t, i < 4, w.Add(i))
		}
		w.Forget([]int{1})
		time.Sleep(time.Minute + 2*retryPause)
		stop()
		require.Equal(t, [][]int{{0, 2}, {3}}, written)
		require.EqualValues(t, 2, testutil.ToFloat64(w.Dropped))
		require.Equal(t, 1, strings.Count(log.String(), "retrying"))
	})
}

func TestB2_AnItemThatIsReplacedDuringItsWriteStays(t *testing.T) {
	var w *Writer[string]
	w = New(Config[string]{Limit: 2, Batch: 2, Key: func(s string) any { return s[:1] }, Write: func(_ context.Context, some []string) error {
		require.ElementsMatch(t, []string{"a2", "b1"}, some)
		require.True(t, w.Add("b2"))
		return nil
	}})
	for _, item := range []string{"a1", "b1", "c1", "a2"} {
		require.Equal(t, item != "c1", w.Add(item))
	}
	require.NoError(t, w.Flush(t.Context()))
	require.Equal(t, []string{"b2"}, w.Waiting())
	item, _ := w.Find("b")
	require.Equal(t, "b2", item)
}
