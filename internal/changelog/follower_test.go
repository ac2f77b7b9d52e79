package changelog

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
)

// rig follows a real log, whose reads hang while down is set.
type rig struct {
	*sqlite.DB
	t        *testing.T
	follower *Follower
	user     presence.UserID
	down     atomic.Bool
	refuse   atomic.Bool // Missed fails
	trimmed  atomic.Int64

	mu     sync.Mutex
	got    []presence.Millis // the ends of the shares that were applied
	missed int
}

func (r *rig) Changes(ctx context.Context, after store.LogPosition) ([]store.LogEntry, bool, error) {
	if r.down.Load() {
		<-ctx.Done()
		return nil, false, ctx.Err()
	}
	return r.DB.Changes(ctx, after)
}

func (r *rig) TrimChanges(_ context.Context, age time.Duration) error {
	r.trimmed.Store(int64(age))
	return nil
}

func run(t *testing.T, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{})
		require.NoError(t, err)
		defer db.Close()
		u, _, err := db.Ensure(t.Context(), "ann", 1)
		require.NoError(t, err)
		r := &rig{DB: db, t: t, user: u.ID}
		r.change(1000)
		r.follower, err = Open(t.Context(), r, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		defer r.follower.Close()
		r.follower.Subscribe(Subscriber{Apply: r.apply, Missed: r.reload})
		test(t, r)
	})
}

func (r *rig) change(until presence.Millis) {
	_, err := r.SetAll(r.t.Context(), r.user, presence.Area, until, nil)
	require.NoError(r.t, err)
}

func (r *rig) apply(c *store.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.got = append(r.got, c.Share.Share.Until)
}

func (r *rig) reload(context.Context, bool) error {
	if r.refuse.Load() {
		return store.ErrUnavailable
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.missed++
	return nil
}

func (r *rig) has(missed int, want ...presence.Millis) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	require.Equal(r.t, want, r.got)
	require.Equal(r.t, missed, r.missed)
}

func TestL1_ChangesArriveOnceAndInOrder(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		var want []presence.Millis
		for until := presence.Millis(1); until <= 300; until++ { // more than two pages
			r.change(until)
			want = append(want, until)
		}
		time.Sleep(pollEvery)
		synctest.Wait()
		r.has(0, want...)
		time.Sleep(2 * trimEvery)
		r.has(0, want...)
		require.EqualValues(t, retention, r.trimmed.Load())
	})
}

func TestL1_AGapIsReportedUntilItIsHandled(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		synctest.Wait()
		r.refuse.Store(true)
		r.down.Store(true)
		r.change(1)
		require.NoError(t, r.DB.TrimChanges(t.Context(), -time.Hour))
		r.down.Store(false)
		time.Sleep(minTimeout + time.Second)
		r.has(0)
		r.refuse.Store(false)
		require.NoError(t, r.follower.Sync(t.Context()))
		r.change(2)
		require.NoError(t, r.follower.Sync(t.Context()))
		r.has(1, 2)
	})
}

func TestL2_SyncWaitsForTheLog(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		began := time.Now()
		r.change(1)
		require.NoError(t, r.follower.Sync(t.Context()))
		r.has(0, 1)
		require.Zero(t, time.Since(began), "it does not wait for the next poll")

		r.down.Store(true)
		r.change(2)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.ErrorIs(t, r.follower.Sync(ctx), store.ErrUnavailable)
		r.down.Store(false)
		require.NoError(t, r.follower.Sync(t.Context()))
		r.has(0, 1, 2)
	})
}

func TestL3_ACommitWakesTheFollower(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		time.Sleep(10 * time.Second)
		lag, _ := r.follower.Lag()
		require.Zero(t, lag, "a sleeping follower is not behind")
		r.change(1)
		synctest.Wait()
		r.has(0, 1)

		r.down.Store(true)
		r.change(2)
		time.Sleep(5 * time.Second)
		lag, failing := r.follower.Lag()
		require.Equal(t, 5*time.Second, lag)
		require.True(t, failing)
	})
}

func TestL3_AStoreWithoutSignalsIsPolled(t *testing.T) {
	run(t, func(t *testing.T, r *rig) {
		polling, err := Open(t.Context(), struct{ store.ChangeLog }{r}, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		defer polling.Close()
		synctest.Wait()
		before := polling.Applied()
		r.change(1)
		time.Sleep(pollEvery)
		synctest.Wait()
		require.Greater(t, polling.Applied(), before)
	})
}
