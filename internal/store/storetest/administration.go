package storetest

import (
	"encoding/hex"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kith-nearby/kith/internal/model"
	"github.com/kith-nearby/kith/internal/store"
	"github.com/kith-nearby/kith/presence"
)

func testLockouts(t *testing.T, s *fixture, db store.Database) {
	admin := db
	ctx, u, other := t.Context(), s.user(t), s.user(t)
	key, invite := *secret("lockout key"), *secret("lockout invite")
	require.NoError(t, db.AddAppKey(ctx, u.ID, "pixel", key, now))
	require.NoError(t, db.AddSignIn(ctx, u.ID, invite, now+1))
	require.NoError(t, db.SaveTrackers(ctx, []store.Tracker{{User: u.ID, Device: "pixel", TS: now, Heard: now}}))
	restored := func() bool {
		all, err := db.Trackers(ctx, 0, u.ID-1, 1)
		require.NoError(t, err)
		return slices.ContainsFunc(all, func(t store.Tracker) bool { return t.User == u.ID })
	}
	log := readLog(t, db)

	want := store.Lockout{User: u.ID, Access: model.Access{Suspended: true, Lockouts: 1}}
	returns(t, want)(admin.Suspend(ctx, u.ID))
	require.Equal(t, []store.Change{{Lockout: &want}}, log.next())
	found, err := db.DeviceKey(ctx, key)
	require.NoError(t, err)
	require.Equal(t, want.Access, found.Access)
	_, err = db.RedeemSignIn(ctx, invite, *secret("lockout browser"), "browser", now)
	require.ErrorIs(t, err, store.ErrSuspended)
	require.False(t, restored())

	require.NoError(t, admin.Unsuspend(ctx, u.ID))
	succeeds(t)(db.SignIn(ctx, invite, now))
	require.True(t, restored())
	browser, second := *secret("lockout browser"), *secret("lockout second invite")
	require.NoError(t, db.AddSignIn(ctx, u.ID, second, now+1))
	succeeds(t)(db.RedeemSignIn(ctx, second, browser, "browser", now))

	own, revoked, err := admin.RevokeAll(ctx, u.ID, now+1000, &browser)
	returns(t, []model.DeviceID{"pixel"})(revoked, err)
	require.Equal(t, model.Access{NotBefore: now + 1000, Lockouts: 2, Spared: hex.EncodeToString(browser[:])}, own.Access)
	require.Contains(t, log.next(), store.Change{Lockout: &own})
	found, err = db.DeviceKey(ctx, browser)
	returns(t, own.Access)(found.Access, err)
	require.NoError(t, db.AddAppKey(ctx, u.ID, "pixel", key, now))

	want.Access = model.Access{NotBefore: now + 1000, Lockouts: 3}
	returns(t, want)(s.disconnect(t, u.ID)) // from a node whose clock is behind
	require.Contains(t, log.next(), store.Change{Lockout: &want})
	gone, err := db.RevokedKeys(ctx, []store.Secret{key, browser})
	require.NoError(t, err)
	require.ElementsMatch(t, []store.Secret{key, browser}, gone)
	_, err = db.SignIn(ctx, invite, now)
	require.ErrorIs(t, err, store.ErrNotFound)
	require.False(t, restored())
	returns(t, []store.Lockout{want})(admin.Lockouts(ctx, []presence.UserID{u.ID, other.ID}))

	succeeds(t)(db.Erase(ctx, u.ID))
	_, err = admin.Suspend(ctx, u.ID)
	require.ErrorIs(t, err, store.ErrNotFound)
	require.ErrorIs(t, admin.Unsuspend(ctx, u.ID), store.ErrNotFound)
}

func testSimilarUsers(t *testing.T, s *fixture, db store.Database) {
	s.create(t, "Iris", now)
	s.create(t, "IRIS", now)
	returns(t, map[presence.PublicID]presence.PublicID{"iRis": "Iris"})(db.SimilarUsers(t.Context(), []presence.PublicID{"iRis", "IRIS", "irish"}))
}

// disconnect revokes all credentials of a user.
func (s *fixture) disconnect(t *testing.T, id presence.UserID) (store.Lockout, error) {
	l, _, err := s.RevokeAll(t.Context(), id, now, nil)
	return l, err
}
