package account

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/gateway/ports"
	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/internal/store/sqlite"
	"github.com/kith-nearby/kith/internal/testkit/sqlitetest"
)

// flakyRevocations fails its query while down is set.
type flakyRevocations struct {
	store.Database
	down atomic.Bool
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

func TestKeys_RecheckFindsTheRevocationsOfAnotherNode(t *testing.T) {
	ctx, db := t.Context(), &flakyRevocations{Database: storeWithAnn(t)}
	here, there := NewKeys(db, time.Now), NewKeys(db, time.Now)
	var revoked []model.DeviceID
	watch := func(device model.DeviceID) (stop func()) {
		key, err := here.Add(ctx, "ann", device)
		require.NoError(t, err)
		return there.Watch(key, func() { revoked = append(revoked, device) })
	}
	stopFirst, stopSecond := watch("first"), watch("second")
	require.NoError(t, here.Revoke(ctx, "ann", "first"))

	db.down.Store(true)
	require.ErrorIs(t, there.Recheck(ctx), store.ErrUnavailable)
	require.Empty(t, revoked)
	db.down.Store(false)
	require.NoError(t, there.Recheck(ctx))
	require.Equal(t, []model.DeviceID{"first"}, revoked)

	stopFirst()
	stopSecond()
	require.Empty(t, there.watched.hashes())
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
