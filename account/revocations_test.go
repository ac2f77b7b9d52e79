package account

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
	"github.com/kith-nearby/kith/presence"
	"github.com/kith-nearby/kith/store"
	"github.com/kith-nearby/kith/store/sqlite"
)

// flakyRevocations counts polls, and fails the second query of a poll while down is set.
type flakyRevocations struct {
	store.Database
	polls atomic.Int32
	down  atomic.Bool
}

func (f *flakyRevocations) RevocationCount(ctx context.Context) (int64, error) {
	f.polls.Add(1)
	return f.Database.RevocationCount(ctx)
}

func (f *flakyRevocations) RevokedKeys(ctx context.Context, keys []store.Secret) ([]store.Secret, error) {
	if f.down.Load() {
		return nil, store.ErrUnavailable
	}
	return f.Database.RevokedKeys(ctx, keys)
}

func storeWithAnn(t *testing.T) store.Database {
	db, err := sqlite.Open(t.Context(), sqlitetest.File(t), sqlite.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	_, _, err = db.Ensure(t.Context(), "ann", 1)
	require.NoError(t, err)
	return db
}

func TestKeys_RevocationReachesAnotherNodeWithinASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, db := t.Context(), &flakyRevocations{Database: storeWithAnn(t)}
		here, there := NewKeys(db, time.Now), NewKeys(db, time.Now)
		go there.PollRevocations(ctx)
		wait := func() { time.Sleep(900 * time.Millisecond) }
		wait()
		require.Zero(t, db.polls.Load(), "nothing is watched")

		watch := func(device presence.DeviceID) (*atomic.Bool, func()) {
			key, err := here.Add(ctx, "ann", device)
			require.NoError(t, err)
			var revoked atomic.Bool
			return &revoked, there.Watch(key, func() { revoked.Store(true) })
		}
		first, stopFirst := watch("first")
		second, stopSecond := watch("second")
		wait()
		require.NoError(t, here.Revoke(ctx, "ann", "first"))
		wait()
		require.True(t, first.Load())

		db.down.Store(true)
		require.NoError(t, here.Revoke(ctx, "ann", "second"))
		wait()
		require.False(t, second.Load())
		db.down.Store(false)
		wait()
		require.True(t, second.Load())
		stopFirst()
		stopSecond()
		require.True(t, there.watched.empty())
	})
}

func TestKeys_InviteLastsSevenDays(t *testing.T) {
	now := time.Now()
	keys := NewKeys(storeWithAnn(t), func() time.Time { return now })
	created, err := keys.Invite(t.Context(), "ann", ports.InviteOptions{})
	require.NoError(t, err)
	invite := created.Secret
	now = now.Add(7*24*time.Hour - time.Second)
	_, err = keys.Preview(t.Context(), invite)
	require.NoError(t, err)
	now = now.Add(time.Second)
	_, _, err = keys.Redeem(t.Context(), invite, "laptop")
	require.ErrorIs(t, err, ports.ErrNotFound)
}
