package fence

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFence_APauseDuringRecoveryRepeatsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var skipped, caughtUp atomic.Int64
		f := New(time.Second, func() time.Time { return time.Now().Add(time.Duration(skipped.Load())) })
		defer f.Start(func(context.Context, time.Duration) {
			if caughtUp.Add(1) == 1 {
				skipped.Add(int64(time.Minute))
			}
			time.Sleep(time.Second)
		})()
		waiting := func() bool { return false }
		before := f.Command(t.Context(), 0, waiting)
		time.Sleep(time.Minute)
		require.NoError(t, Check(before), "a slow command is not stale")
		require.ErrorIs(t, Check(f.Command(t.Context(), 0, func() bool { return true })), ErrStale)

		skipped.Add(int64(2 * time.Second))
		require.ErrorIs(t, Check(before), ErrStale, "before the pause is noticed")
		require.Zero(t, f.Lapse())
		f.Wait()
		require.EqualValues(t, 2, caughtUp.Load())
		require.NotZero(t, f.Lapse())

		buffered := f.Command(t.Context(), 0, waiting)
		time.Sleep(settle)
		require.ErrorIs(t, Check(before), ErrStale)
		require.ErrorIs(t, Check(buffered), ErrStale)
		require.NoError(t, Check(f.Command(t.Context(), 0, waiting)))
	})
}
