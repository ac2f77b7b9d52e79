package status

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/work/task"
)

type follower struct{ lags, failing atomic.Bool }

func (f *follower) Lag() (time.Duration, bool) {
	if f.lags.Load() {
		return time.Minute, f.failing.Load()
	}
	return 0, false
}

// slowHistory takes 8 s for a commit, and answers a probe at once.
type slowHistory struct{ full atomic.Bool }

func (h *slowHistory) Append(ctx context.Context, batches []*model.Batch) error {
	if len(batches) > 0 && (!task.Pause(ctx, 8*time.Second) || h.full.Load()) {
		return store.ErrUnavailable
	}
	return nil
}

func TestFaults_HistoryMustStallAndNotJustBeSlow(t *testing.T) {
	withReadiness(t, func(t *testing.T, r *Readiness, _ *pingedStore) {
		ctx, db := t.Context(), new(slowHistory)
		history := r.Work.History.Observe(db)
		defer task.Start(ctx, task.Every(time.Millisecond, func(ctx context.Context) { _ = history.Append(ctx, make([]*model.Batch, 1)) }))()
		for range 300 {
			time.Sleep(time.Second)
			require.Empty(t, r.NotReady())
		}
		db.full.Store(true)
		time.Sleep(30 * time.Second)
		require.Equal(t, historyStalled, r.NotReady())
		require.Empty(t, Admission{r}.NotReady())
		require.True(t, r.Persists(ctx, historyStalled, true))
		require.False(t, r.Persists(ctx, historyStalled, false), "an idle node would fail likewise")
		_, err := r.Spared(ctx, historyStalled)
		require.Error(t, err)
		_, err = r.Spared(ctx, changesDelayed)
		require.NoError(t, err, "it takes the users of a node with a worse fault")
	})
}

func TestFaults_InACluster(t *testing.T) {
	withReadiness(t, func(t *testing.T, r *Readiness, db *pingedStore) {
		log, down := r.Work.Changes.(*follower), false
		r.SteppedDown = func() bool { return down }
		spared := func() bool {
			_, err := r.Spared(t.Context(), changesDelayed)
			return err == nil
		}

		db.set(store.ErrUnavailable)
		log.lags.Store(true)
		time.Sleep(time.Minute)
		db.set(nil)
		time.Sleep(2 * time.Second)
		require.Empty(t, r.Fault(), "the lag that an outage leaves is no fault")

		time.Sleep(10 * time.Second)
		require.Empty(t, r.NotReady(), "all nodes are behind, as during an import")
		require.Contains(t, r.Problem(), "account changes")
		log.failing.Store(true)
		require.Equal(t, changesDelayed, r.NotReady())
		require.Empty(t, Admission{r}.NotReady())
		down = true
		require.Equal(t, changesDelayed, Admission{r}.NotReady())

		log.lags.Store(false)
		time.Sleep(recoverWithin / 2)
		require.Empty(t, r.NotReady())
		require.False(t, spared(), "others may still be recovering")
		time.Sleep(recoverWithin)
		require.True(t, spared())
	})
}
