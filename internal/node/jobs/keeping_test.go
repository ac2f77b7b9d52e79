package jobs

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/node/config"
	"github.com/kith-nearby/kith/presence"
)

// memoryLeases are leases by the virtual clock. Their callers take turns.
type memoryLeases struct {
	store.Leases
	turn    chan struct{}
	holders map[string]string
	expires map[string]time.Time
}

func newMemoryLeases() *memoryLeases {
	return &memoryLeases{turn: make(chan struct{}, 1), holders: map[string]string{}, expires: map[string]time.Time{}}
}

func (m *memoryLeases) lock() (unlock func()) {
	m.turn <- struct{}{}
	return func() { <-m.turn }
}

func (m *memoryLeases) Lease(_ context.Context, name, holder string, ttl time.Duration) (bool, error) {
	defer m.lock()()
	m.holders[name], m.expires[name] = holder, time.Now().Add(ttl)
	return true, nil
}

func (m *memoryLeases) EndLease(_ context.Context, name, _ string) error {
	defer m.lock()()
	delete(m.holders, name)
	return nil
}

func (m *memoryLeases) ListLeases(context.Context) (all []store.Lease, _ error) {
	defer m.lock()()
	for name, holder := range m.holders {
		all = append(all, store.Lease{Name: name, Holder: holder, Expired: !time.Now().Before(m.expires[name])})
	}
	return all, nil
}

func startKeeping(t *testing.T, leases store.Leases, own Periods) *Keeping {
	cfg, log := config.Default(), slog.New(slog.DiscardHandler)
	k, err := StartKeeping(t.Context(), NewElection(leases, &cfg, log), own, log)
	require.NoError(t, err)
	t.Cleanup(k.Stop)
	return k
}

func requireLongest(t *testing.T, k *Keeping, want Periods) {
	t.Helper()
	got, err := k.Longest(t.Context())
	require.NoError(t, err)
	require.Equal(t, want, got)
}

var (
	longPeriods  = Periods{LastKnown: 168 * time.Hour, Arrivals: 24 * time.Hour, History: Forever}
	shortPeriods = Periods{History: time.Hour}
)

func TestKeeping_AShorterPeriodAppliesOnceNoNodeHasALongerOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := newMemoryLeases()
		long, short := startKeeping(t, leases, longPeriods), startKeeping(t, leases, shortPeriods)
		time.Sleep(time.Hour)
		requireLongest(t, short, longPeriods)
		long.Stop()
		time.Sleep(keepsFor / 2)
		requireLongest(t, short, longPeriods)
		time.Sleep(keepsFor)
		requireLongest(t, short, shortPeriods)
		left, err := leases.ListLeases(t.Context())
		require.NoError(t, err)
		require.Len(t, left, 1)
	})
}

func TestKeeping_TheFirstNodeAfterAnOutageWaitsForTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := newMemoryLeases()
		startKeeping(t, leases, longPeriods).Stop()
		time.Sleep(24 * time.Hour)
		short := startKeeping(t, leases, shortPeriods)
		time.Sleep(keepsFor / 2)
		requireLongest(t, short, longPeriods)
		time.Sleep(keepsFor)
		requireLongest(t, short, shortPeriods)
	})
}

func TestKeeping_ALeaderWithoutARecordMayKeepEverything(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases := newMemoryLeases()
		short := startKeeping(t, leases, shortPeriods)
		for holder, want := range map[string]Periods{"n1/OLD": {Forever, Forever, Forever}, short.election.holder: shortPeriods} {
			_, err := leases.Lease(t.Context(), "rooms", holder, time.Minute)
			require.NoError(t, err)
			requireLongest(t, short, want)
		}
	})
}

type prunedBefore []presence.Millis

func (p *prunedBefore) Prune(_ context.Context, before presence.Millis, _ int) (int, error) {
	*p = append(*p, before)
	return 0, nil
}

func TestKeeping_HistoryIsPrunedByTheLongestPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leases, pruned := newMemoryLeases(), new(prunedBefore)
		pruner := sharedPruner{pruned, startKeeping(t, leases, shortPeriods)}
		ago := func(d time.Duration) presence.Millis { return presence.Millis(time.Now().Add(-d).UnixMilli()) }
		for _, other := range []time.Duration{time.Minute, 48 * time.Hour, Forever} {
			startKeeping(t, leases, Periods{History: other})
			_, err := pruner.Prune(t.Context(), ago(time.Hour), 10)
			require.NoError(t, err)
		}
		require.Equal(t, prunedBefore{ago(time.Hour), ago(48 * time.Hour)}, *pruned)
	})
}
