package jobs

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/postgres"
	"github.com/kith-nearby/kith/internal/testkit/pgtest"
	"github.com/kith-nearby/kith/node/nodetest"
)

// hangingLeases is a database connection that can stop answering.
type hangingLeases struct {
	store.Leases
	hangs atomic.Bool
}

func (l *hangingLeases) Lease(ctx context.Context, name, holder string, ttl time.Duration) (bool, error) {
	if l.hangs.Load() {
		<-ctx.Done()
		return false, ctx.Err()
	}
	return l.Leases.Lease(ctx, name, holder, ttl)
}

func TestLead_AJobMovesWhenItsLeaderLosesTheDatabase(t *testing.T) {
	t.Parallel()
	cfg, log := nodetest.Config(t), slog.New(slog.DiscardHandler)
	cfg.Store.URL = pgtest.URL(t)
	var running atomic.Int32 // sum of the ids of the leaders
	compete := func(id int32) (*hangingLeases, func()) {
		db, err := postgres.Open(t.Context(), cfg.Store.URL, postgres.Options{Logger: log})
		require.NoError(t, err)
		leases := &hangingLeases{Leases: db}
		stop := NewElection(leases, &cfg, log).Lead("job", func(ctx context.Context) {
			running.Add(id)
			<-ctx.Done()
			running.Add(-id)
		})
		t.Cleanup(func() { stop(); require.NoError(t, db.Close()) })
		return leases, stop
	}
	only := func(id int32) {
		require.Eventually(t, func() bool { return running.Load() == id }, time.Minute, 10*time.Millisecond)
	}
	first, _ := compete(1)
	only(1)
	_, stop := compete(2)
	first.hangs.Store(true)
	only(2)
	first.hangs.Store(false)
	stop()
	only(1)
}
